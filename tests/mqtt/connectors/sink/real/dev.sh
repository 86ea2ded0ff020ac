# shellcheck shell=bash
# Commands of ./dev: sinks to real servers.

#: ./dev sinks [kills|bad|hang|recipes|sparkplug|speed]  sinks to real PostgreSQL, Kafka, HTTP and
#:                     time-series databases, which it installs (--only, --help)
cmd_sinks() {
  need @sinks
  if [ ! -f "${1:-}" ]; then
    build_node >&2
    set -- build/skald "$@"
  fi
  # Debian's Python has the clients of the targets.
  /usr/bin/python3 -m tests.mqtt.connectors.sink.real.trials "$@"
}
