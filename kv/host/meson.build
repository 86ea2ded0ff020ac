host_sources = files('hand_over.cc', 'idle_mode.cc', 'placement.cc', 'replica.cc', 'replicas.cc',
  'requests.cc', 'snapshots.cc', 'store.cc', 'maintenance.cc', 'disk_room.cc', 'digests.cc',
  'rewrite.cc')
host_dependencies = [store, range, route, landscape, liveness]
host_lib = static_library('skald_host', host_sources, include_directories: root,
  implicit_include_directories: false, dependencies: [hot_unit, host_dependencies])
host = declare_dependency(link_with: host_lib, dependencies: host_dependencies)
# The same with guards that a test can switch off (config/base/guard.h).
host_sabotage_lib = static_library('skald_host_sabotage', host_sources, include_directories: root,
  implicit_include_directories: false, dependencies: [hot_unit, host_dependencies],
  cpp_args: '-DSKALD_SABOTAGE',
  build_by_default: false)
host_sabotage = declare_dependency(link_with: host_sabotage_lib, dependencies: host_dependencies)
