node_schema = custom_target('node_schema', input: ['node.capnp', 'gossip.capnp'],
  output: ['node.capnp.h', 'gossip.capnp.h', 'node.capnp.c++', 'gossip.capnp.c++'],
  command: capnp_compile)
node_schema_lib = static_library('skald_node_schema', node_schema, dependencies: capnp_rpc,
  override_options: ['werror=false', 'warning_level=0'], cpp_args: ['-w', kj_equality])
rpc_lib = static_library('skald_rpc',
  files('call.cc', 'connection.cc', 'relays.cc', 'gossip_codec.cc',
        'hello_codec.cc', 'kj_loop.cc', 'send_queue.cc', 'send_queues.cc', 'peer.cc',
        'rpc_network.cc', 'connection_manager.cc', 'socket.cc', 'vat_network.cc',
        'push_codec.cc', 'pushes.cc'),
  node_schema[0], node_schema[1], include_directories: root, implicit_include_directories: false,
  cpp_args: '-DCAF_ENABLE_TYPE_ID_CHECKS',
  dependencies: [hot_unit, actors_dependencies, gossip, capnp_rpc, dependency('snappy')])
