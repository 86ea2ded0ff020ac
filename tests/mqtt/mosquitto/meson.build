test('mosquitto', executable('mosquitto_test', 'db_file_test.cc', include_directories: root,
  implicit_include_directories: false, dependencies: [mosquitto, boost_test]))
