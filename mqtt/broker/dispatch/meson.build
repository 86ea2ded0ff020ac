dispatch_lib = static_library('skald_dispatch',
  files('back_pressure.cc', 'chooser.cc', 'dispatch.cc', 'inbox_dispatch.cc',
        'node_routes.cc', 'pause.cc', 'receivers.cc', 'retain_hold.cc', 'shared_dispatch.cc',
        'to_nodes.cc', 'traced.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, session, dist, retain, topic, trace, mqtt_wire])
dispatch = declare_dependency(link_with: dispatch_lib,
  dependencies: [session, dist, retain, topic, trace, mqtt_wire])
