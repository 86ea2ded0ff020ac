test('admin', executable('admin_test', admin_schema[0], api_tests, page_tests,
  files('admin_codec_test.cc', 'descriptor_test.cc',
        'gathering_test.cc', 'recovery_test.cc', 'views_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [operations, api, page, capnp_dep, boost_test]))
