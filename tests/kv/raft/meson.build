raft_script_sources = files('script.cc', 'script_world.cc')
raft_golden_dir = meson.project_source_root() / 'tests/golden/raft'
raft_test = executable('raft_test',
  files('golden_test.cc', 'parts_test.cc'), raft_script_sources,
  include_directories: root, dependencies: [raft, boost_test],
  cpp_args: '-DSKALD_GOLDEN_DIR="' + raft_golden_dir + '"')
test('raft', raft_test)
