trace_lib = static_library('skald_trace', files('event.cc', 'tracer.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, codec, publication, topic])
trace = declare_dependency(link_with: trace_lib, dependencies: [codec, publication, topic])
