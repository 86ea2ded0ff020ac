test('comparison', python, env: python_env, args: files('comparison_test.py'), timeout: 60)
