jansson = dependency('jansson')
admin_schema = custom_target('admin_schema', input: 'admin.capnp',
  output: ['admin.capnp.h', 'admin.capnp.c++'], command: capnp_compile)
admin_schema_lib = static_library('skald_admin_schema', admin_schema, dependencies: capnp_dep,
  override_options: ['werror=false', 'warning_level=0'], cpp_args: ['-w', kj_equality])
operations_lib = static_library('skald_operations', admin_schema[0],
  files('admin_codec.cc', 'descriptor.cc',
        'gathering.cc', 'json.cc', 'message.cc', 'recovery.cc',
        'trace_marks.cc', 'trace_view.cc', 'traffic.cc', 'trial.cc', 'units.cc',
        'usage.cc', 'views.cc', 'journal.cc', 'problems.cc', 'set_up.cc', 'chart.cc',
        'account_edits.cc', 'account_lists.cc', 'audit.cc', 'streams.cc', 'receipts.cc',
        'account_plans.cc', 'plan.cc', 'backfill.cc'),
  include_directories: root, implicit_include_directories: false,
  dependencies: [cold_unit, config, auth, codec, problems, sink, stream, capnp_dep, jansson])
operations = declare_dependency(link_with: [operations_lib, admin_schema_lib],
  dependencies: [config, auth, codec, problems])
