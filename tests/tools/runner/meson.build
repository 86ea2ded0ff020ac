test('skips', python, env: python_env, args: files('skips_test.py'), timeout: 120)
test('measured', python, env: python_env, args: files('measured_test.py'), timeout: 120)
