inbox_test = executable('inbox_test',
  files('arrival_test.cc', 'backlogs_test.cc',
    'client_test.cc', 'codec_test.cc', 'detach_sequencer_test.cc',
    'groups_test.cc', 'insert_throttle_test.cc', 'liveness_test.cc', 'model.cc', 'model_test.cc',
    'peer_messages_test.cc', 'qos_order_test.cc', 'session_queue_test.cc', 'session_test.cc',
    'takeover_test.cc', 'in_memory_sessions_test.cc', 'wills_test.cc', 'presence_test.cc',
    'positions_test.cc', 'receipts_test.cc', 'remains_test.cc', 'unknown_tenant_test.cc'),
  include_directories: root, dependencies: [inbox, boost_test_optimised])
test('inbox', inbox_test, timeout: 120)
executable('inbox_bench', files('bench.cc'), include_directories: root,
  dependencies: [hot_unit, inbox],
  build_by_default: false)
