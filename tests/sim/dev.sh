# shellcheck shell=bash
# Commands of ./dev: the proof of the simulator.

#: ./dev sabotage      switches off one check after the other, and proves that the simulator notices
cmd_sabotage() {
  [ $# -gt 0 ] || set -- --jobs 2
  simulate sabotage "$@"
}
