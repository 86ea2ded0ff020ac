# Scripts for simulated nodes (README.md). A new file in one of these folders needs no line here.
script_runner = executable('script',
  files('runner/case.cc', 'runner/client.cc', 'runner/filters.cc', 'runner/main.cc',
    'runner/nodes.cc', 'runner/operators.cc', 'runner/packet_text.cc', 'runner/script_file.cc',
    'runner/plan_check.cc', 'runner/words.cc'),
  include_directories: root, implicit_include_directories: false,
  link_whole: hot_units, link_with: sim_lib,
  dependencies: [cold_unit, allocator, commands, actors, sim_dependencies, dependency('sqlite3')])
foreach folder : ['access', 'api', 'cluster', 'devices', 'kept', 'operators', 'problems',
                  'protocol', 'queues', 'retained', 'sessions', 'setup', 'streams', 'tenants']
  place = meson.current_source_dir() / folder
  test('scripts-' + folder, script_runner, args: [place], suite: 'scripts', timeout: 120)
  test('more scripts-' + folder, script_runner, args: [place, '--seed', '2', '--seeds', '2'],
    suite: ['scripts', 'slow'], timeout: 240)
endforeach
test('mistakes in scripts', python, env: python_env, suite: 'scripts',
  args: [files('runner/mistakes_test.py'), script_runner])
test('a year at home', python, env: python_env, suite: 'scripts', timeout: 120,
  args: [files('kept/year_test.py'), script_runner])
edits = files('setup/edits_test.py')
test('random edits', python, env: python_env, suite: 'scripts',
  args: [edits, script_runner, '1', '3'], timeout: 120)
test('more random edits', python, env: python_env, suite: ['scripts', 'slow'],
  args: [edits, script_runner, '4', '40'], timeout: 600)
owners = files('access/owners_test.py')
test('random owners', python, env: python_env, suite: 'scripts',
  args: [owners, script_runner, '1', '5'], timeout: 120)
test('more random owners', python, env: python_env, suite: ['scripts', 'slow'],
  args: [owners, script_runner, '6', '60'], timeout: 600)
