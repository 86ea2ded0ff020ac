test('records', executable('records_test', files('records_test.cc', 'taking_away_test.cc'),
  include_directories: root,
  dependencies: [auth, broker_testing, boost_test]), timeout: 120)
