test('node', executable('node_test', files('lifecycle_test.cc', 'backup_schedule_test.cc'),
  include_directories: root,
  implicit_include_directories: false, dependencies: [lifecycle, boost_test]))
