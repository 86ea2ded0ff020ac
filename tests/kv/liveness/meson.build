test('liveness', executable('liveness_test', files('end_epoch_driver_test.cc',
    'liveness_lease_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [liveness, boost_test]))
