test('salvage', executable('salvage_test', files('holes_test.cc'), include_directories: root,
  implicit_include_directories: false, dependencies: [salvage, boost_test]))
