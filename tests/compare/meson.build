test('comparison', python, env: python_env, args: files('comparison_test.py'), timeout: 60)

# With 1.2.0, these seeds show a late will, lost bursts, and overtaken retained messages.
test('compare', python, env: python_env, suite: ['wire', 'slow'], timeout: 600, priority: 1,
  args: ['-m', 'tests.compare', skald_program, '--seed', '10', '13', '108', '--retries', '2',
         '--shrink', '0', '--out', meson.current_build_dir()])
