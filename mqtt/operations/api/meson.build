field_comments = custom_target('field_comments', input: 'field_comments.py',
  output: 'field_comments.cc', depfile: 'field_comments.d',
  command: [find_program('python3'), '@INPUT@', '@OUTPUT@', '@DEPFILE@'])
api_lib = static_library('skald_api', field_comments,
  files('arguments.cc', 'api_handler.cc', 'cross_origin.cc', 'exposure.cc', 'openapi.cc',
        'token_hash.cc', 'turns.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [cold_unit, config, operations, jansson, crypto])
api = declare_dependency(link_with: api_lib, dependencies: [operations])
