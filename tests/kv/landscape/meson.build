landscape_tests = files('landscape_test.cc')  # a part of the test 'host'
