topic_lib = static_library('skald_topic', files('topic.cc'), include_directories: root,
  dependencies: [base])
topic = declare_dependency(link_with: topic_lib, dependencies: [base])
