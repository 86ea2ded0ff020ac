test('store-codec', executable('store_codec_test', 'store_codec_test.cc',
  include_directories: root, implicit_include_directories: false,
  dependencies: [kv_wire, boost_test]))
test('cluster-codec', executable('cluster_codec_test', 'cluster_codec_test.cc',
  include_directories: root, implicit_include_directories: false,
  dependencies: [cluster_wire, boost_test]))
