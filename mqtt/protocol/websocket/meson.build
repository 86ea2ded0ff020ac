websocket_lib = static_library('skald_websocket', 'handshake.cc',
  include_directories: root, dependencies: [warm_unit, config, crypto])
websocket = declare_dependency(link_with: websocket_lib, dependencies: [config, crypto])
