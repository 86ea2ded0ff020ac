test('balancers', executable('balancers_test', cluster_tests,
  files('fixed_point_test.cc', 'node_drain_test.cc', 'node_removal_test.cc',
        'even_out_test.cc', 'pace_test.cc',
        'range_bootstrap_test.cc', 'range_leader_test.cc', 'range_split_test.cc',
        'removal_test.cc', 'replica_cnt_test.cc', 'settings_test.cc', 'rebalance_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [balancers, boost_test]), timeout: 120)
