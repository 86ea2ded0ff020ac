test('base', executable('base_test', 'coding_test.cc', dependencies: [base, boost_test]))
