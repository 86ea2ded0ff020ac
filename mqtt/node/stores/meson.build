services_sources = files('dist_service.cc', 'inbox_peers.cc', 'inbox_replica.cc',
  'inbox_service.cc', 'epoch_ends.cc', 'node_liveness.cc', 'retain_service.cc', 'service.cc',
  'stored_usage.cc', 'record_writer.cc', 'range_levels.cc', 'cleanup.cc',
  'cleanups.cc', 'stream_reads.cc', 'store_symptoms.cc', 'member_review.cc', 'inspection.cc',
  'erasure_search.cc', 'backlog_review.cc', 'owner_review.cc', 'waiting_wills.cc')
services_dependencies = [config, auth, dist, inbox, retain, dispatch]
services_lib = static_library('skald_services', services_sources, include_directories: root,
  implicit_include_directories: false, dependencies: [hot_unit, host, services_dependencies])
services = declare_dependency(link_with: services_lib, dependencies: [host, services_dependencies])
# The same with guards that a test can switch off (config/base/guard.h).
services_sabotage_lib = static_library('skald_services_sabotage', services_sources,
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, host_sabotage, services_dependencies], cpp_args: '-DSKALD_SABOTAGE',
  build_by_default: false)
services_sabotage = declare_dependency(link_with: services_sabotage_lib,
  dependencies: [host_sabotage, services_dependencies])
