test('setup', executable('setup_test', files('setup_test.cc'), include_directories: root,
  dependencies: [setup, boost_test]))
