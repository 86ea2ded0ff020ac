inbox_sources = files('arrival.cc', 'attach.cc', 'backlogs.cc',
  'client.cc', 'codec.cc', 'deadlines.cc',
  'detach_sequencer.cc', 'insert_throttle.cc', 'keys.cc', 'machine.cc', 'outbox.cc',
  'peer_messages.cc', 'qos_order.cc', 'session_queue.cc', 'queue_calls.cc',
  'rebuild.cc', 'record.cc', 'session_table.cc', 'state_machine.cc', 'subscriptions.cc',
  'in_memory_sessions.cc', 'subscription_set.cc', 'presence.cc', 'message_expiry.cc',
  'cleanup.cc', 'positions.cc', 'direct.cc', 'receipt_table.cc', 'remains.cc')
inbox_lib = static_library('skald_inbox', inbox_sources,
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, publication, stream, route, absl_btree, absl_map])
inbox = declare_dependency(link_with: inbox_lib,
  dependencies: [publication, stream, route, absl_btree, absl_map])
