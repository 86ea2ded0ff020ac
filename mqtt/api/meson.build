api_lib = static_library('skald_api',
  files('arguments.cc', 'api_handler.cc', 'openapi.cc', 'token_hash.cc', 'turns.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [config, operations, jansson, crypto], override_options: cold_unit)
api = declare_dependency(link_with: api_lib, dependencies: [operations])
