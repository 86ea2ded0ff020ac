range_sources = files('applier.cc', 'backup_file.cc', 'command.cc', 'descriptor.cc',
  'first_replica.cc', 'host_messages.cc', 'host_start.cc', 'input.cc', 'command_channel_pieces.cc',
  'command_channels.cc', 'load.cc', 'range.cc', 'range_copies.cc', 'range_manage.cc',
  'range_serve.cc', 'read_stores.cc', 'recovery.cc', 'replica_log.cc', 'serve_lease.cc',
  'slow_disk.cc',
  'snapshot_receiver.cc',
  'snapshot_sender.cc', 'store_host.cc', 'tombstone.cc')
range_lib = static_library('skald_range', range_sources, include_directories: root,
  dependencies: [hot_unit, base, raft, store])
range = declare_dependency(link_with: range_lib, dependencies: [base, raft, store])
# The same with guards that a test can switch off (config/base/guard.h).
range_sabotage_lib = static_library('skald_range_sabotage', range_sources,
  include_directories: root, dependencies: [hot_unit, base, raft_sabotage, store],
  cpp_args: '-DSKALD_SABOTAGE', build_by_default: false)
range_sabotage = declare_dependency(link_with: range_sabotage_lib,
  dependencies: [base, raft_sabotage, store], compile_args: '-DSKALD_SABOTAGE')
