# shellcheck shell=bash
# Commands of ./dev: Skald in a virtual machine (README.md).

#: ./dev vm [PROGRAM [OLD_PROGRAM]] [STEP...]  Debian under qemu: the package under systemd, the
#:                     image under Podman, and 30 power cuts under load (--help)
cmd_vm() {
  local program=build/skald old=build-base/build/skald steps=" $* "
  [[ $steps != *" --help "* ]] || exec python3 -B -m tests.vm --help
  [[ $steps =~ \ (package|image|control|power)\  ]] || steps=" package image "
  need @vm
  if [ -f "${1:-}" ]; then program=$1 && shift; else build_node; fi
  if [ -f "${1:-}" ]; then
    old=$1 && shift
  elif [[ $steps == *" package "* ]]; then
    build_base
  fi
  [[ $steps != *" image "* ]] || need_conda docker-compose docker-compose
  python_as_root tests.vm "$program" "$old" "$@"
}
