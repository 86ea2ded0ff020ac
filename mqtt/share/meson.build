share_lib = static_library('skald_share', files('chooser.cc'), include_directories: root,
  dependencies: [publication])
share = declare_dependency(link_with: share_lib, dependencies: [publication])
