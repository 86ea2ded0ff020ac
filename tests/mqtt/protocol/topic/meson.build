topic_test = executable('topic_test',
  files('topic_test.cc', 'filter_trie_test.cc'),
  include_directories: root, dependencies: [topic, boost_test])
test('topic', topic_test)

topic_threads_test = executable('topic_threads_test', files('snapshot_threads_test.cc'),
  include_directories: root, dependencies: [hot_unit, topic, threads])
test('topic_threads', topic_threads_test, suite: 'threads')

trie_bench = executable('trie_bench', files('trie_bench.cc'), build_by_default: false,
  include_directories: root, dependencies: [hot_unit, topic, dist])
benchmark('trie', trie_bench)
