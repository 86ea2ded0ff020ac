journal_tests = files('buffer_test.cc')  # a part of the test 'problems'
