route_tests = files('route_table_test.cc', 'commit_interval_test.cc')  # a part of the test 'host'
