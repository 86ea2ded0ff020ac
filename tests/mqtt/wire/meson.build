test('delivery_channel', executable('delivery_channel_test', 'delivery_channel_test.cc',
  include_directories: root, implicit_include_directories: false,
  dependencies: [mqtt_wire, boost_test]))
