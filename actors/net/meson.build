# The layers between sockets and sessions do without CAF.
openssl = dependency('openssl')
wslay = cpp.find_library('wslay')  # has no .pc file
net_lib = static_library('skald_net',
  files('admin_socket.cc', 'certificates.cc', 'chain.cc',
        'client_tls.cc', 'encoded.cc', 'expiries.cc',
        'listener.cc', 'listeners.cc', 'listening_socket.cc', 'node_certificates.cc', 'peer.cc',
        'proxy_header.cc', 'proxy_layer.cc', 'psk.cc', 'tls_files.cc', 'tls_layer.cc',
        'transport.cc', 'websocket_client.cc', 'websocket_layer.cc'),
  log_sources,
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, config, websocket, openssl, wslay, spdlog, libevent])
net = declare_dependency(link_with: net_lib,
  dependencies: [config, websocket, openssl, wslay, spdlog, libevent])
