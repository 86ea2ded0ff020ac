# Code that the unit tests and the fuzz targets share.
codec_testing_lib = static_library('codec_testing', files('golden.cc', 'oracle.cc', 'print.cc'),
  include_directories: root, implicit_include_directories: false, dependencies: [hot_unit, codec],
  cpp_args: '-DSKALD_SOURCE_ROOT="@0@"'.format(meson.project_source_root()))
codec_testing = declare_dependency(link_with: codec_testing_lib, dependencies: [codec])

test('codec', executable('codec_test',
  files('codec_test.cc', 'golden_test.cc', 'properties_test.cc', 'random_packets.cc',
    'utf8_test.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [codec_testing, boost_test]))

executable('codec_bench', files('bench.cc'), include_directories: root,
  implicit_include_directories: false, dependencies: [hot_unit, codec], build_by_default: false)
