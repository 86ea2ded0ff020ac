test('stores', executable('stores_test', files('service_test.cc'), include_directories: root,
  dependencies: [broker_testing, boost_test]))
