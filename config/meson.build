# Includes go by full path from the root: without this, config/limits.h would hide <limits.h>.
base_lib = static_library('skald_base', 'base/assert.cc', 'base/release.cc', 'base/units.cc',
  include_directories: root, implicit_include_directories: false, override_options: ['unity=off'],
  cpp_args: '-DSKALD_VERSION="@0@"'.format(meson.project_version()))
base = declare_dependency(link_with: base_lib, include_directories: root)

# Header only and without exceptions: Debian's libtomlplusplus is built with them.
cpp.check_header('toml++/toml.h', required: true)
config_lib = static_library('skald_config',
  files('accounts.cc', 'api_token.cc', 'auth_check.cc', 'bifromq_names.cc', 'bridges.cc',
        'changes.cc', 'cluster_check.cc', 'endpoint.cc', 'file.cc', 'keys.cc', 'listeners.cc',
        'database.cc', 'definition.cc', 'listener_changes.cc',
        'listener_topics.cc', 'escape.cc', 'key_text.cc', 'log_value.cc',
        'problems/kinds.cc',
        'load.cc', 'named_keys.cc', 'nearest.cc', 'networks.cc', 'options.cc', 'own_settings.cc',
        'print.cc', 'secret.cc', 'shared_keys.cc', 'key_claim.cc', 'tenant_settings.cc',
        'queues.cc', 'streams.cc', 'toml_file.cc', 'toml_scan.cc', 'toml_syntax.cc', 'url.cc',
        'mosquitto/bridge.cc', 'mosquitto/broker.cc', 'mosquitto/go_auth.cc',
        'mosquitto/file.cc', 'mosquitto/listener.cc', 'mosquitto/logins.cc', 'mosquitto/options.cc',
        'mosquitto/plugin.cc', 'mosquitto/result.cc', 'mosquitto/translate.cc', 'sinks.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [cold_unit, base, dependency('libcurl'), dependency('libpq')])
# A loop may count a symptom for each message, so this is optimised for speed.
symptoms_lib = static_library('skald_symptoms', 'problems/symptoms.cc', link_with: config_lib,
  include_directories: root, implicit_include_directories: false, dependencies: hot_unit)
config = declare_dependency(link_with: [config_lib, symptoms_lib], dependencies: [base])
