test('restore', executable('restore_test',
  files('restore_test.cc', '../../../kv/store/fault_file_system.cc'), include_directories: root,
  implicit_include_directories: false, dependencies: [restore, boost_test, threads]))
