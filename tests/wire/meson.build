# A real node over sockets. Loopback and free ports only; every case counts.
# Files that need only clients from other registries are run by ./dev clients and ./dev api-client.
wire_tests = {
  'protocol': ['protocol_test', 'connect_test', 'connect_variants_test', 'qos_flows_test',
               'subscribing_test', 'pipelining_test', 'before_disconnect_test', 'admission_test',
               'turns_test'],
  'sessions': ['transient_session_test', 'resumption_test', 'persistent_session_test',
               'reconnect_test', 'takeover_test', 'offline_queue_test', 'burst_test',
               'stalled_client_test', 'fleet_test', 'presence_test', 'expired_messages_test',
               'outcomes_test'],
  'retained': ['retained_test', 'retained_rules_test', 'retained_feed_test', 'on_disk_test',
               'retained_first_test', 'two_writers_test'],
  'listeners': ['listener_test', 'socket_test', 'proxies_test', 'client_address_test',
                'expiry_test', 'segments_test', 'psk_test', 'key_pairs_test', 'reload_test'],
  'auth': ['taking_away_test', 'database_test', 'common_names_test', 'own_authority_test',
           'fail_closed_test', 'claims_test', 'neighbours_test', 'device_logins_test',
           'auth_test', 'login_test', 'rights_test', 'token_test', 'auth_service_test',
           'scram_test', 'refusal_test', 'passwd_test', 'session_owner_test', 'stored_users_test'],
  'tenants': ['tenants_test', 'tenant_isolation_test', 'tenant_totals_test', 'limits_test',
              'additions_test', 'live_budgets_test', 'shares_test', 'many_test'],
  'attacks': ['attack_test', 'exhaustion_attack_test', 'state_and_clock_attack_test',
              'transport_attack_test', 'identity_attack_test', 'nesting_test', 'injection_test'],
  'storage': ['descriptors_test',
              'disk_test', 'damaged_data_test', 'reopen_test', 'large_commands_test',
              'scheduled_backups_test', 'salvage_test',
              'backup_test', 'zero_bytes_test', 'small_disks_test', 'lazy_writes_test',
              'absent_collector_test'],
  'cluster': ['cluster_test', 'cross_node_delivery_test', 'cross_node_takeover_test', 'links_test',
              'suback_test', 'clock_test', 'waits_test', 'members_test', 'membership_tls_test',
              'drain_test', 'weather_test', 'starts_test', 'groups_test', 'rollout_test',
              'capacity_test', 'removals_test', 'snapshots_test', 'clones_test', 'restart_test'],
  'process': ['node_test', 'process_environment_test', 'options_test', 'created_files_test',
              'printed_text_test', 'cert_test', 'container_test', 'set_clock_test',
              'start_clock_test', 'twelve_years_test', 'data_directory_test',
              'units_test', 'late_network_test', 'init_test', 'init_nodes_test'],
  'admin': ['ctl_test', 'ctl_commands_test', 'console_test', 'trace_test', 'monitor_test',
            'topics_page_test', 'flows_page_test', 'fleet_page_test',
            'backends_test', 'traffic_test', 'story_test', 'support_page_test', 'ctl_url_test',
            'api_test', 'https_test', 'closed_test',
            'roles_test', 'page_test', 'actors_test',
            'declared_queues_test', 'tenant_tokens_test', 'cleaning_test', 'usage_test',
            'retries_test', 'delayed_test', 'receipts_test', 'journal_test', 'erase_test',
            'erased_copies_test',
            'send_many_test', 'operator_logins_test', 'drops_test', 'floods_test',
            'bounds_test', 'reused_names_test', 'origins_test'],
  'clients': ['stock_test', 'transports_test', 'client_patterns_test', 'workers_test',
              'applications_test', 'psk_clients_test', 'guide_test'],
  'streams': ['streams_test', 'history_test', 'replay_clients_test', 'changes_test'],
  'bridges': ['bridge_test', 'bridge_interop_test', 'psk_bridge_test', 'backlog_test'],
  'distance': ['network_test', 'thin_links_test', 'far_nodes_test', 'lost_site_test'],
  'sinks': ['sinks_test', 'quoted_payloads_test', 'rules_test', 'sparkplug_test', 'backfill_test',
    'times_test',
            'kept_test'],
  'setup': ['files_test', 'apply_test', 'live_changes_test', 'bridge_changes_test',
            'reload_plan_test'],
  'migration': ['import_test', 'import_database_test', 'dynamic_security_test', 'emqx_users_test'],
}
slow_disk = shared_module('slow_disk', 'storage/slow_disk.cc', name_prefix: '',
  dependencies: dependency('dl'))
fork_server = shared_module('fork_server', 'fork_server.cc', name_prefix: '',
  dependencies: dependency('dl'))
# These mostly wait, for a minute or more. They start first, beside the tests that compute.
waiting = ['ctl_test', 'stalled_client_test', 'waits_test', 'cluster_test', 'capacity_test',
           'thin_links_test', 'far_nodes_test']
foreach subject, names : wire_tests
  foreach name : names
    test('wire-' + name.split('_test')[0], python, env: python_env, timeout: 600,
      priority: name in waiting ? 1 : 0,
      args: [files(subject / name + '.py'), skald_program], depends: [slow_disk, fork_server],
      suite: 'wire')
  endforeach
endforeach
test('wire-huge_message', python, env: python_env, timeout: 120, kwargs: alone,
  args: [files('storage/huge_message_test.py'), skald_program], depends: fork_server)
test('wire-greatest', python, env: python_env, timeout: 600, kwargs: alone,
  args: [files('admin/greatest_test.py'), skald_program], depends: fork_server)

test('wire-slow_disk', python, env: python_env,
  args: [files('storage/slow_disk_test.py'), skald_program], depends: [slow_disk, fork_server],
  suite: 'wire', timeout: 300)
test('wire-healing', python, env: python_env, suite: 'wire', timeout: 600, priority: 1,
  args: [files('storage/healing_test.py'), skald_program], depends: [slow_disk, fork_server])
spoil_log = executable('spoil_log', 'storage/spoil_log.cc', include_directories: root,
  dependencies: [hot_unit, range])
test('wire-halted_range', python, env: python_env, suite: 'wire', timeout: 120,
  args: [files('storage/halted_range_test.py'), skald_program], depends: [spoil_log, fork_server])
test('wire-problems', python, env: python_env, suite: 'wire', timeout: 900, priority: 1,
  args: [files('admin/problems_test.py'), skald_program],
  depends: [slow_disk, spoil_log, fork_server])
