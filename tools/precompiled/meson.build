# The kinds of units. A target lists one of them among its dependencies, and so gets its level of
# optimisation, and a precompiled header that all targets of that kind share.
kinds = {
  'hot': {},  # on the path of messages
  'warm': {'level': '-O1'},  # runs often, but not for each message; a quarter less to compile
  'cold': {'level': '-Og'},  # such as parsers of settings; half as much to compile
}
if get_option('tests')
  boost_args = ['-DBOOST_TEST_DYN_LINK']
  # With Boost 1.74, GCC 16 warns of a conversion inside each BOOST_TEST whose message has a <<.
  if not cpp.compiles('''#include <boost/test/unit_test.hpp>
                         void f() { BOOST_TEST(true, "a" << 1); }''',
      args: [standard, '-Werror=conversion', '-fsyntax-only'])
    boost_args += '-Wno-conversion'
  endif
  boost = declare_dependency(dependencies: dependency('boost', modules: ['unit_test_framework']),
    compile_args: boost_args)
  # Optimising test cases takes longer than running them, unless they run a model with many seeds.
  # But -O0 would also slow the code under test: of each template, the linker keeps the cases' copy.
  kinds += {'cases': {'level': '-Og', 'uses': boost}, 'models': {'level': '-O1', 'uses': boost}}
endif

# Builds by clang compile each source as it is, and so find the includes that it lacks.
precompiles = get_option('b_pch') and cpp.get_id() == 'gcc'
unit_of = {}
foreach name, kind : kinds
  # GCC rejects a precompiled header if a macro differs, so it has all that these libraries define.
  unit = declare_dependency(
    dependencies: [absl_btree, absl_map, fmt, threads, kind.get('uses', [])],
    compile_args: get_option('optimization') == '2' or 'uses' in kind ? kind.get('level', []) : [])
  if precompiles
    # Meson's precompiled headers are private to a target. But only Meson knows all the flags, so
    # an empty library makes the header, and the others look into that library's folder.
    maker = static_library(name, 'empty.cc', cpp_pch: 'headers/libraries.h', dependencies: unit,
      build_by_default: false)
    # Units include this empty file, so they are compiled after the header, and again when it
    # changes. -fpch-deps would do the latter, but keeps ccache from storing them.
    made = custom_target(name + '_made', input: maker, output: name + '_made.h',
      command: ['touch', '@OUTPUT@'])
    unit = declare_dependency(dependencies: unit, sources: made,
      include_directories: maker.private_dir_include(),
      compile_args: ['-fpch-preprocess', '-include', 'libraries.h', '-include', made.full_path(),
                     kj_equality])
  else
    unit = declare_dependency(dependencies: unit, compile_args: kj_equality)
  endif
  unit_of += {name: unit}
endforeach
hot_unit = unit_of['hot']
warm_unit = unit_of['warm']
cold_unit = unit_of['cold']
