test('api', executable('api_test',
  files('arguments_test.cc', 'api_handler_test.cc', 'page_test.cc', 'turns_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [api, boost_test]))
