tenant_test = executable('tenant_test', 'changes_test.cc', 'cluster_test.cc',
  'node_use_test.cc', 'tenant_test.cc',
  include_directories: root, implicit_include_directories: false,
  dependencies: [tenant, boost_test])
test('tenant', tenant_test)
