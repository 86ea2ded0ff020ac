cpp.check_header('protozero/pbf_reader.hpp', required: true)
sink_lib = static_library('skald_sink',
  files('batcher.cc', 'partial_write.cc', 'rule_chains.cc', 'chart.cc',
        'http_exchange.cc', 'json.cc', 'json_edits.cc', 'line_protocol.cc',
        'message.cc', 'messages_table.cc', 'preview.cc', 'properties.cc', 'republisher.cc',
        'resend_log.cc', 'select.cc', 'shaper.cc', 'sink.cc', 'sparkplug_json.cc',
        'sql_functions.cc', 'times.cc', 'value.cc',
        'births.cc', 'cbor_json.cc', 'metric_reader.cc', 'metric_rows.cc', 'protobuf_json.cc',
        'sparkplug_wire.cc', 'stored_births.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, config, auth, client, publication, queue, topic, jansson, absl_map,
                 dependency('absl_time'), dependency('sqlite3', version: '>=3.40'),
                 dependency('libcbor'), dependency('protobuf'), dependency('zlib')])
sink = declare_dependency(link_with: sink_lib, dependencies: [absl_map])
