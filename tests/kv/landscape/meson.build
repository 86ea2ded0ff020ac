landscape_test = executable('landscape_test', files('landscape_test.cc'),
  include_directories: root, dependencies: [landscape, boost_test])
test('landscape', landscape_test)
