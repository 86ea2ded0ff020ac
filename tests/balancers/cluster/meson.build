cluster_tests = files('cluster_test.cc')  # a part of the test 'balancers'
