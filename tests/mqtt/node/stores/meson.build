test('stores', executable('stores_test', files('service_test.cc'), records_tests,
  include_directories: root, dependencies: [auth, broker_testing, boost_test]), timeout: 120)
