client_lib = static_library('skald_client',
  files('client.cc', 'operator_client.cc', 'operator_task.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, codec, config])
client = declare_dependency(link_with: client_lib, dependencies: [codec, config])
