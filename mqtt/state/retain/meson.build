retain_sources = files('codec.cc', 'feed.cc', 'record.cc', 'snapshot.cc', 'state_machine.cc')
retain_lib = static_library('skald_retain', retain_sources,
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, publication, topic])
retain = declare_dependency(link_with: retain_lib, dependencies: [publication, topic])
retain_sabotage_lib = static_library('skald_retain_sabotage', retain_sources,
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, publication, topic], cpp_args: '-DSKALD_SABOTAGE',
  build_by_default: false)
retain_sabotage = declare_dependency(link_with: retain_sabotage_lib)
