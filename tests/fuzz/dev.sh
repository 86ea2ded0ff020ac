# shellcheck shell=bash
# Commands of ./dev: the fuzzers.

#: ./dev fuzz [SECONDS [TARGET...]]  fuzz targets, 60 seconds each; the corpus grows from run to run
cmd_fuzz() {
  local seconds=${1:-60} folder=build-fuzz/tests/fuzz target entropic
  [ $# = 0 ] || shift
  need @check libclang-rt-22-dev
  setup_clang build-fuzz -Dfuzz=true -Doptimization=1
  compile_in build-fuzz fuzz
  [ $# != 0 ] || set -- tests/fuzz/*_fuzz.cc
  for target; do
    target=$(basename "$target" _fuzz.cc)
    say "fuzz $target"
    mkdir -p "$folder/corpus/$target" "$folder/seeds/$target"
    # Each input of `session` runs a whole node, and so has tens of thousands of features.
    # libFuzzer's entropic schedule would spend two thirds of the time on counting them.
    entropic=1
    [ "$target" != session ] || entropic=0
    "$folder/fuzz_$target" -max_total_time="$seconds" -print_final_stats=1 -verbosity=0 \
      -print_funcs=0 -entropic="$entropic" -artifact_prefix="$folder/" \
      "$folder/corpus/$target" "$folder/seeds/$target"
  done
}
