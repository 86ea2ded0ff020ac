# CAF and LevelDB have no .pc files.
caf = [cpp.find_library('caf_core'), cpp.find_library('caf_io'), cpp.find_library('caf_openssl')]
libevent = dependency('libevent_core')
prometheus = dependency('prometheus-cpp-core')
curl = dependency('libcurl')
log_sources = files('process/log.cc')  # a part of the library of net/, the lowest one that logs
subdir('net')
subdir('api')
subdir('http')
actors_dependencies = [config, net, admin, api, page, http_server, store, range, route,
  landscape, liveness,
  kv_wire, cluster_wire, mqtt_wire, balancers, gossip, auth, dist, inbox, retain, dispatch, session,
  tenant, broker, services, lifecycle, restore, problems, bridge, caf,
  curl, libevent, prometheus, spdlog, threads]
fail_point_sources = []
if get_option('fail_points')
  fail_point_sources = files('process/fail_points.cc', 'store/failing_disk.cc')
endif
# One unit for each core that shells drive, so that an edit of a core rebuilds only its own shells.
shell_units = {
  'runtime': [hot_unit, fail_point_sources + files(
    'client/client_stream.cc', 'client/lookup.cc', 'http/client.cc', 'loop/actor_stats.cc',
    'loop/envelope.cc', 'loop/light_actor.cc', 'loop/loop.cc', 'loop/remote_jobs.cc',
    'loop/ticker.cc', 'process/allocator.cc', 'process/background.cc', 'process/clock.cc',
    'process/descriptors.cc',
    'process/event_log.cc', 'process/log_file.cc', 'process/logging.cc')],
  'broker_shells': [hot_unit, files(
    'broker/acceptor.cc', 'broker/connection_actor.cc', 'broker/connection_log.cc',
    'broker/loop_actor.cc', 'broker/route_keeper_actor.cc')],
  'store_shells': [hot_unit, files(
    'store/flush_barrier.cc', 'store/log_writer.cc', 'store/open_stores.cc',
    'store/replica_actor.cc', 'store/store_actor.cc', 'store/store_setup.cc')],
  'cluster_shells': [warm_unit, files(
    'bridge/bridge_actor.cc', 'bridge/bridges.cc', 'cluster/balancer_actor.cc',
    'cluster/balancer_library.cc', 'cluster/cluster_actor.cc', 'cluster/membership.cc')],
  'admin_shells': [cold_unit, files(
    'admin/admin_actor.cc', 'admin/admin_jobs.cc', 'admin/process_parts.cc',
    'backup/backup.cc', 'backup/backup_directory.cc',
    'backup/scheduled_backups.cc', 'monitor/live_messages.cc', 'monitor/metrics_text.cc',
    'monitor/monitor.cc', 'monitor/monitor_api.cc', 'monitor/node_readings.cc',
    'monitor/tenant_metrics.cc')],
  'node': [cold_unit, files(
    'broker/authenticator.cc', 'broker/token_checker.cc', 'node/certificates_in_force.cc',
    'node/clock_watch.cc', 'node/config_warnings.cc', 'node/node.cc', 'node/rules_in_force.cc',
    'node/start_wait.cc',
    'process/capacity.cc', 'process/new_file.cc', 'process/service_manager.cc',
    'process/shell_command.cc', 'process/signals.cc', 'process/watched_files.cc',
    'state/core_actors.cc', 'store/ballasted_disk.cc', 'store/disk_watch.cc',
    'store/holdings.cc', 'store/node_directory.cc', 'store/scrubber.cc')],
  'console': [cold_unit, files(
    'console/console_certificate.cc', 'console/console_client.cc', 'console/console_gateway.cc',
    'console/console_listener.cc', 'console/console_system.cc')],
}
shell_libs = []
foreach name, unit : shell_units
  shell_libs += static_library('skald_' + name, unit[1],
    include_directories: root, implicit_include_directories: false,
    cpp_args: '-DCAF_ENABLE_TYPE_ID_CHECKS', dependencies: [unit[0], actors_dependencies])
endforeach
subdir('rpc')
subdir('sql')
subdir('sink')
actors = declare_dependency(link_with: [shell_libs, rpc_lib, node_schema_lib, sinks_lib, sql_lib],
  dependencies: [actors_dependencies, gossip, capnp_rpc])
