sinks_lib = static_library('skald_sinks',
  files('http.cc', 'kafka.cc', 'mqtt.cc', 'node_socket.cc', 'postgresql.cc', 'sink_thread.cc',
        'sinks.cc', 'target.cc'),
  include_directories: root, implicit_include_directories: false,
  link_with: sql_lib,
  dependencies: [hot_unit, config, sink, inbox, admin, curl, net, threads, dependency('libcrypto'),
                 dependency('libpq'), dependency('rdkafka')])
