test('docs', python, env: python_env, args: [files('docs_test.py'), skald_program],
  depends: fork_server, suite: ['wire', 'slow'], timeout: 900, priority: 1)
