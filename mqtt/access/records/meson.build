records_lib = static_library('skald_records', files('command.cc', 'state.cc', 'table.cc'),
  override_options: warm_unit,
  include_directories: root, implicit_include_directories: false, dependencies: [config])
records = declare_dependency(link_with: records_lib, dependencies: [config])
