test('house', python, env: python_env, args: files('house_test.py'), timeout: 120)
