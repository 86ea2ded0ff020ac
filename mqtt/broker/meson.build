broker_dependencies = [config, store, range, route, landscape, liveness, auth, bridge, dist,
  inbox, retain, dispatch, session, tenant, trace]
broker_sources = files('attachments.cc', 'broker.cc', 'connection.cc', 'connection_login.cc',
  'connections.cc', 'stalled_clients.cc', 'departures.cc', 'events.cc', 'fed_memory.cc',
  'held_publishes.cc', 'inbox_calls.cc', 'inbox_publishes.cc', 'lease_barrier.cc',
  'loop_authority.cc', 'loop_stats.cc', 'loop_rights.cc', 'loop_state.cc', 'node_deliveries.cc',
  'persistent_sessions.cc', 'restored_sessions.cc', 'retained_feeds.cc', 'route_keeper.cc',
  'stored_limits.cc', 'overdue_answers.cc', 'subscription_changes.cc',
  'subscriptions.cc', 'sys_feed.cc', 'tenant_limits.cc')
# In a few large units: most of what each file compiles is the same headers.
broker_lib = static_library('skald_broker', broker_sources,
  include_directories: root, implicit_include_directories: false,
  cpp_pch: 'pch/broker_pch.h', dependencies: broker_dependencies, cpp_args: unit_args,
  override_options: ['unity=on', 'unity_size=7'])
broker = declare_dependency(link_with: broker_lib, dependencies: broker_dependencies)
# The same with guards that a test can switch off (config/base/guard.h).
broker_sabotage_lib = static_library('skald_broker_sabotage', broker_sources,
  include_directories: root, implicit_include_directories: false,
  cpp_pch: 'pch/broker_pch.h', dependencies: broker_dependencies,
  cpp_args: ['-DSKALD_SABOTAGE', unit_args],
  override_options: ['unity=on', 'unity_size=7'], build_by_default: false)
broker_sabotage = declare_dependency(link_with: broker_sabotage_lib,
  dependencies: broker_dependencies)
