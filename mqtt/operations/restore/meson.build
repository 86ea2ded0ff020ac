restore = declare_dependency(dependencies: [broker, store, lifecycle],
  link_with: static_library('skald_restore', 'restore.cc', include_directories: root,
    implicit_include_directories: false, dependencies: [cold_unit, broker, store, lifecycle]))
