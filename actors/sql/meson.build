sql_lib = static_library('skald_sql',
  files('mysql_driver.cc', 'postgresql_driver.cc', 'postgresql_link.cc', 'sql_connection.cc',
        'sqlite_driver.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [cold_unit, config, auth, dependency('libmariadb'), dependency('libpq'),
                 dependency('sqlite3')])
