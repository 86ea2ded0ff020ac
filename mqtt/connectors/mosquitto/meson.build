mosquitto_lib = static_library('skald_mosquitto', files('db_file.cc', 'dynamic_security.cc'),
  include_directories: root,
  implicit_include_directories: false, dependencies: [cold_unit, codec, topic, auth, jansson])
mosquitto = declare_dependency(link_with: mosquitto_lib,
  dependencies: [codec, topic, auth, jansson])
