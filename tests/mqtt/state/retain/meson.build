retain_test = executable('retain_test',
  files('codec_test.cc', 'feed_test.cc', 'record_test.cc', 'state_machine_test.cc'),
  include_directories: root, dependencies: [retain, dispatch, boost_test])
test('retain', retain_test)
