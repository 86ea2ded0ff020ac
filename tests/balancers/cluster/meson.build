test('cluster', executable('cluster_test', files('cluster_test.cc'), include_directories: root,
  implicit_include_directories: false, dependencies: [balancers, boost_test]))
