# The linker takes kRelease from this source, and so leaves the library's object file out.
skald_trial = executable('skald-trial', 'trial_release.cc', '../../tools/skald/main.cc',
  include_directories: root, dependencies: [commands, actors])
dump = executable('dump', 'dump.cc', include_directories: root, dependencies: [hot_unit, range])
test('wire-levels', python, env: python_env, args: [files('levels_test.py'), skald_program],
  depends: [skald_trial, dump, fork_server], suite: 'wire', timeout: 600)
foreach name : ['default_role', 'pinned', 'rolling']
  test('wire-' + name, python, env: python_env, args: [files(name + '_test.py'), skald_program],
    depends: [dump, fork_server], suite: 'wire', timeout: 600)
endforeach
test('wire-manual', python, env: python_env,
  args: [files('../tools/deb/manual_test.py'), skald_program],
  suite: 'wire', timeout: 600)
test('pinned-bytes', executable('pinned_bytes_test', 'pinned_bytes_test.cc', 'pins_of_level_3.cc',
    'pins_of_level_4.cc',
    dependencies: [services, balancers, bridge, crypto, gossip, problems, setup, sink, tenant,
      boost_test]),
  args: ['--', files('pinned_bytes.txt')])
