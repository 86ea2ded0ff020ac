test('problems', executable('problems_test', files('ends_test.cc', 'watch_test.cc'), journal_tests,
  node_tests, include_directories: root,
  implicit_include_directories: false, dependencies: [problems, lifecycle, tenant, boost_test]))
