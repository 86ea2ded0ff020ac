auth_test = executable('auth_test',
  files('directory_test.cc', 'lookup_test.cc', 'login_scheduler_test.cc', 'limiter_test.cc',
        'password_test.cc', 'rights_test.cc', 'rule_list_test.cc',
        'scram_test.cc', 'service_rights_test.cc',
        'service_test.cc', 'stored_hash_test.cc', 'token_test.cc'), mosquitto_tests,
  include_directories: root, implicit_include_directories: false,
  dependencies: [auth, mosquitto, boost_test, gsasl, jansson, rhonabwy])
test('auth', auth_test)
