route_test = executable('route_test', 'route_table_test.cc', 'commit_interval_test.cc',
  include_directories: root, implicit_include_directories: false, dependencies: [route, boost_test])
test('route', route_test)
