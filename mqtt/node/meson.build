lifecycle_sources = files('lifecycle.cc', 'start_clock.cc')
lifecycle = declare_dependency(dependencies: [config, publication],
  link_with: static_library('skald_lifecycle', lifecycle_sources,
    include_directories: root, implicit_include_directories: false,
    dependencies: [cold_unit, config, publication]))
