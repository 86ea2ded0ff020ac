# A part of the test 'problems'.
node_tests = files('lifecycle_test.cc', 'start_clock_test.cc', 'backup_schedule_test.cc')
