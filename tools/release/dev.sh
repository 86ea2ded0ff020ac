# shellcheck shell=bash
# Commands of ./dev: releases (docs/internals/releases.md).

#: ./dev release       archives, Debian packages, image and chart for amd64 and arm64, with
#:                     checksums, in build-release/files (--help)
cmd_release() {
  need @release
  need_conda helm kubernetes-helm
  python_as_root tools.release "$@"
}

# release-build ARCH [TARGET...]: runs in the Debian that `release` makes for ARCH, and only there:
# on another machine, packages for arm64 would displace its own.
cmd_release_build() {
  local arch=$1 listed package about wanted=(ca-certificates {busybox,curl,jq}:"$1") cross=()
  [ -f /etc/skald-release ] || fail "only ./dev release runs this"
  dpkg --add-architecture "$arch"
  # The release carries these libraries, so they must have Debian's latest fixes.
  awk '{ print $1, $2 "-security", $3 "-security", $4 }' /etc/apt/sources.list \
    >/etc/apt/sources.list.d/security.list
  apt-get update -q
  DEBIAN_FRONTEND=noninteractive apt-get upgrade -y -q
  listed=$(packages @run libboost-test-dev)
  for package in $listed; do
    about=$(apt-cache show "$package")
    [[ $package != *-dev || $about == *'Architecture: all'* ]] || package+=:$arch
    wanted+=("$package")
  done
  if [ "$arch" = arm64 ]; then
    wanted+=(@release-arm64)
    cross=(--cross-file tools/release/arm64.ini)
  fi
  need "${wanted[@]}"
  [ $# -gt 1 ] || return 0
  [ -f build/build.ninja ] || meson setup build "${cross[@]}"
  ninja -C build build.ninja  # a folder of an earlier run must learn of new options
  meson configure build "-Ddocs_url=${DOCS_URL:-http://127.0.0.1:8000/}"
  compile_in build "${@:2}"
}

#: ./dev release-test [PART...]  runs those files in bare systems, and the arm64 program under qemu
cmd_release_test() {
  need @release-test
  python_as_root tests.tools.release.release_test "$@"
}

#: ./dev publish TAG   attaches those files to a new release on GitHub. With IMAGE_REPOSITORY and
#:                     IMAGE_LOGIN (USER:PASSWORD), it first copies the image there
cmd_publish() {
  local version=${1#v} files=build-release/files
  [ -f "$files/skald-$version-image.tar" ] || fail "$files has no version $version"
  (cd "$files" && sha256sum --check --quiet SHA256SUMS)
  need gh skopeo
  [ -z "${IMAGE_REPOSITORY:-}" ] || skopeo copy --all --dest-creds "$IMAGE_LOGIN" \
    "oci-archive:$files/skald-$version-image.tar" "docker://$IMAGE_REPOSITORY:$version"
  gh release create "$1" --verify-tag --title "Skald $version" --notes "See CHANGELOG.md." \
    "$files"/*
}

#: ./dev workflows     checks the workflows for GitHub with actionlint
cmd_workflows() {
  need_conda actionlint actionlint
  actionlint -verbose
}
