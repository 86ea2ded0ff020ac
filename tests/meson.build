# Tests in Python import the packages tests and tools, which are at the root of the tree.
# By its own name, not meson's idea of Python: they need nothing but the standard library.
python = find_program('python3')
python_env = {'PYTHONPATH': meson.project_source_root()}

boost = declare_dependency(dependencies: dependency('boost', modules: ['unit_test_framework']),
  compile_args: '-DBOOST_TEST_DYN_LINK')
test_main = declare_dependency(dependencies: boost,
  link_with: static_library('test_main', 'main.cc', dependencies: boost))
# Optimising test cases takes longer than running them, unless they run a model with many seeds.
boost_test = declare_dependency(dependencies: test_main, compile_args: '-O0')
boost_test_optimised = declare_dependency(dependencies: test_main, compile_args: '-O1')

# For tests that need the machine for themselves. They come last, because Meson lets all other tests
# end before each of them.
alone = {'is_parallel': false, 'priority': -1}

subdir('house')
subdir('conformance')
subdir('base')
subdir('config')
subdir('codec')
subdir('topic')
subdir('dist')
subdir('queue')
subdir('inbox')
subdir('retain')
subdir('auth')
subdir('mosquitto')
subdir('share')
subdir('trace')
subdir('session')
subdir('tenant')
subdir('dispatch')
subdir('store')
subdir('raft')
subdir('range')
subdir('route')
subdir('gossip')
subdir('landscape')
subdir('balancers')
subdir('cluster')
subdir('node')
subdir('liveness')
subdir('host')
subdir('checker')
subdir('chaos')
subdir('sim')
subdir('client')
subdir('bridge')
subdir('sink')
subdir('broker')
subdir('stores')
subdir('records')
subdir('bench')
subdir('wire')
subdir('upgrade')
subdir('docs')
subdir('fuzz')
subdir('actors')
subdir('net')
subdir('admin')
subdir('api')
subdir('golden')
