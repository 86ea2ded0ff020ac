trace_tests = files('tracer_test.cc')  # a part of the test 'dispatch'
