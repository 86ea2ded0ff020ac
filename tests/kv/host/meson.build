test('host', executable('host_test', files('parts_test.cc', 'store_test.cc'),
  include_directories: root, dependencies: [host, boost_test]))
