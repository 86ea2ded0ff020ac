salvage_lib = static_library('skald_salvage',
  files('inbox_holes.cc', 'losses.cc', 'partition_holes.cc', 'queue_holes.cc', 'salvage.cc',
        'salvaged_log.cc', 'salvaged_store.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [cold_unit, services])
salvage = declare_dependency(link_with: salvage_lib, dependencies: [services, lifecycle])
