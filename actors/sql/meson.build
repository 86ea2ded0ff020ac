sql_lib = static_library('skald_sql',
  files('mysql_driver.cc', 'postgresql_driver.cc', 'postgresql_link.cc', 'sql_connection.cc',
        'sqlite_driver.cc'),
  override_options: cold_unit, include_directories: root, implicit_include_directories: false,
  dependencies: [config, auth, dependency('libmariadb'), dependency('libpq'),
                 dependency('sqlite3')])
