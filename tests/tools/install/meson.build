# No package has the libraries of the compiler's sanitizers.
if not is_sanitized
  test('wire-install', python, env: python_env, args: [files('install_test.py'), skald_program],
    suite: ['wire', 'slow'], timeout: 600)
endif
