# CAF and LevelDB have no .pc files.
caf = [cpp.find_library('caf_core'), cpp.find_library('caf_io'), cpp.find_library('caf_openssl')]
libevent = dependency('libevent_core')
prometheus = dependency('prometheus-cpp-core')
curl = dependency('libcurl')
subdir('net')
subdir('operations')
subdir('api')
subdir('http')
actors_dependencies = [config, net, admin, api, http_server, store, range, route, landscape,
  liveness,
  kv_wire, cluster_wire, mqtt_wire, balancers, gossip, auth, dist, inbox, retain, dispatch, session,
  tenant, broker, services, lifecycle, problems, bridge, caf,
  curl, libevent, prometheus, spdlog, threads]
fail_point_sources = []
if get_option('fail_points')
  fail_point_sources = files('process/fail_points.cc', 'store/failing_disk.cc')
endif
# The shells that messages pass through.
actors_lib = static_library('skald_actors', fail_point_sources,
  files('bridge/bridge_actor.cc', 'bridge/bridges.cc', 'broker/acceptor.cc',
        'broker/connection_actor.cc', 'broker/connection_log.cc', 'broker/loop_actor.cc',
        'broker/loop_queries.cc', 'broker/route_keeper_actor.cc', 'client/client_stream.cc',
        'broker/story_queries.cc', 'broker/traffic_queries.cc', 'broker/journal_queries.cc',
        'client/lookup.cc', 'cluster/cluster_actor.cc', 'cluster/usage_exchange.cc',
        'http/client.cc', 'loop/actor_stats.cc', 'loop/envelope.cc',
        'loop/light_actor.cc', 'loop/loop.cc',
        'loop/remote_jobs.cc', 'loop/ticker.cc', 'operations/events.cc', 'operations/stats.cc',
        'process/allocator.cc', 'process/background.cc', 'process/clock.cc', 'process/log_file.cc',
        'process/logging.cc', 'store/flush_barrier.cc', 'store/log_writer.cc',
        'store/queue_queries.cc', 'store/replica_actor.cc', 'store/store_actor.cc',
        'store/retained_lists.cc',
        'store/store_admin.cc', 'store/store_backup.cc', 'store/store_queries.cc',
        'store/store_setup.cc', 'store/stream_queries.cc'),
  include_directories: root, implicit_include_directories: false,
  cpp_args: ['-DCAF_ENABLE_TYPE_ID_CHECKS', large_unit],
  dependencies: actors_dependencies)
# The shells for start and stop, operators, balancers and checks of credentials.
control_lib = static_library('skald_control',
  files('admin/admin_actor.cc', 'admin/admin_gathering.cc', 'admin/own_parts.cc',
        'admin/room_answers.cc', 'backup/backup.cc', 'backup/backup_directory.cc',
        'backup/scheduled_backups.cc', 'process/new_file.cc', 'process/shell_command.cc',
        'admin/tenant_limits.cc', 'broker/authenticator.cc', 'broker/token_checker.cc',
        'client/publishers.cc', 'admin/declared_lists.cc', 'admin/set_up_commands.cc',
        'client/operator_client.cc', 'cluster/balancer_actor.cc', 'cluster/balancer_library.cc',
        'cluster/membership.cc', 'console/console_certificate.cc', 'console/console_client.cc',
        'console/console_gateway.cc', 'console/console_listener.cc', 'console/console_system.cc',
        'monitor/live_messages.cc', 'monitor/metrics_text.cc', 'monitor/monitor.cc',
        'monitor/monitor_api.cc', 'monitor/tenant_metrics.cc', 'monitor/node_readings.cc',
        'monitor/sys_topics.cc', 'node/certificates_in_force.cc',
        'node/config_warnings.cc', 'node/node.cc',
        'node/clock_watch.cc', 'node/rules_in_force.cc', 'process/capacity.cc',
        'process/service_manager.cc', 'process/signals.cc', 'process/watched_files.cc',
        'state/audit_log.cc',
        'state/core_actors.cc', 'state/known_tenants.cc', 'store/ballasted_disk.cc',
        'store/disk_watch.cc', 'store/holdings.cc', 'store/open_stores.cc', 'store/restore.cc',
        'store/node_directory.cc', 'store/scrubber.cc'),
  include_directories: root, implicit_include_directories: false,
  cpp_args: ['-DCAF_ENABLE_TYPE_ID_CHECKS', large_unit],
  dependencies: actors_dependencies, override_options: cold_unit)
subdir('rpc')
subdir('sink')
actors = declare_dependency(link_with: [actors_lib, control_lib, rpc_lib, node_schema_lib,
                                        sinks_lib],
  dependencies: [actors_dependencies, gossip, capnp_rpc])
