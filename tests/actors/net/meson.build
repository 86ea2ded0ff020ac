test('net', executable('net_test', files('admin_socket_test.cc', 'layers_test.cc',
    'proxy_header_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [net, boost_test]))
