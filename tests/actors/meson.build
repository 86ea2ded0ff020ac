keep_leaders_off = shared_module('keep_leaders_off', '../../tools/examples/keep_leaders_off.c',
  include_directories: include_directories('../../balancers'), name_prefix: '')
bad_balancer = shared_module('bad_balancer', 'bad_balancer.cc',
  include_directories: root, implicit_include_directories: false, name_prefix: '')
test('actors_caf', executable('actors_caf_test', files('balancer_library_test.cc',
    'core_actors_test.cc', 'drops_test.cc', 'light_actor_test.cc', 'log_writer_test.cc', 'relay.cc',
    'rpc_test.cc', 'rpc_tls_test.cc', 'store_cluster_test.cc', 'token_checker_test.cc',
    'deferral_test.cc', 'vat_network_test.cc',
    '../../tools/skald/certificates.cc'), node_schema[0],
  include_directories: root, implicit_include_directories: false,
  dependencies: [actors, crypto, boost_test, capnp_rpc]), timeout: 300, priority: 1,
  env: ['KEEP_LEADERS_OFF=node2', 'BALANCERS=' + meson.current_build_dir()],
  depends: [keep_leaders_off, bad_balancer])
test('wire-commands_under_faults', python,
  args: [files('../wire/cluster/commands_under_faults_test.py'), skald_program],
  suite: 'wire', timeout: 600,
  env: python_env + {'BAD_BALANCER': 'throw', 'BAD_BALANCER_LIBRARY': bad_balancer.full_path()},
  depends: bad_balancer)
test('published_threads', executable('published_threads_test', files('published_threads_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, base, threads]),
  suite: 'threads')
test('retained_threads', executable('retained_threads_test', files('retained_threads_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, retain, threads]),
  suite: 'threads')
test('receivers_threads', executable('receivers_threads_test', files('receivers_threads_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, dispatch, session_testing, threads]), suite: 'threads')
test('last_lines', executable('last_lines_test', files('last_lines_test.cc'),
  include_directories: root, implicit_include_directories: false, dependencies: [hot_unit, actors]))
