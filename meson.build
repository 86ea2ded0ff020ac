project('skald', 'cpp',
  version: '2.0.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.0',
  default_options: ['buildtype=plain', 'optimization=2', 'debug=false',
                    'warning_level=2', 'werror=true', 'b_ndebug=false', 'unity=on',
                    'unity_size=100', 'b_staticpic=false'])

cpp = meson.get_compiler('cpp')
# Not by cpp_std, because the Meson of Debian 12 does not know this standard.
standard = '--std=c++23'
add_project_arguments(standard, language: 'cpp')
advice = '. `./dev toolchain` installs GCC 16; then delete this build directory.'
oldest = {'gcc': '>=16', 'clang': '>=22'}
if cpp.get_id() not in oldest or not cpp.version().version_compare(oldest[cpp.get_id()])
  error('Skald needs GCC 16 or clang 22, and the compiler is @0@ @1@'.format(cpp.get_id(),
    cpp.version()) + advice)
endif
if not cpp.get_define('_GLIBCXX_RELEASE', prefix: '#include <version>').version_compare('>=16')
  error('Skald needs the C++ library of GCC 16, and the compiler finds another one' + advice)
endif
# Debian 12's Abseil includes <ciso646>, which has a #warning.
add_project_arguments('-Wno-cpp', language: 'cpp')
add_project_arguments('-Wconversion', '-Wno-sign-conversion', language: 'cpp')
# This and b_staticpic=false save CPU: with -fPIC, GCC would inline no public function.
add_project_arguments('-fno-plt', language: 'cpp')
# Replicas must come to the same state on every processor. So compute as on x86-64: with a signed
# char, and without fusing a multiplication and an addition.
if host_machine.cpu_family() != 'x86_64'
  add_project_arguments('-fsigned-char', '-ffp-contract=off', language: 'cpp')
endif
# SKALD_ASSERT stays on. The libraries' own assertions are left to builds with sanitizers: with
# them, Abseil's B-trees compare everything four times.
is_sanitized = get_option('b_sanitize') != 'none' or get_option('fuzz')
if not is_sanitized
  add_project_arguments('-DNDEBUG', language: 'cpp')
endif
if get_option('fail_points')
  add_project_arguments('-DSKALD_FAIL_POINTS', language: 'cpp')
endif
# Everything is instrumented, so that the fuzzer sees the way through the code under test.
if get_option('fuzz')
  fuzz_args = ['-fsanitize=fuzzer-no-link,address,undefined', '-fno-sanitize-recover=all', '-g1']
  add_project_arguments(fuzz_args, language: 'cpp')
  add_project_link_arguments('-fsanitize=address,undefined', language: 'cpp')
endif
# Each target is compiled as one unit, because headers and templates cost more than our own code
# (docs/internals/development.md). In such a unit, GCC treats sources as headers.
if get_option('unity') == 'on' and cpp.get_id() == 'gcc'
  add_project_arguments('-Wno-subobject-linkage', language: 'cpp')
  # GCC collects its garbage from 900 MB on, and then whenever its heap has grown by 25 %. So small
  # units save that time, and large ones need less memory.
  add_project_arguments('--param=ggc-min-heapsize=900000', '--param=ggc-min-expand=25',
    language: 'cpp')
  # In large units, GCC wrongly reports moved variants as uninitialised.
  add_project_arguments('-Wno-maybe-uninitialized', language: 'cpp')
endif
root = include_directories('.')
subdir('tools/toolchain')

threads = dependency('threads')
# A C++ library that was built for an old glibc, such as conda-forge's, times the waits of condition
# variables by the wall clock. A step of that clock would then stop the disk thread.
monotonic_waits = '_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT'
if cpp.get_define(monotonic_waits, prefix: '#include <version>') == ''
  add_project_arguments('-D' + monotonic_waits + '=1', language: 'cpp')
endif
absl_map = dependency('absl_flat_hash_map')
absl_btree = dependency('absl_btree')
fmt = dependency('fmt')
spdlog = dependency('spdlog')
capnp_dep = dependency('capnp')
capnp_rpc = dependency('capnp-rpc')
kj_equality = []
if not cpp.compiles('#include <capnp/blob.h>', args: standard, dependencies: capnp_dep)
  kj_equality = ['-include', meson.project_source_root() / 'kv/wire/kj_equality.h']
endif
# capnp_compile: the command of a custom_target that makes NAME.capnp.h and NAME.capnp.c++.
capnp_compile = [find_program('capnp'), 'compile', '-oc++:@OUTDIR@',
  '--src-prefix=@CURRENT_SOURCE_DIR@', '@INPUT@']

subdir('tools/precompiled')
subdir('config')
subdir('kv')
subdir('gossip')
subdir('balancers')
subdir('mqtt')
subdir('tools')  # Ninja keeps this order; as the last unit, this one would leave a core idle
subdir('actors')
# The generated headers, which clang-tidy needs.
alias_target('schemas', admin_schema, cluster_schema, loop_schema, node_schema, store_schema)

# See actors/process/allocator.h. Sanitizers bring their own allocator.
allocator = []
if not is_sanitized
  allocator = dependency('libtcmalloc_minimal')
endif
# Of all copies of an inline function or template, the linker keeps the first. So the optimised
# units on the path of messages go before the cold ones.
hot_units = [codec_lib, session_lib, dispatch_lib, broker_lib, inbox_lib, queue_lib, stream_lib,
  dist_lib, retain_lib, auth_lib, raft_lib, range_lib, host_lib, store_lib, services_lib,
  balancers_lib, gossip_lib, net_lib, rpc_lib, sinks_lib, bridge_lib, shell_libs]
# Declared here so that it lands at build/skald.
skald_program = executable('skald', 'tools/skald/main.cc', link_whole: hot_units,
  include_directories: root, dependencies: [allocator, commands, actors], install: true,
  install_dir: 'bin', build_rpath: cxx_library, install_rpath: '$ORIGIN/../lib/skald')
subdir('tools/install')

if get_option('tests')
  add_languages('c', native: false)  # the example of a balancer
  subdir('tests')
endif
