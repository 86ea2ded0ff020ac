test_broker_lib = static_library('test_broker', 'test_broker.cc', include_directories: root,
  dependencies: [hot_unit, codec, threads])
test_broker = declare_dependency(link_with: test_broker_lib, dependencies: [codec, threads])
# The limit of the load generator: ./dev bench --only plain
executable('plain_broker', 'plain_broker.cc', include_directories: root,
  dependencies: [hot_unit, test_broker])
test('bench', executable('bench_test', 'parts_test.cc', 'faulty_broker_test.cc',
  bench_cli,
  include_directories: root, dependencies: [bench, test_broker, boost_test]), timeout: 120,
  suite: 'threads')
# ./dev bench shapes
shared_module('allocations', 'allocations.cc', name_prefix: '')
# ./dev bench kv
executable('kv_bench', 'kv_bench.cc', '../kv/range/cluster.cc', '../sim/stores/kv_machine.cc',
  include_directories: root, dependencies: [hot_unit, range], build_by_default: false)
test('bench-peers', python, env: python_env, args: files('peers_test.py'))
# The benchmarks in Python are run by hand, for minutes each: __main__.py lists them.
