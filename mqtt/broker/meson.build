broker_dependencies = [config, store, range, route, landscape, liveness, auth, bridge, sink, dist,
  inbox, retain, dispatch, session, tenant, trace, setup]
broker_sources = files('sessions/attachments.cc', 'broker.cc', 'connections/connection.cc',
  'connections/connection_login.cc', 'connections/connections.cc', 'connections/stalled_clients.cc',
  'sessions/admission.cc', 'sessions/departures.cc', 'monitoring/events.cc',
  'publishing/held_publishes.cc', 'sessions/inbox_calls.cc', 'publishing/inbox_inserts.cc',
  'publishing/lease_barrier.cc', 'access/loop_authority.cc', 'monitoring/loop_stats.cc',
  'monitoring/denials.cc', 'monitoring/sampler.cc', 'monitoring/traffic.cc',
  'monitoring/stories.cc', 'monitoring/refused_clients.cc', 'streams/journal_calls.cc',
  'connections/message_sources.cc', 'queues/inherited_jobs.cc', 'queues/sink_calls.cc',
  'access/loop_rights.cc', 'loop_state.cc', 'publishing/node_deliveries.cc',
  'publishing/remote_holds.cc', 'publishing/open_publishes.cc', 'publishing/publishes.cc',
  'queues/consumer.cc', 'queues/consumers.cc', 'queues/queue_appends.cc',
  'queues/queue_calls.cc', 'queues/queue_intents.cc', 'queues/declared_queues.cc',
  'queues/due_messages.cc', 'queues/declarations.cc', 'streams/declared_streams.cc',
  'streams/histories.cc', 'streams/restored_streams.cc', 'streams/stream_fetches.cc',
  'streams/stream_reader.cc', 'streams/stream_readers.cc',
  'direct/direct_messages.cc', 'direct/receipt_calls.cc', 'direct/fleet_commands.cc',
  'sessions/persistent_sessions.cc', 'sessions/read_ahead.cc', 'sessions/restored_sessions.cc',
  'subscriptions/retained_feeds.cc', 'subscriptions/retained_order.cc',
  'subscriptions/retained_cache.cc',
  'subscriptions/route_keeper.cc', 'access/stored_limits.cc',
  'connections/overdue_answers.cc', 'subscriptions/subscription_changes.cc',
  'subscriptions/subscriptions.cc', 'subscriptions/sys_feed.cc', 'access/tenant_limits.cc',
  'queues/restored_queues.cc', 'publishing/fleet_inserts.cc', 'publishing/fleet_slices.cc',
  'publishing/client_publishes.cc', 'publishing/ingress.cc', 'publishing/wills.cc',
  'queues/append_lines.cc', 'definitions/declared_states.cc', 'definitions/file_edits.cc',
  'refusal.cc', 'access/storage_accounts.cc', 'publishing/publish_admission.cc',
  'presence/messages.cc', 'presence/presence_events.cc',
  'publishing/publisher_properties.cc', 'subscriptions/operator_changes.cc')
broker_lib = static_library('skald_broker', broker_sources,
  include_directories: root, implicit_include_directories: false, dependencies: broker_dependencies)
broker = declare_dependency(link_with: broker_lib, dependencies: broker_dependencies)
# The same with guards that a test can switch off (config/base/guard.h).
broker_sabotage_lib = static_library('skald_broker_sabotage', broker_sources,
  include_directories: root, implicit_include_directories: false, dependencies: broker_dependencies,
  cpp_args: '-DSKALD_SABOTAGE', build_by_default: false)
broker_sabotage = declare_dependency(link_with: broker_sabotage_lib,
  dependencies: broker_dependencies)
