leveldb = cpp.find_library('leveldb')

store_lib = static_library('skald_store',
  files('blob_codec.cc', 'blob_ledger.cc', 'blobs.cc',
        'catalog.cc', 'compaction_backlog.cc', 'crc32c.cc', 'data_cursor.cc',
        'data_directory.cc', 'data_store.cc',
        'database.cc', 'disk_engine.cc', 'disk_env.cc', 'disk_log_store.cc', 'extents.cc',
        'file_system.cc', 'files.cc', 'last_synced.cc', 'log_codec.cc', 'log_commit.cc',
        'group_commit.cc', 'inventory.cc',
        'log_types.cc', 'manifest.cc', 'remains.cc', 'table_file.cc',
        'memory_engine.cc', 'memory_log_store.cc', 'overlay_file_system.cc', 'record_log.cc',
        'open_files.cc', 'replayable.cc', 'write_cache.cc', 'write_failure.cc'),
  include_directories: root,
  dependencies: [hot_unit, absl_map, base, leveldb, dependency('snappy'), threads])
store = declare_dependency(link_with: store_lib, dependencies: [base])
