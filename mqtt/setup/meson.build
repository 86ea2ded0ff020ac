setup_sources = files('file.cc', 'in_force.cc', 'merge.cc', 'plan.cc', 'secrets.cc', 'stored.cc')
setup_dependencies = [config, records, auth, sink]
setup_lib = static_library('skald_setup', setup_sources, override_options: cold_unit,
  include_directories: root, implicit_include_directories: false, dependencies: setup_dependencies)
setup = declare_dependency(link_with: setup_lib, dependencies: setup_dependencies)
