dist_lib = static_library('skald_dist',
  files('codec.cc', 'keys.cc', 'route_snapshot.cc', 'route_table.cc', 'state_machine.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, publication, topic, absl_btree])
dist = declare_dependency(link_with: dist_lib, dependencies: [publication, topic, absl_btree])
