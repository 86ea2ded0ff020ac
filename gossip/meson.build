gossip_sources = files('address_book.cc', 'counters.cc', 'relay_path.cc', 'gossip.cc', 'hello.cc',
  'frame_queue.cc', 'link_flow.cc', 'open_calls.cc',
  'members.cc', 'node_time.cc', 'pairing.cc', 'registry.cc')
gossip_lib = static_library('skald_gossip', gossip_sources,
  include_directories: root, implicit_include_directories: false, dependencies: [warm_unit, config])
gossip = declare_dependency(link_with: gossip_lib, dependencies: [config])
