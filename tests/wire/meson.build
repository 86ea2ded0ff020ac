# A real node over sockets. Loopback and free ports only; every case counts.
foreach name : ['protocol_test', 'socket_test', 'listener_test', 'proxies_test', 'gate_test',
                'connecting_test', 'variants_test', 'flows_test', 'parting_test', 'kept_test',
                'burst_test', 'large_test', 'subscribing_test', 'sequence_test', 'takeover_test',
                'ended_test', 'session_test', 'durable_test', 'retained_test', 'retain_test',
                'feed_test', 'attack_test', 'assault_test', 'siege_test', 'auth_test', 'login_test',
                'rights_test',
                'token_test', 'service_test', 'scram_test', 'refusal_test', 'away_test',
                'stuck_test', 'passwd_test', 'revoked_test', 'owner_test', 'tenants_test',
                'canary_test', 'node_test', 'operating_test', 'monitor_test', 'disk_test',
                'damage_test', 'reopen_test', 'cluster_test', 'across_test', 'links_test',
                'moving_test', 'suback_test', 'ctl_test', 'operator_test', 'console_test',
                'api_test', 'https_test', 'openapi_test', 'page_test', 'shapes_test', 'stock_test',
                'transports_test', 'browser_test', 'import_test', 'moved_test', 'bridge_test',
                'habits_test',
                'backup_test', 'upgrade_test', 'totals_test', 'trace_test', 'drain_test',
                'limits_test', 'clock_test', 'waits_test', 'members_test', 'origin_test',
                'roles_test', 'membership_tls_test', 'printed_text_test', 'created_files_test',
                'options_test']
  test('wire-' + name.split('_')[0], python, env: python_env,
    args: [files(name + '.py'), skald_program], suite: ['wire', 'caf'], timeout: 600)
endforeach

store_codec_test = executable('store_codec_test', 'store_codec_test.cc', include_directories: root,
  implicit_include_directories: false, dependencies: [kv_wire, boost_test])
test('store-codec', store_codec_test)
cluster_codec_test = executable('cluster_codec_test', 'cluster_codec_test.cc',
  include_directories: root, implicit_include_directories: false,
  dependencies: [cluster_wire, boost_test])
test('cluster-codec', cluster_codec_test)
lane_test = executable('lane_test', 'lane_test.cc', include_directories: root,
  implicit_include_directories: false, dependencies: [mqtt_wire, boost_test])
test('lane', lane_test)
slow_disk = shared_module('slow_disk', 'slow_disk.cc', name_prefix: '',
  dependencies: dependency('dl'))
test('wire-slow_disk', python, env: python_env,
  args: [files('slow_disk_test.py'), skald_program], depends: slow_disk, suite: ['wire', 'caf'],
  timeout: 300)
test('wire-cert', python, env: python_env, args: [files('cert_test.py'), skald_program],
  suite: ['wire', 'caf'])
