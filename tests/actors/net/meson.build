test('net', executable('net_test', files('layers_test.cc', 'proxy_header_test.cc',
    'websocket_request_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [net, boost_test]))
