# Tests in Python import the packages tests and tools, which are at the root of the tree.
# The bytecode is cached in the build directory. Otherwise each test compiles its imports again.
python_env = {'PYTHONPATH': meson.project_source_root(), 'PYTHONDONTWRITEBYTECODE': '',
              'PYTHONPYCACHEPREFIX': meson.project_build_root() / 'pycache'}

test_main = declare_dependency(dependencies: [allocator, boost],
  link_with: static_library('test_main', 'main.cc', dependencies: boost))
boost_test = declare_dependency(dependencies: [unit_of['cases'], test_main])
boost_test_optimised = declare_dependency(dependencies: [unit_of['models'], test_main])

# For tests that compute for long. They start first, so that they do not end last.
long = {'priority': 2}
# For tests that need the machine for themselves. They come last, because Meson lets all other tests
# end before each of them.
alone = {'is_parallel': false, 'priority': -1, 'suite': 'slow'}

# A folder comes after those whose test libraries it uses. The cases of a small folder join the
# program of another, because each program compiles Boost.Test's headers again.
subdir('tools/house')
subdir('tools/lint')
subdir('tools/dev')
subdir('tools/install')
subdir('tools/runner')
subdir('conformance')
subdir('config/base')
subdir('config')
subdir('kv/store')
subdir('kv/raft')
subdir('kv/range')
subdir('kv/route')
subdir('kv/landscape')
subdir('kv/liveness')
subdir('kv/host')
subdir('kv/wire')
subdir('gossip')
subdir('balancers/cluster')
subdir('balancers')
subdir('mqtt/protocol/codec')
subdir('mqtt/protocol/topic')
subdir('mqtt/state/dist')
subdir('mqtt/state/queue')
subdir('mqtt/state/stream')
subdir('mqtt/state/inbox')
subdir('mqtt/state/retain')
subdir('mqtt/connectors/mosquitto')
subdir('mqtt/access/auth')
subdir('mqtt/broker/trace')
subdir('mqtt/broker/session')
subdir('mqtt/access/tenant')
subdir('mqtt/broker/wire')
subdir('mqtt/broker/dispatch')
subdir('mqtt/node')
subdir('mqtt/state/journal')
subdir('mqtt/operations/problems')
subdir('mqtt/operations/restore')
subdir('mqtt/node/salvage')
subdir('mqtt/protocol/websocket')
subdir('mqtt/protocol/client')
subdir('mqtt/connectors/bridge')
subdir('mqtt/connectors/sink')
subdir('wire')
subdir('chaos/linearizable')
subdir('chaos')
subdir('sim')
subdir('mqtt/broker')
subdir('mqtt/access/records')
subdir('mqtt/node/stores')
subdir('mqtt/setup')
subdir('scripts')
subdir('bench')
subdir('compare')
subdir('upgrade')
subdir('docs')
subdir('fuzz')
subdir('actors')
subdir('actors/net')
subdir('actors/api')
subdir('mqtt/operations/api')
subdir('mqtt/operations/admin')
