problems = declare_dependency(dependencies: [config, auth],
  link_with: static_library('skald_problems',
    files('device_certificates.cc', 'ends.cc', 'fleets.cc', 'mutes.cc', 'node_symptoms.cc',
      'problem.cc', 'refutations.cc', 'tracker.cc', 'watch.cc'),
    journal_sources,
    include_directories: root, implicit_include_directories: false,
    dependencies: [warm_unit, config, auth, publication]))
