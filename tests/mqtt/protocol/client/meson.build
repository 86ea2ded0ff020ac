client_tests = files('client_test.cc')  # a part of the test 'bridge'
