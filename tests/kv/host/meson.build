test('host', executable('host_test', route_tests, landscape_tests, liveness_tests,
  files('parts_test.cc', 'store_test.cc'),
  include_directories: root, implicit_include_directories: false, dependencies: [host, boost_test]))
