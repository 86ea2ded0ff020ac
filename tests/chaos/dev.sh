# shellcheck shell=bash
# Commands of ./dev: real nodes under faults.

#: ./dev chaos [ARG...]  kill -9 under load, 50 rounds, then the history checker (--seed N, --rounds
#:                     N)
#: tools/chaos --minutes 10  three nodes under all kinds of faults, and a report as a page
#: ./dev chaos cluster [WHAT COUNT]  three nodes, one of which is slow, stands still or is killed;
#:                     kills, standstills, partitions, restarts: how long clients of the others
#:                     wait; upgrade, debian: with nodes of an earlier commit, or of the other
#:                     Debian
cmd_chaos() {
  build_tools skald tests/chaos/checker
  if [ "${1:-}" = cluster ]; then
    chaos_cluster "${@:2}"
    return
  fi
  if [ "${1:-}" = bridge ]; then
    python3 -m tests.chaos.bridge_kills build/skald "${@:2}"
    return
  fi
  local rounds=(--rounds 50 --rate 12000 --round-seconds 3)
  [[ " $*" != *" --minutes"* ]] || rounds=()
  tools/chaos --checker build/tests/chaos/checker --skald build/skald "${rounds[@]}" "$@"
}

# chaos-build [fail-points]: what tools/chaos needs. The node with fail points is for tests only.
cmd_chaos_build() {
  build_tools tests/chaos/checker tests/wire/slow_disk.so skald
  [ "${1:-node}" = fail-points ] || return 0
  setup build-fail -Dtests=false -Dfail_points=true
  compile_in build-fail skald
}

# Three nodes: what they promise (tests/chaos/promises_test.py), then kill -9 of any one of them.
# The names of faults measure how long clients of the other nodes notice them.
chaos_cluster() {
  case "${1:-}" in
    kills) cmd_chaos --nodes 3 --workloads P --rounds "${2:-40}"; return ;;
    standstills | partitions)
      cmd_chaos --nodes 3 --workloads P --faults "$1" --max-silence 3 --rounds "${2:-40}"
      return ;;
    restarts)
      cmd_chaos --nodes 3 --workloads P,W1 --rate 2000 --faults restarts --rounds "${2:-30}"
      return ;;
    upgrade) chaos_upgrade "${2:-12}"; return ;;
    debian) chaos_debian "${2:-12}"; return ;;
    growth) cmd_chaos --growth --rate 1000 --workloads W1,W2,W4,W5; return ;;
  esac
  if [ $# -gt 0 ]; then
    python3 -m tests.chaos.promises_test build/skald "$@"
    return
  fi
  local what
  for what in subscribes=10000 retained=2000 takeovers=1000 resumptions=200 starts=50; do
    python3 -m tests.chaos.promises_test build/skald "${what%=*}" "${what#*=}"
  done
  cmd_chaos --nodes 3 --rounds 20 --rate 2000
  chaos_cluster kills 20
  chaos_cluster growth
  chaos_cluster upgrade
  chaos_cluster debian
}

# Nodes of the last release and of this commit in one cluster; each restart changes the program.
chaos_upgrade() {
  build_base
  chaos_releases "$1" build-base/build/skald
}

# The same with the other Debian's build of this commit, which has newer or older libraries.
chaos_debian() {
  need debootstrap
  python3 -m tests.upgrade.other_debian build-debian
  [ ! -x build-debian/skald ] || chaos_releases "$1" build-debian/skald
}

chaos_releases() {
  cmd_chaos --nodes 3 --workloads W1,W2,W5,P --rate 500 --faults restarts --rounds "$1" \
    --release "$2"
}
