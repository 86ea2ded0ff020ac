subdir('operations')
# A unit for each core that it reads, so that an edit of that core rebuilds only its queries.
admin_units = {
  'loop_queries': [warm_unit, files('loop/journal_queries.cc', 'loop/loop_queries.cc',
    'loop/publish_queries.cc',
    'loop/story_queries.cc', 'loop/traffic_queries.cc', 'loop/backfill_queries.cc',
    'loop/trial_queries.cc')],
  'store_queries': [warm_unit, files('store/queue_queries.cc', 'store/retained_lists.cc',
    'store/store_backup.cc', 'store/store_commands.cc', 'store/store_queries.cc',
    'store/stream_queries.cc')],
  'admin': [cold_unit, files('bridge_changes.cc',
    'audit_log.cc', 'calls.cc', 'context.cc',
    'declared_lists.cc', 'dispatcher.cc', 'known_tenants.cc',
    'login_trial.cc', 'node_readings.cc', 'own_operations.cc', 'own_parts.cc', 'room_answers.cc',
    'set_up_commands.cc', 'set_up_room.cc', 'statistics.cc', 'stats.cc', 'status_rounds.cc',
    'sys_topics.cc', 'tenant_limits.cc',
    'steps.cc', 'plans/client_plans.cc', 'plans/message_plans.cc', 'plans/node_plans.cc',
    'plans/plans.cc', 'plans/queue_plans.cc', 'plans/reload_plan.cc',
    'shared_users.cc', 'trial/rights_change.cc',
    'trial/trial_part.cc')],
}
admin_dependencies = [operations, client, setup, tenant, lifecycle, dispatch, session, trace,
  bridge, dependency('absl_strings')]
admin_libs = []
foreach name, unit : admin_units
  admin_libs += static_library('skald_' + name, unit[1],
    include_directories: root, implicit_include_directories: false,
    dependencies: [unit[0], admin_dependencies])
endforeach
# Whoever uses it also links `broker` and `services`, with or without guards.
admin = declare_dependency(link_with: admin_libs, dependencies: admin_dependencies)
