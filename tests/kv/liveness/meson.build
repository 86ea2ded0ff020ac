# A part of the test 'host'.
liveness_tests = files('end_epoch_driver_test.cc', 'liveness_lease_test.cc')
