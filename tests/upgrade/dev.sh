# shellcheck shell=bash
# Commands of ./dev: this build beside the last release.

#: ./dev upgrade [OLD_BINARY]  a cluster of the last release, which it builds, rolls to this build
#:                     and back under load; then the replicas of both must be equal
cmd_upgrade() {
  build_tools skald tests/upgrade/dump
  [ $# -gt 0 ] || build_base
  local old
  old=$(realpath -e "${1:-build-base/build/skald}")
  SKALD_BASE=$old python3 -m tests.upgrade.rolling_test build/skald
  SKALD_BASE=$old python3 -m tests.upgrade.default_role_test build/skald
}

# Builds the last release as build-base/build/skald, as it was shipped: by Debian's own compiler.
# Its scripts make a package of no other build.
build_base() {
  local base
  base=$(<tests/upgrade/BASE)
  need @run g++
  if [[ ! -f build-base/commit || $(<build-base/commit) != "$base" ]]; then
    rm -rf build-base
    mkdir build-base
    git archive "$base" | tar -x -C build-base
    (cd build-base && CXX=/usr/bin/c++ meson setup build -Dtests=false)
    echo "$base" >build-base/commit
  fi
  compile_in build-base/build skald
}
