# shellcheck shell=bash
# Commands of ./dev: the container image, Compose and Helm.

#: ./dev image [PROGRAM]  the container image, as build/skald-image.tar; needs no container engine
cmd_image() {
  [ $# -gt 0 ] || build_node
  need @image
  mkdir -p build
  python3 -m tools.deploy.image.archive "${1:-build/skald}" build/skald-image.tar
}

#: ./dev pods [PROGRAM]  runs image, Compose files and Helm chart in namespaces, under load;
#:                     installs Helm and Kubernetes by micromamba, and unpacks containerd
cmd_pods() {
  if [ ! -f "${1:-}" ]; then
    build_node
    set -- build/skald "$@"
  fi
  need @pods
  [ $# -gt 1 ] || python_as_root tests.tools.deploy.image_test "$1"
  python_as_root tests.tools.deploy.pods_test "$@"
}
