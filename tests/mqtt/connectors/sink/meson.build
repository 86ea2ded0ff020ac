test('sink', executable('sink_test', 'sink_test.cc', 'rows_test.cc', 'sparkplug_test.cc',
  'decoders_test.cc', 'chart_test.cc',
  include_directories: root, dependencies: [sink, config, boost_test, dependency('zlib'),
                                            dependency('protobuf')]))
