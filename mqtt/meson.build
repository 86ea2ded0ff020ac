absl_map = dependency('absl_flat_hash_map')
absl_btree = dependency('absl_btree')

subdir('codec')
subdir('topic')
subdir('tenant')

publication_lib = static_library('skald_publication',
  files('publication.cc', 'publication_codec.cc', 'tombstones.cc'),
  include_directories: root, dependencies: [codec])
publication = declare_dependency(link_with: publication_lib, dependencies: [codec, budget])

subdir('queue')
subdir('dist')
subdir('inbox')
subdir('retain')
subdir('records')
subdir('auth')
subdir('client')
subdir('bridge')
subdir('sink')
subdir('trace')
subdir('session')
subdir('mosquitto')
subdir('wire')
subdir('dispatch')
subdir('broker')
subdir('stores')
subdir('node')
