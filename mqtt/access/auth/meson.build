# libargon2 has a .pc file from Debian 12 on; OpenSSL is there for PBKDF2 and plain SHA-512.
argon2 = dependency('libargon2')
crypto = dependency('libcrypto')
rhonabwy = dependency('librhonabwy')
jansson = dependency('jansson')
xcrypt = dependency('libxcrypt')  # for bcrypt and crypt(3)
gsasl = dependency('libgsasl')
auth_lib = static_library('skald_auth',
  files('login_dialect.cc', 'operator_logins.cc',
    'absence.cc', 'owner_listing.cc', 'owners.cc',
    'explain.cc', 'emqx_users.cc', 'listed_names.cc', 'creations.cc',
        'admission.cc', 'answer_memory.cc', 'base64.cc', 'directory.cc', 'failure_limiter.cc',
        'filters.cc', 'rule_list.cc', 'concerned.cc',
        'login_scheduler.cc', 'given_rules.cc', 'identity.cc', 'authorizer.cc',
        'jwks_cache.cc', 'key_set.cc', 'load_directory.cc', 'login_answer.cc', 'login_memory.cc',
        'login_queue.cc', 'mosquitto_files.cc', 'password.cc', 'rights.cc', 'scram.cc',
        'scram_keyring.cc', 'service.cc', 'service_rights.cc', 'token.cc', 'bans.cc', 'role.cc',
        'stored_user.cc', 'account_editor.cc',
        'foreign_hash.cc', 'password_functions.cc', 'stored_hash.cc',
        'database_watch.cc', 'lookup.cc', 'lookup_verdict.cc', 'query_edits.cc', 'row_rules.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [hot_unit, config, codec, topic, absl_map, argon2, crypto, gsasl, jansson,
    rhonabwy, records, xcrypt, budget])
auth = declare_dependency(link_with: auth_lib, 
  dependencies: [config, codec, topic, absl_map, records, budget])
