balancers_sources = files('balancer.cc', 'cluster/cluster.cc', 'cluster/controls.cc',
  'cluster/landscapes.cc', 'cluster/margin.cc', 'cluster/peers.cc', 'node_drain.cc',
  'cluster/clocks.cc', 'cluster/cluster_removals.cc',
  'cluster/cluster_symptoms.cc', 'cluster/rebuilds.cc', 'cluster/scrubs.cc',
  'cluster/levels.cc', 'cluster/node_states.cc', 'even_out.cc', 'node_removal.cc', 'pace.cc',
  'range_bootstrap.cc', 'range_leader.cc', 'range_split.cc', 'redundant_epoch_removal.cc',
  'replica_cnt.cc', 'settings.cc', 'unreachable_replica_removal.cc', 'view.cc', 'rebalance.cc')
balancers_dependencies = [config, range, host, landscape, cluster_wire, gossip]
balancers_lib = static_library('skald_balancers', balancers_sources,
  include_directories: root, implicit_include_directories: false,
  dependencies: [warm_unit, balancers_dependencies])
balancers = declare_dependency(link_with: balancers_lib, dependencies: balancers_dependencies)
