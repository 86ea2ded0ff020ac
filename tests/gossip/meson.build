test('gossip', executable('gossip_test', 'address_book_test.cc', 'relay_path_test.cc',
  'gossip_test.cc', 'hello_test.cc', 'link_flow_test.cc', 'pairing_test.cc', 'registry_test.cc',
  'frame_queue_test.cc', 'open_calls_test.cc',
  dependencies: [gossip, boost_test_optimised]),
  timeout: 120)
