route_sources = files('route_table.cc', 'router.cc')
route_lib = static_library('skald_route', route_sources,
  include_directories: root, dependencies: [hot_unit, base, range])
route = declare_dependency(link_with: route_lib, dependencies: [base, range])
