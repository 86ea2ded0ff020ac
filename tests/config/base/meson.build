base_tests = files('coding_test.cc', 'fields_test.cc')  # a part of the test 'config'
