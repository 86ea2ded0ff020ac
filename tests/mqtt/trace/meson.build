test('trace', executable('trace_test', files('tracer_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [trace, boost_test]))
