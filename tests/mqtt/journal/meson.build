journal_tests = files('buffer_test.cc')  # a part of the program of tests/mqtt/problems
