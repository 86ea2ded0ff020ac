session_lib = static_library('skald_session',
  files('claims.cc', 'connecting.cc', 'delivery.cc', 'inbound.cc', 'outbound.cc', 'output.cc',
        'configured_limits.cc', 'send_scheduler.cc', 'send_window.cc', 'turns.cc',
        'correlations.cc', 'feeding.cc', 'mounting.cc', 'send_queue.cc', 'sent_mark.cc',
        'session.cc', 'stored.cc', 'stored_flow.cc', 'stuck_messages.cc', 'traced.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, config, codec, publication, topic, trace, absl_map, absl_btree])
session = declare_dependency(link_with: session_lib,
  dependencies: [codec, publication, topic, trace, absl_map])
