setup_sources = files('edits.cc', 'file.cc', 'in_force.cc', 'merge.cc', 'plan.cc',
  'rules_in_force.cc', 'secrets.cc', 'stored.cc',
  'tuned_limits.cc')
setup_dependencies = [config, records, auth, sink, tenant]
setup_lib = static_library('skald_setup', setup_sources,
  include_directories: root, implicit_include_directories: false,
  dependencies: [cold_unit, setup_dependencies])
setup = declare_dependency(link_with: setup_lib, dependencies: setup_dependencies)
