# A part of the test 'admin'.
page_tests = files('page_test.cc')
