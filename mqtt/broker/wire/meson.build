loop_schema = custom_target('loop_schema', input: 'loop.capnp',
  output: ['loop.capnp.h', 'loop.capnp.c++'], command: capnp_compile)
loop_schema_lib = static_library('skald_loop_schema', loop_schema, dependencies: capnp_dep,
  override_options: ['werror=false', 'warning_level=0'], cpp_args: ['-w', kj_equality])
# Not one unit, because the sabotage build replaces the object file of delivery_channel.cc.
mqtt_wire_lib = static_library('skald_mqtt_wire', 'delivery_channel.cc', 'delivery_item.cc',
  'loop_codec.cc', loop_schema[0], override_options: ['unity=off'],
  include_directories: root, dependencies: [hot_unit, publication, capnp_dep])
mqtt_wire = declare_dependency(link_with: [mqtt_wire_lib, loop_schema_lib],
  sources: loop_schema[0], dependencies: [publication, capnp_dep])
