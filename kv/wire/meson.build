# Generated code is compiled apart: our warnings are not for it.
store_schema = custom_target('store_schema', input: 'store.capnp',
  output: ['store.capnp.h', 'store.capnp.c++'], command: capnp_compile)
store_schema_lib = static_library('skald_store_schema', store_schema, dependencies: capnp_dep,
  override_options: ['werror=false', 'warning_level=0'], cpp_args: ['-w', kj_equality])
kv_wire_lib = static_library('skald_kv_wire', 'store_codec.cc', 'store_codec_from_bytes.cc',
  store_schema[0],
  include_directories: root, dependencies: [hot_unit, range, capnp_dep])
kv_wire = declare_dependency(link_with: [kv_wire_lib, store_schema_lib], sources: store_schema[0],
  dependencies: [range, capnp_dep])
cluster_schema = custom_target('cluster_schema', input: 'cluster.capnp',
  output: ['cluster.capnp.h', 'cluster.capnp.c++'], command: capnp_compile)
cluster_schema_lib = static_library('skald_cluster_schema', cluster_schema,
  dependencies: capnp_dep, override_options: ['werror=false', 'warning_level=0'],
  cpp_args: ['-w', kj_equality])
cluster_wire_lib = static_library('skald_cluster_wire', 'cluster_codec.cc', cluster_schema[0],
  include_directories: root, dependencies: [hot_unit, range, landscape, capnp_dep])
cluster_wire = declare_dependency(link_with: [cluster_wire_lib, cluster_schema_lib],
  dependencies: [range, landscape, capnp_dep])
