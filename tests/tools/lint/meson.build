test('lint', python, env: python_env, args: [files('lint_test.py'), skald_program], suite: 'wire',
  timeout: 120)
