test('config', executable('config_test', base_tests,
    'bridges_test.cc', 'cluster_test.cc', 'listeners_test.cc', 'shared_keys_test.cc',
    'load_test.cc', 'mosquitto_test.cc', 'environment_test.cc', 'queues_test.cc', 'url_test.cc',
  cpp_args: '-DSKALD_SOURCE_ROOT="@0@"'.format(meson.project_source_root()),
  dependencies: [config, boost_test]))
