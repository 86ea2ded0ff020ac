records_lib = static_library('skald_records', files('command.cc', 'state.cc', 'table.cc'),
  include_directories: root, implicit_include_directories: false, dependencies: [warm_unit, config])
records = declare_dependency(link_with: records_lib, dependencies: [config])
