dispatch_test = executable('dispatch_test',
  files(
    'back_pressure_test.cc',
    'cache_test.cc',
    'chooser_test.cc',
    'core.cc',
    'dispatch_test.cc',
    'inbox_test.cc',
    'node_routes_test.cc',
    'shared_test.cc',
    'to_nodes_test.cc',
    'tracing_test.cc',
  ), trace_tests, delivery_channel_tests,
  include_directories: root, implicit_include_directories: false,
  dependencies: [dispatch, session_testing, boost_test])
test('dispatch', dispatch_test)
