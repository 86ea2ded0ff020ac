# CAF and LevelDB have no .pc files.
caf = [cpp.find_library('caf_core'), cpp.find_library('caf_io'), cpp.find_library('caf_openssl')]
libevent = dependency('libevent_core')
prometheus = dependency('prometheus-cpp-core')
curl = dependency('libcurl')
subdir('net')
subdir('admin')
subdir('api')
subdir('http')
actors_dependencies = [config, net, admin, api, http_server, store, range, route, landscape,
  liveness,
  kv_wire, cluster_wire, mqtt_wire, balancers, gossip, auth, dist, inbox, retain, dispatch, session,
  tenant, broker, services, lifecycle, bridge, caf,
  curl, libevent, prometheus, spdlog, threads]
fail_point_sources = []
if get_option('fail_points')
  fail_point_sources = files('fail_points.cc', 'store/failing_disk.cc')
endif
actors_lib = static_library('skald_actors', fail_point_sources,
  files('acceptor.cc', 'admin/admin_actor.cc', 'admin/admin_gathering.cc', 'allocator.cc',
        'admin/known_tenants.cc', 'admin/tenant_limits.cc',
        'admin/console_certificate.cc', 'admin/console_client.cc', 'admin/console_door.cc',
        'admin/console_gateway.cc', 'admin/console_system.cc',
        'admin/own_parts.cc', 'bridge/bridge_actor.cc', 'bridge/bridges.cc',
        'client/lookup.cc', 'client/operator_client.cc', 'client/plug.cc',
        'capacity.cc', 'certificates_in_force.cc',
        'clock.cc', 'connection_log.cc', 'core_actors.cc',
        'authenticator.cc', 'http/client.cc', 'log_file.cc', 'logging.cc', 'loop/actor_card.cc',
        'loop/light_actor.cc', 'loop/loop.cc', 'loop/loop_survey.cc', 'loop/loop_actor.cc',
        'loop/remote_jobs.cc', 'loop/ticker.cc', 'monitor/events.cc', 'monitor/stats.cc',
        'monitor/live_messages.cc', 'monitor/metrics_text.cc', 'monitor/monitor.cc',
        'monitor/monitor_api.cc', 'monitor/sys_topics.cc',
        'net/connection_actor.cc', 'node.cc', 'node_lines.cc', 'queue_memory.cc',
        'route_keeper_actor.cc', 'rules_in_force.cc', 'service_manager.cc',
        'signals.cc', 'store/background.cc',
        'store/log_writer.cc', 'store/open_stores.cc', 'token_checker.cc',
        'watched_files.cc'),
  include_directories: root, implicit_include_directories: false,
  cpp_args: ['-DCAF_ENABLE_TYPE_ID_CHECKS', large_unit],
  dependencies: actors_dependencies)
stores_lib = static_library('skald_stores',
  files('cluster/balancer_actor.cc', 'cluster/balancer_library.cc', 'cluster/cluster_actor.cc',
        'cluster/membership.cc',
        'cluster/tenant_news.cc', 'store/disk_watch.cc', 'store/holdings.cc',
        'store/flush_barrier.cc', 'store/queue_survey.cc', 'store/replica_actor.cc',
        'store/restore.cc', 'store/store_actor.cc', 'store/store_admin.cc',
        'store/store_backup.cc', 'store/store_setup.cc', 'store/store_survey.cc'),
  include_directories: root, implicit_include_directories: false,
  cpp_args: ['-DCAF_ENABLE_TYPE_ID_CHECKS', large_unit],
  dependencies: actors_dependencies)
subdir('rpc')
subdir('sink')
actors = declare_dependency(link_with: [actors_lib, stores_lib, rpc_lib, node_schema_lib,
                                        sinks_lib],
  dependencies: [actors_dependencies, gossip, capnp_rpc])
