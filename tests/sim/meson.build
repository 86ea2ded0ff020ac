sim_sources = files('../kv/range/cluster.cc', 'cases/case.cc', 'engine/disk.cc',
  'stores/lease_world.cc', 'raft_group/group_checks.cc', 'raft_group/group_nemesis.cc',
  'raft_group/group_node.cc', 'raft_group/group_options.cc', 'raft_group/group_workload.cc',
  'raft_group/group_world.cc', 'engine/history.cc', 'stores/kv_machine.cc', 'engine/faults.cc',
  'engine/network.cc', 'engine/outcome.cc', 'engine/partitions.cc', 'engine/runner.cc',
  'stores/serve_checks.cc', 'engine/shrink.cc', 'stores/store_checks.cc', 'stores/store_nemesis.cc',
  'stores/store_node.cc', 'stores/store_quiescence.cc', 'stores/store_world.cc')
sim_mqtt_sources = files('nodes/mqtt_client.cc', 'nodes/mqtt_links.cc', 'nodes/mqtt_loops.cc',
  'nodes/mqtt_node.cc', 'nodes/mqtt_scripts.cc', 'nodes/mqtt_socket.cc', 'nodes/mqtt_world.cc',
  'nodes/store_shell.cc', 'nodes/changes.cc', 'nodes/node_control.cc', 'nodes/operator.cc',
  'nodes/queue_checks.cc', 'nodes/greedy_tenant.cc', 'nodes/workers_world.cc',
  'nodes/streams_world.cc', 'nodes/receipts_world.cc', 'nodes/node_monitor.cc',
  'nodes/node_admin.cc', 'nodes/node_rules.cc', 'nodes/clones.cc')
# A unit of their own, so that a change of one world compiles quickly.
sim_world_sources = files('nodes/problems_world.cc', 'nodes/mixed_world.cc',
  'nodes/rollback_world.cc', 'nodes/edits_world.cc',
  'nodes/operator_requests.cc', 'nodes/clocks_world.cc', 'nodes/lifetimes.cc')
case_sources = files('cases/broker_cases.cc', 'cases/cluster_cases.cc',
  'cases/install_cases.cc', 'cases/host_cases.cc', 'cases/delivery_channel_cases.cc',
  'cases/cleanup_cases.cc', 'cases/set_up_cases.cc',
  'cases/damage_cases.cc', 'cases/discard_cases.cc', 'cases/disk_cases.cc',
  'cases/lease_cases.cc', 'cases/members_cases.cc', 'cases/scripted_stores.cc',
  'cases/queue_cases.cc', 'cases/operator_cases.cc', 'cases/split_cases.cc',
  'cases/capacity_cases.cc', 'cases/steering_cases.cc', 'cases/clone_cases.cc',
  'cases/lease_loss_cases.cc', 'cases/weather_cases.cc', 'cases/presence_cases.cc',
  'cases/room_cases.cc', 'cases/retry_cases.cc', 'cases/stream_cases.cc', 'cases/receipt_cases.cc',
  'cases/budget_cases.cc', 'cases/level_cases.cc', 'cases/expiry_cases.cc',
  'cases/rollback_cases.cc', 'cases/start_cases.cc', 'cases/will_cases.cc')
sim_dependencies = [admin, range, route, landscape, kv_wire, broker, services, balancers, lifecycle,
  problems, session_testing, history_checker, linearizable]
sim_mqtt_lib = static_library('sim_mqtt', sim_mqtt_sources, include_directories: root,
  dependencies: [warm_unit, sim_dependencies])
sim_worlds_lib = static_library('sim_worlds', sim_world_sources, include_directories: root,
  link_with: sim_mqtt_lib, dependencies: [warm_unit, api, sim_dependencies])
sim_lib = static_library('sim', sim_sources, include_directories: root,
  link_with: [sim_worlds_lib, sim_mqtt_lib], dependencies: [warm_unit, sim_dependencies])
sim = executable('sim', files('main.cc'), include_directories: root, link_with: sim_lib,
  dependencies: [hot_unit, allocator, sim_dependencies])
test('sim cases', executable('sim_cases', files('cases/cases_test.cc'), case_sources,
  include_directories: root, link_with: sim_lib,
  dependencies: [sim_dependencies, boost_test_optimised]), timeout: 300, kwargs: long)
# The same with guards that can be switched off: ./dev sabotage
# In this order, the linker finds the libraries with guards first.
sabotage_dependencies = [range_sabotage, tenant_sabotage, retain_sabotage, broker_sabotage,
  services_sabotage, kv_wire, cluster_wire, admin, api, problems, session_testing,
  history_checker, linearizable]
sabotage_cases = static_library('sabotage_cases', case_sources,
  dependencies: [warm_unit, sabotage_dependencies], build_by_default: false)
sabotage = executable('sabotage',
  files('sabotage.cc', '../../mqtt/broker/wire/delivery_channel.cc'),
  queue_sources, stream_sources, inbox_sources, sim_sources, sim_mqtt_sources, route_sources,
  sim_world_sources,
  raft_script_sources, budget_sources, balancers_sources, gossip_sources, lifecycle_sources,
  include_directories: root, link_whole: sabotage_cases,
  dependencies: [hot_unit, sabotage_dependencies],
  cpp_args: '-DSKALD_GOLDEN_DIR="' + raft_golden_dir + '"', build_by_default: false)

# The world, its first seed, and the number of seeds.
sim_runs = {
  'ranges': ['', 1, 300],
  'mqtt': ['--world mqtt', 1, 60],
  'skewed clocks': ['--world mqtt --nodes 3', 1000001, 30],
  'distance': ['--world mqtt --nodes 3', 400001, 30],
  'splits': ['--world splits --nodes 3', 1, 30],
  'kills': ['--world kills --nodes 3', 1, 20],
  'members': ['--world members', 1, 30],
  'rollbacks': ['--world members', 13000001, 16],
  'rot': ['--world members', 16000001, 20],
  'scaling': ['--world members', 17000001, 4],
  'gathered leaders': ['--world members', 18000001, 20],
  'groups': ['--world mqtt --nodes 3', 20000001, 20],
  'presence': ['--world splits --nodes 3', 60000001, 20],
  'new client ids': ['--world kills --nodes 3', 70000001, 4],
  'upgrades': ['--world members', 19000001, 6],
  'room': ['--world room', 1, 10],
  'room of three': ['--world room --nodes 3', 1, 6],
  'workers': ['--world workers', 1, 30],
  'workers of three': ['--world workers --nodes 3', 1, 30],
  'streams': ['--world streams', 1, 20],
  'streams of four': ['--world streams --nodes 4', 1, 20],
  'receipts': ['--world receipts', 1, 20],
  'receipts of three': ['--world receipts --nodes 3', 1, 20],
  'problems': ['--world problems', 1, 8],
  'problems of three': ['--world problems --nodes 3', 6, 5],
  'mixed': ['--world mixed', 1, 30],
  'mixed of three': ['--world mixed --nodes 3', 1, 30],
  'clocks': ['--world clocks', 1, 40],
  'edits': ['--world edits --nodes 3', 1, 8],
  'careless edits': ['--world edits --nodes 3', 90000001, 4],
  'a wrong clock': ['--world mqtt --nodes 3', 600001, 20],
}
# Simulated time can wait, so these runs yield the CPU to tests with real nodes.
nice = find_program('nice')
foreach name, run : sim_runs
  test('sim ' + name, nice, timeout: 300,
    args: [sim, '@0@ --first @1@ --seeds 2'.format(run[0], run[1]).split()])
  test('sim more ' + name, nice, timeout: 300, suite: 'slow',
    args: [sim, '@0@ --first @1@ --seeds @2@'.format(run[0], run[1] + 2, run[2] - 2).split()])
endforeach
test('sim regressions', nice, args: [sim, '--regressions', files('regression_seeds.txt')],
  timeout: 300, suite: 'slow')
test('sim deaths', nice, args: [sim, '--deaths', '200'], timeout: 300, suite: 'slow')
