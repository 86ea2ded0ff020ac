delivery_channel_tests = files('delivery_channel_test.cc')  # a part of the test 'dispatch'
