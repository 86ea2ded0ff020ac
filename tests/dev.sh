# shellcheck shell=bash
# Commands of ./dev: the tests in other builds, and all checks together.

#: ./dev check         tidy, clang, the tests under sanitizers, longer simulation and fuzzing; each
#:                     is a command too: ./dev clang, asan, tsan
cmd_check() {
  local step
  for step in tidy clang asan tsan sim chaos zones sabotage fuzz api_client deb_test \
    sinks pods upgrade; do
    say "check: $step"
    "cmd_$step"
  done
  say "check: chaos cluster"
  cmd_chaos cluster
  cmd_fmt --dry-run -Werror
}

cmd_asan() {
  need @check
  # The checks left out double the time of the build; AddressSanitizer sees most of what they see,
  # and ./dev fuzz has them all.
  setup build-asan -Db_sanitize=address,undefined -Db_lundef=false -Doptimization=1 \
    "-Dcpp_args=-g1 -fno-sanitize=null,alignment,vptr,object-size,return,unreachable"
  compile_in build-asan
  # Each test gets a whole core: on a third of one, five instrumented nodes cannot form a cluster.
  # A smaller quarantine than usual saves memory, because tests run several nodes.
  ASAN_OPTIONS=quarantine_size_mb=64 UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1 \
    TESTS_PER_CORE=1 only_tests build-asan --no-rebuild --timeout-multiplier 10 "$@"
}

# Runs the tests that start threads, except those with CAF. Debian's libcaf is not instrumented, so
# ThreadSanitizer takes its synchronisation for races.
cmd_tsan() {
  need @check
  setup build-tsan -Db_sanitize=thread -Db_lundef=false -Doptimization=1 -Dcpp_args=-g1
  TSAN_OPTIONS="halt_on_error=1:suppressions=$PWD/tests/tsan.supp" \
    only_tests build-tsan --suite threads --timeout-multiplier 10 "$@"
}

# Compiles each source by itself, which also finds includes that are missing.
cmd_clang() {
  need @check
  setup_clang build-clang -Dunity=off
  compile_in build-clang
}

# Nodes that tests kill record nothing.
#: ./dev coverage      the tests, and the share of lines that they run in each folder
cmd_coverage() {
  need @test
  setup build-coverage -Db_coverage=true -Doptimization=g -Dcpp_args=-fprofile-update=single
  find build-coverage -name '*.gcda' -delete
  local status=0
  only_tests build-coverage --timeout-multiplier 10 "$@" || status=$?
  python3 -m tools.coverage build-coverage
  return $status
}
