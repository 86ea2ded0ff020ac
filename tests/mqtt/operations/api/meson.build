# A part of the test 'admin'.
api_tests = files('arguments_test.cc', 'api_handler_test.cc', 'turns_test.cc')
