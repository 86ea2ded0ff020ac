# Code that the unit tests, the dispatch tests and the fuzz target share.
session_testing_lib = static_library('session_testing', files('peer.cc', 'stored_world.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [warm_unit, session, codec_testing])
session_testing = declare_dependency(link_with: session_testing_lib,
  dependencies: [session, codec_testing])

test('session', executable('session_test',
  files('claims_test.cc', 'delivery_test.cc', 'inbound_test.cc', 'output_test.cc',
    'parts_test.cc', 'session_test.cc', 'stored_out_test.cc', 'stored_test.cc',
    'stalled_client_test.cc', 'tracing_test.cc', 'window_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [session_testing, boost_test]))
