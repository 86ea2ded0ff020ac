range_test = executable('range_test',
  files(
    '../../sim/stores/kv_machine.cc',
    'backup_test.cc',
    'cluster.cc',
    'load_test.cc',
    'host_test.cc',
    'command_channels_test.cc',
    'lease_test.cc',
    'level_test.cc',
    'codec_test.cc',
    'replica_log_test.cc',
    'slow_disk_test.cc',
  ),
  include_directories: root, dependencies: [range, boost_test])
test('range', range_test)
