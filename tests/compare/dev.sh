# shellcheck shell=bash
# Commands of ./dev: Skald beside Mosquitto (README.md).

#: ./dev compare [PROGRAM]  random scripts of MQTT against Mosquitto and Skald: clients must get the
#:                     same (--minutes N, --seeds N, --replay FILE, --mount-point TEXT, --help)
cmd_compare() {
  need mosquitto
  if [[ " $* " == *" --mount-point"* ]]; then  # 2.0.11 leaves it in the delivered topics
    local newer=$PWD/build-release/mosquitto-2.0.20
    [ -x "$newer/sbin/mosquitto" ] || need_conda "${newer##*/}" mosquitto=2.0.20
    PATH=$newer/sbin:$PATH
  fi
  if [ ! -f "${1:-}" ]; then
    [[ " $* " =~ \ --(help|print)\  ]] || build_node >&2
    set -- build/skald "$@"
  fi
  python3 -m tests.compare "$@"
}
