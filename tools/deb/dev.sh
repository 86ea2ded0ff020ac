# shellcheck shell=bash
# Commands of ./dev: the Debian package.

#: ./dev deb           a Debian package of the binary, in build/
cmd_deb() {
  build_node
  need @deb
  tools/deb/build build/skald build
}

#: ./dev deb-test [SUITE...]  installs, runs, upgrades and removes it in a fresh Debian
#:                     (debootstrap)
cmd_deb_test() {
  python3 -m tests.tools.deb.trials "$@"
}
