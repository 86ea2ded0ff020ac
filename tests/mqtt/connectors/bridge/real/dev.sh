# shellcheck shell=bash
# Commands of ./dev: bridges to real brokers.

#: ./dev bridges [PROGRAM]  bridges to real Mosquitto, RabbitMQ, nats-server and Artemis, which it
#:                     installs by micromamba, go and mvn; docs/guides/bridges.md sums up its table
cmd_bridges() {
  if [ ! -f "${1:-}" ]; then
    build_node >&2
    set -- build/skald "$@"
  fi
  python3 -m tests.mqtt.connectors.bridge.real.trials "$@"
}
