dist_test = executable('dist_test',
  files('codec_test.cc', 'keys_test.cc', 'model_test.cc',
    'state_machine_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [dist, boost_test_optimised])
test('dist', dist_test)

route_bench = executable('route_bench', files('route_bench.cc'), build_by_default: false,
  include_directories: root, implicit_include_directories: false, dependencies: [hot_unit, dist])
benchmark('routes', route_bench)
