test('docs', python, env: python_env, args: [files('docs_test.py'), skald_program],
  suite: ['wire', 'slow'], timeout: 900, priority: 1)
