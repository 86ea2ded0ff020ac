# A library of its own, because the sabotage build replaces it.
budget_sources = files('budget.cc')
budget_lib = static_library('skald_budget', budget_sources,
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, absl_map])
budget = declare_dependency(link_with: budget_lib, dependencies: [absl_map])
tenant_sources = files('storage_budgets.cc', 'changes.cc', 'node_use.cc', 'usage.cc', 'outlook.cc',
  'usage_exchange.cc')
tenant_lib = static_library('skald_tenant', tenant_sources,
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, config, budget])
tenant = declare_dependency(link_with: tenant_lib, dependencies: [config, budget])
tenant_sabotage_lib = static_library('skald_tenant_sabotage', tenant_sources,
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, config, budget], cpp_args: '-DSKALD_SABOTAGE', build_by_default: false)
tenant_sabotage = declare_dependency(link_with: tenant_sabotage_lib)
