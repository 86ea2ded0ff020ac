# shellcheck shell=bash
# Commands of ./dev: the long run (README.md).

#: ./dev soak [--minutes 60]  a thousand tenants use every feature of three small nodes, which are
#:                     upgraded, killed and damaged; the report has plots (--help)
cmd_soak() {
  if [ ! -f "${1:-}" ] && [ "${1:-}" != --help ]; then
    build_node
    build_base
    set -- build/skald build-base/build/skald "$@"
  fi
  need @soak
  python_as_root tests.soak "$@"
}
