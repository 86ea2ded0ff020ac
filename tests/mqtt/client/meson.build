test('client', executable('client_test', files('client_test.cc', 'publisher_test.cc'),
  include_directories: root, dependencies: [client, boost_test]))
