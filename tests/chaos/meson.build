history_checker_lib = static_library('history_checker',
  files('checker/check.cc', 'checker/deliveries.cc', 'checker/history.cc', 'checker/model.cc',
        'checker/obligations.cc', 'checker/order.cc', 'checker/receivers.cc',
        'checker/registers.cc', 'checker/report.cc', 'checker/retained.cc',
        'checker/sessions.cc', 'checker/shared.cc', 'checker/wills.cc', 'checker/presence.cc',
        'checker/room.cc', 'checker/retained_first.cc', 'checker/last_values.cc'),
  include_directories: root, dependencies: [warm_unit, base, linearizable])
history_checker = declare_dependency(link_with: history_checker_lib, dependencies: [base])

# The program that all fault tests end with: tests/chaos/checker <history>...
checker_exe = executable('checker', 'checker/main.cc', dependencies: [hot_unit, history_checker])

test('chaos', executable('chaos_test',
  'checker_bad_cases.cc', 'checker_good_cases.cc', 'checker_session_cases.cc',
  'checker_group_cases.cc', 'checker_silence_cases.cc', 'checker_test.cc',
  dependencies: [history_checker, boost_test]))

test('chaos_driver', python, env: python_env, args: files('driver_test.py'))
test('chaos_report', python, env: python_env, args: files('report_test.py'))
test('soak_checker', python, env: python_env,
  args: [files('../soak/checker_test.py'), skald_program])
test('chaos_ports', python, env: python_env, args: files('ports_test.py'))
test('chaos_relay', python, env: python_env, args: files('relay_test.py'))

# What three nodes promise their clients: a few times here, thousands by ./dev chaos cluster.
test('chaos_cluster', python, env: python_env, timeout: 300, kwargs: alone,
  args: [files('promises_test.py'), skald_program], depends: fork_server)

# The short form of ./dev chaos bridge.
test('chaos_bridge', python, env: python_env, timeout: 120, kwargs: alone,
  args: [files('bridge_kills.py'), skald_program, '--other', 'skald', '--messages', '3000',
         '--every', '0.5'])

test('chaos_presence_and_streams', find_program('../../tools/chaos'), timeout: 180, kwargs: alone,
  args: ['--checker', checker_exe, '--skald', skald_program, '--rounds', '2', '--nodes', '3',
         '--workloads', 'W9,W10', '--seed', '3'])

# The short form of ./dev chaos: kill -9 under load, end to end.
test('chaos_kills', find_program('../../tools/chaos'), timeout: 120, kwargs: alone,
  args: ['--checker', checker_exe, '--skald', skald_program, '--rounds', '2',
         '--round-seconds', '1', '--rate', '2000', '--kill-grace', '3', '--settle-every', '0',
         '--seed', '3'])
