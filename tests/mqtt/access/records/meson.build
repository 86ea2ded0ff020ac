records_tests = files('records_test.cc', 'taking_away_test.cc')  # a part of the test 'stores'
