bridge_lib = static_library('skald_bridge',
  files('bridge.cc', 'dialects.cc', 'hello.cc', 'relay.cc', 'retained_sync.cc', 'settings.cc',
        'state_guard.cc', 'subscriber.cc', 'topic_map.cc', 'pending_requests.cc',
        'local_session.cc', 'stale_ids.cc', 'routes.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, publication, auth, client, topic, dist, dependency('absl_strings')])
bridge = declare_dependency(link_with: bridge_lib,
                            dependencies: [publication, auth, client, topic, dist])
