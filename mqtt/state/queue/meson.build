queue_sources = files('assignment.cc', 'backlog.cc', 'block.cc', 'due_order.cc', 'envelope.cc',
  'intake.cc', 'machine.cc', 'passes.cc', 'queue.cc', 'recent_numbers.cc', 'segments.cc')
queue_dependencies = [publication, topic, absl_btree]
queue_lib = static_library('skald_queue', queue_sources, include_directories: root,
  implicit_include_directories: false, dependencies: [hot_unit, queue_dependencies])
queue = declare_dependency(link_with: queue_lib, dependencies: queue_dependencies)
