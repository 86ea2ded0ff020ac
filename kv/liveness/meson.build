liveness_lib = static_library('skald_liveness', files('end_epoch_driver.cc', 'liveness_lease.cc',
  'liveness_messages.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, base, range, route])
liveness = declare_dependency(link_with: liveness_lib, dependencies: [base, range, route])
