linearizable_lib = static_library('linearizable', 'linearizable.cc',
  include_directories: root, dependencies: [hot_unit, base])
linearizable = declare_dependency(link_with: linearizable_lib, dependencies: [base])

test('checker', executable('checker_test', 'linearizable_test.cc',
  dependencies: [linearizable, boost_test]))
