balancers_lib = static_library('skald_balancers',
  files('balancer.cc', 'node_drain.cc', 'node_removal.cc', 'pace.cc', 'range_bootstrap.cc',
        'range_leader.cc', 'range_split.cc', 'replica_cnt.cc', 'settings.cc',
        'unreachable_replica_removal.cc', 'view.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [config, range, landscape], override_options: units)
balancers = declare_dependency(link_with: balancers_lib, dependencies: [config, range, landscape])
