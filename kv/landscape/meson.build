landscape_lib = static_library('skald_landscape', files('landscape.cc'),
  include_directories: root, dependencies: [hot_unit, base, range, route])
landscape = declare_dependency(link_with: landscape_lib, dependencies: [base, range, route])
