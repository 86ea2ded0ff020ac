test('wire-dev', python, env: python_env, args: [files('dev_test.py'), skald_program],
  suite: 'wire', timeout: 600)
