# What the unit tests and the fuzz target share.
broker_testing_lib = static_library('broker_testing', files('byte_script.cc'),
  include_directories: root, dependencies: [warm_unit, sim_dependencies], link_with: sim_lib)
broker_testing = declare_dependency(link_with: broker_testing_lib, dependencies: sim_dependencies)

test('broker', executable('broker_test', files('acks_test.cc', 'admission_test.cc',
  'back_pressure_test.cc', 'consumer_parts_test.cc', 'distance_test.cc',
    'broker_test.cc', 'byte_script_test.cc', 'drain_test.cc', 'groups_test.cc',
    'lease_barrier_test.cc', 'retained_order_test.cc', 'retained_races_test.cc',
    'restored_sessions_test.cc', 'stories_test.cc', 'traffic_test.cc',
    'delayed_test.cc', 'duplicates_test.cc', 'restart_test.cc',
    'floods_test.cc', 'timing_wheel_test.cc', 'wakes_test.cc'),
  include_directories: root, dependencies: [broker_testing, boost_test]), timeout: 120)
test('matrix', executable('matrix_test',
  files('matrix_test.cc', 'matrix_world.cc', 'room_test.cc', 'turns_test.cc',
    'retained_first_test.cc'),
  include_directories: root, dependencies: [broker_testing, boost_test]), timeout: 120)
