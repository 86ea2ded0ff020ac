test('websocket', executable('websocket_test', 'handshake_test.cc',
  include_directories: root, dependencies: [websocket, boost_test]))
