tenant_test = executable('tenant_test', 'storage_budgets_test.cc', 'changes_test.cc',
  'cluster_test.cc', 'fair_pool_test.cc', 'fair_queue_test.cc',
  'node_use_test.cc', 'outlook_test.cc', 'tenant_test.cc',
  include_directories: root, implicit_include_directories: false,
  dependencies: [tenant, session, boost_test])
test('tenant', tenant_test)
