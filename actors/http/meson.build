libevent_openssl = dependency('libevent_openssl')
# By itself, because of the headers of the parser.
http_server_lib = static_library('skald_http_server', files('server.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [warm_unit, net, auth, libevent, libevent_openssl, dependency('boost')])
http_server = declare_dependency(link_with: http_server_lib,
  dependencies: [net, libevent, libevent_openssl])
