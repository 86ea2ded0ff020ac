test('kv-wire', executable('kv_wire_test', 'cluster_codec_test.cc', 'store_codec_test.cc',
  include_directories: root, implicit_include_directories: false,
  dependencies: [kv_wire, cluster_wire, boost_test]))
