stream_sources = files('cursor.cc', 'layout.cc', 'log.cc', 'machine.cc', 'partition.cc', 'read.cc',
  'scan.cc', 'start.cc')
stream_dependencies = [publication, topic, dependency('absl_time'), dependency('snappy')]
stream_lib = static_library('skald_stream', stream_sources, include_directories: root,
  implicit_include_directories: false, dependencies: [hot_unit, queue, stream_dependencies])
stream = declare_dependency(link_with: stream_lib, dependencies: [queue, stream_dependencies])
