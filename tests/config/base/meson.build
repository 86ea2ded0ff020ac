# A part of the test 'config'.
base_tests = files('coding_test.cc', 'fields_test.cc', 'reuse_test.cc', 'slots_test.cc')
