test('stream', executable('stream_test', files('stream_test.cc'), include_directories: root,
  implicit_include_directories: false, dependencies: [stream, boost_test]), timeout: 120)
