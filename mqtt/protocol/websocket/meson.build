websocket_lib = static_library('skald_websocket', 'handshake.cc', override_options: warm_unit,
  include_directories: root, dependencies: [config, crypto])
websocket = declare_dependency(link_with: websocket_lib, dependencies: [config, crypto])
