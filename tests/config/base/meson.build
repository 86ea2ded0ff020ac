test('base', executable('base_test', 'coding_test.cc', 'fields_test.cc',
  dependencies: [base, boost_test]))
