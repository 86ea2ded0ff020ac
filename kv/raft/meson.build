raft_sources = files(
  'config.cc', 'config_change.cc', 'config_history.cc', 'election.cc', 'follower.cc',
  'invariants.cc', 'log.cc', 'memory_log.cc', 'progress.cc', 'quorum.cc', 'raft.cc', 'read.cc',
  'replication.cc', 'text.cc', 'transfer.cc')
raft_lib = static_library('skald_raft', raft_sources, include_directories: root,
  dependencies: [hot_unit, base])
raft = declare_dependency(link_with: raft_lib, dependencies: [base])
# The same with guards that a test can switch off (config/base/guard.h).
raft_sabotage_lib = static_library('skald_raft_sabotage', raft_sources, include_directories: root,
  dependencies: [hot_unit, base], cpp_args: '-DSKALD_SABOTAGE',
  build_by_default: false)
raft_sabotage = declare_dependency(link_with: raft_sabotage_lib, dependencies: [base],
  compile_args: '-DSKALD_SABOTAGE')
