bench_lib = static_library('skald_bench',
  files('connect.cc', 'control.cc', 'coordinator.cc', 'frames.cc', 'histogram.cc',
        'judge.cc', 'plan.cc', 'process_stats.cc', 'publisher.cc', 'report.cc', 'worker.cc'),
  include_directories: root, dependencies: [hot_unit, base, threads])
bench = declare_dependency(link_with: bench_lib, dependencies: [base, threads])
bench_cli = files('cli.cc')  # compiled with the other users of CLI11
