# In an order in which no six of them share a private name.
sim_units = get_option('large_units') ? ['unity=on', 'unity_size=6'] : []
sim_sources = files('../range/cluster.cc', 'case.cc', 'disk.cc', 'lease_world.cc',
  'group_checks.cc', 'group_nemesis.cc', 'group_node.cc', 'group_options.cc',
  'group_workload.cc', 'group_world.cc', 'history.cc', 'kv_machine.cc', 'faults.cc',
  'network.cc', 'outcome.cc', 'partitions.cc', 'runner.cc', 'serve_checks.cc', 'shrink.cc',
  'store_checks.cc', 'store_nemesis.cc', 'store_node.cc', 'store_rest.cc', 'store_world.cc')
sim_mqtt_sources = files('mqtt_client.cc', 'mqtt_links.cc', 'mqtt_loops.cc', 'mqtt_node.cc',
  'mqtt_scripts.cc', 'mqtt_socket.cc', 'mqtt_world.cc', 'store_shell.cc', 'changes.cc',
  'node_control.cc', 'operator.cc')
case_sources = files('broker_cases.cc', 'cases.cc', 'cluster_cases.cc', 'install_cases.cc',
  'host_cases.cc', 'delivery_channel_cases.cc', 'lease_cases.cc', 'members_cases.cc',
  'scripted_stores.cc', 'failing_cases.cc', 'operator_cases.cc', 'split_cases.cc',
  'unleased_cases.cc')
sim_dependencies = [range, route, landscape, kv_wire, broker, services, balancers, lifecycle,
  session_testing, history_checker, linearizable]
sim_mqtt_lib = static_library('sim_mqtt', sim_mqtt_sources, include_directories: root,
  dependencies: sim_dependencies)
sim_lib = static_library('sim', sim_sources, include_directories: root, link_with: sim_mqtt_lib,
  dependencies: sim_dependencies, override_options: sim_units)
sim = executable('sim', files('main.cc'), include_directories: root, link_with: sim_lib,
  dependencies: sim_dependencies)
test('sim cases', executable('sim_cases', files('cases_test.cc'), case_sources,
  include_directories: root, link_with: sim_lib,
  dependencies: [sim_dependencies, boost_test]), timeout: 120)
# The same with guards that can be switched off: ./dev sabotage
sabotage = executable('sabotage', files('sabotage.cc', '../../mqtt/wire/delivery_channel.cc'),
  sim_sources,
  sim_mqtt_sources, case_sources, route_sources, raft_script_sources, balancers_sources,
  gossip_sources, lifecycle_sources,
  include_directories: root,
  # In this order: what has guards is found first.
  dependencies: [range_sabotage, broker_sabotage, services_sabotage, kv_wire, cluster_wire,
    session_testing, history_checker, linearizable],
  cpp_args: '-DSKALD_GOLDEN_DIR="' + raft_golden_dir + '"', build_by_default: false)
test('sim', sim, args: ['--seeds', '300', '--jobs', '2'], timeout: 300)
test('sim mqtt', sim, args: ['--world', 'mqtt', '--seeds', '60', '--jobs', '2'], timeout: 300)
test('sim skewed clocks', sim, timeout: 300,
  args: ['--world', 'mqtt', '--nodes', '3', '--first', '1000001', '--seeds', '30', '--jobs', '2'])
test('sim splits', sim, args: ['--world', 'splits', '--nodes', '3', '--seeds', '30', '--jobs', '2'],
  timeout: 300)
test('sim kills', sim, args: ['--world', 'kills', '--nodes', '3', '--seeds', '20', '--jobs', '2'],
  timeout: 300)
test('sim members', sim, args: ['--world', 'members', '--seeds', '30', '--jobs', '2'], timeout: 300)
test('sim regressions', sim, args: ['--regressions', files('regression_seeds.txt')])
test('sim deaths', sim, args: ['--deaths', '200'], timeout: 120)
