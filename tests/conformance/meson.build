# The tables of statements and the tests that show them, and whether they are true. conformance.py
# writes the pages.
test('conformance', python, env: python_env, args: files('conformance_test.py'), suite: 'house')
