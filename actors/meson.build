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
  tenant, broker, services, lifecycle, bridge, caf,
  curl, libevent, prometheus, spdlog, threads]
fail_point_sources = []
if get_option('fail_points')
  fail_point_sources = files('process/fail_points.cc', 'store/failing_disk.cc')
endif
actors_lib = static_library('skald_actors', fail_point_sources,
  files('broker/acceptor.cc', 'admin/admin_actor.cc', 'admin/admin_gathering.cc',
        'process/allocator.cc', 'state/known_tenants.cc', 'admin/tenant_limits.cc',
        'console/console_certificate.cc', 'console/console_client.cc',
        'console/console_listener.cc', 'console/console_gateway.cc', 'console/console_system.cc',
        'admin/own_parts.cc', 'bridge/bridge_actor.cc', 'bridge/bridges.cc',
        'client/lookup.cc', 'client/operator_client.cc', 'client/client_stream.cc',
        'process/capacity.cc', 'node/certificates_in_force.cc',
        'process/clock.cc', 'broker/connection_log.cc', 'state/core_actors.cc',
        'broker/authenticator.cc', 'http/client.cc', 'process/log_file.cc', 'process/logging.cc',
        'loop/actor_stats.cc', 'loop/light_actor.cc', 'loop/loop.cc', 'broker/loop_queries.cc',
        'broker/loop_actor.cc', 'loop/remote_jobs.cc', 'loop/ticker.cc', 'operations/events.cc',
        'operations/stats.cc', 'monitor/live_messages.cc', 'monitor/metrics_text.cc',
        'monitor/monitor.cc', 'monitor/monitor_api.cc', 'monitor/sys_topics.cc',
        'broker/connection_actor.cc', 'node/node.cc', 'node/config_warnings.cc',
        'state/queue_memory.cc', 'broker/route_keeper_actor.cc', 'node/rules_in_force.cc',
        'process/service_manager.cc', 'process/signals.cc', 'process/background.cc',
        'store/log_writer.cc', 'store/open_stores.cc', 'broker/token_checker.cc',
        'process/watched_files.cc'),
  include_directories: root, implicit_include_directories: false,
  cpp_args: ['-DCAF_ENABLE_TYPE_ID_CHECKS', large_unit],
  dependencies: actors_dependencies)
stores_lib = static_library('skald_stores',
  files('cluster/balancer_actor.cc', 'cluster/balancer_library.cc', 'cluster/cluster_actor.cc',
        'cluster/membership.cc',
        'cluster/usage_exchange.cc', 'store/disk_watch.cc', 'store/holdings.cc',
        'store/flush_barrier.cc', 'store/queue_queries.cc', 'store/replica_actor.cc',
        'store/restore.cc', 'store/store_actor.cc', 'store/store_admin.cc',
        'store/store_backup.cc', 'store/store_setup.cc', 'store/store_queries.cc'),
  include_directories: root, implicit_include_directories: false,
  cpp_args: ['-DCAF_ENABLE_TYPE_ID_CHECKS', large_unit],
  dependencies: actors_dependencies)
subdir('rpc')
subdir('sink')
actors = declare_dependency(link_with: [actors_lib, stores_lib, rpc_lib, node_schema_lib,
                                        sinks_lib],
  dependencies: [actors_dependencies, gossip, capnp_rpc])
