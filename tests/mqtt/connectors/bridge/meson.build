test('bridge', executable('bridge_test', files('bridge_test.cc', 'connection_loss_test.cc',
    'fake_broker.cc', 'broker_quirks_test.cc', 'retained_test.cc', 'world.cc',
    'changes_test.cc', 'dead_letters_test.cc'), client_tests,
  include_directories: root, dependencies: [bridge, boost_test]), timeout: 120)
