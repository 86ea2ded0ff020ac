store_test = executable('store_test',
  files('blobs_test.cc',
        'cluster_directory_test.cc', 'data_store_test.cc', 'damaged_data_test.cc',
        'data_workload.cc', 'fault_file_system.cc', 'log_store_test.cc', 'log_workload.cc',
        'crash_recovery_test.cc', 'manifest_test.cc', 'write_cache_test.cc',
        'write_failure_test.cc'),
  include_directories: root, dependencies: [store, absl_map, boost_test_optimised, threads])
test('store', store_test, timeout: 600, kwargs: long, suite: 'threads')
executable('bench_store', files('bench_store.cc'), include_directories: root,
  dependencies: [hot_unit, store])
