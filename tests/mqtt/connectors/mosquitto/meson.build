mosquitto_tests = files('db_file_test.cc')  # a part of the test 'auth'
