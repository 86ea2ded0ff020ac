test('queue', executable('queue_test',
  files('model.cc', 'model_test.cc', 'parts_test.cc', 'queue_test.cc', 'expiry_test.cc',
    'retries_test.cc',
  'sink_state_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [queue, boost_test]), timeout: 120)
