# All users of CLI11 are in this unit, so that it is compiled once.
commands_sources = bench_cli + files(
  'authority_folder.cc', 'backup.cc', 'cert.cc', 'certificate_chain.cc', 'certificates.cc',
  'console.cc', 'ctl.cc', 'import.cc', 'import_state.cc', 'line_reader.cc',
  'local_client.cc', 'operator.cc', 'passwd.cc', 'password_file.cc', 'program.cc',
  'init.cc', 'node_file.cc',
  'remote_node.cc', 'set_up.cc', 'erase.cc', 'send_many.cc', 'recover.cc', 'files.cc',
  'private_node.cc', 'service_user.cc', 'sqlite_file.cc', 'token.cc', 'trace.cc',
  'import_users.cc', 'rebalance.cc', 'remove.cc', 'salvage.cc', 'scrub.cc', 'backfill.cc',
  'printed_names.cc', 'restart.cc')
commands_dependencies = [spdlog, auth, mosquitto, sink, restore, salvage, config, bench,
  dependency('CLI11'), dependency('absl_strings'),
  dependency('libedit'), dependency('sqlite3'), dependency('libcurl'), jansson, crypto]
commands = declare_dependency(dependencies: commands_dependencies,
  link_whole: static_library('skald_commands', commands_sources, include_directories: root,
    implicit_include_directories: false, dependencies: [cold_unit, commands_dependencies]))
