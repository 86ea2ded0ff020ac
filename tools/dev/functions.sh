# shellcheck shell=bash
# What the commands of ./dev share. They run at the root of the sources.
set -euo pipefail
shopt -s inherit_errexit

# JOBS=n sets how many compilers run at once. The default is one for each core, and for each 2 GB of
# memory: the largest units need that much.
room=$(awk '/^MemTotal/ { print ($2 < 19e5 ? 1 : int($2 / 19e5)) }' /proc/meminfo)
cores=$(nproc)
parallel=$((room < cores ? room : cores))
jobs=-j${JOBS:-$parallel}
# This way, ccache also serves a build directory that was configured before it was installed.
PATH=/usr/lib/ccache:$PWD/build-toolchain/bin:$PATH
# Without this, ccache keeps no unit that uses a precompiled header.
export CCACHE_SLOPPINESS=pch_defines,time_macros

say() { printf '== %s\n' "$*"; }

fail() {
  say "$@" >&2
  exit 1
}

# quietly COMMAND...: shows the command's standard error only if it fails.
quietly() {
  local said
  { said=$("$@" 2>&1 >&3); } 3>&1 || fail "$1 has failed: $said"
}

as_root() { if [ "$EUID" = 0 ]; then "$@"; else sudo "$@"; fi; }

python_as_root() {
  as_root env "PATH=$PATH:/usr/sbin" ${JOBS:+"JOBS=$JOBS"} ${DOCS_URL:+"DOCS_URL=$DOCS_URL"} \
    python3 -B -m "$@"
}

# too_old WANTED FOUND: ends with the advice on how to get the toolchain.
too_old() {
  fail "Skald needs $1, but $2.
   Put a newer one first on your path, or run ./dev toolchain. That installs GCC 16, Python 3.15
   and Node.js 26 in build-toolchain/, from conda-forge. It needs micromamba.${CXX:+
   The variable CXX chooses the compiler, so change or unset it, too.}"
}

# need_version NAME PROGRAM LEAST
need_version() {
  local said
  command -v "$2" >/dev/null || too_old "$1 $3" "there is no $2"
  said=$("$2" --version 2>&1) || too_old "$1 $3" "$2 fails: $said"
  printf '%s\n' "$3" "${said##*[ v]}" | sort --check=quiet --version-sort ||
    too_old "$1 $3" "$2 is $said"
}

need_python() { need_version Python python3 3.15; }

need_node() { need_version Node.js node 26; }

# Meson checks this, too, but only after apt has installed it.
need_compiler() {
  local compiler version wanted="GCC 16, or clang 22 with the C++ library of GCC 16"
  read -ra compiler <<<"${CXX:-c++}"
  command -v "${compiler[0]}" >/dev/null || too_old "$wanted" "there is no ${compiler[0]}"
  version=$("${compiler[@]}" -dumpversion) || too_old "$wanted" "${compiler[*]} fails"
  ((${version%%[!0-9]*} >= 16)) || too_old "$wanted" "${compiler[*]} has version $version"
}

# packages WORD...: prints the packages, one a line. @NAME is a list of tools/dev/packages.txt.
packages() {
  local word list members
  for word; do
    if [[ $word != @* ]]; then
      echo "$word"
      continue
    fi
    list=$(sed -n "s/^${word#@}  *//p" tools/dev/packages.txt)
    [ -n "$list" ] || fail "tools/dev/packages.txt has no list ${word#@}"
    read -ra members <<<"${list//$'\n'/ }"
    packages "${members[@]}"
  done
}

# need WORD...: installs those of these packages that are missing; asks nothing when none is.
need() {
  local wanted known package missing=()
  wanted=$(packages "$@")
  if ! command -v dpkg-query >/dev/null; then
    say "not a Debian: expecting these to be there: ${wanted//$'\n'/ }"
    return
  fi
  known=$(dpkg-query -W -f="<\${db:Status-Status} \${Package}:\${Architecture}>")
  for package in $wanted; do
    [[ $known == *"<installed $package"[:\>]* ]] || missing+=("$package")
  done
  [ ${#missing[@]} != 0 ] || return 0
  say "installing ${missing[*]}"
  as_root apt-get update -q
  as_root env DEBIAN_FRONTEND=noninteractive \
    apt-get install -y -q --no-install-recommends "${missing[@]}"
}

# need_conda PROGRAM PACKAGE: for a program that Debian does not have.
need_conda() {
  PATH=$PATH:$PWD/build-release/$1/bin
  command -v "$1" >/dev/null ||
    micromamba create -y -q -p "$PWD/build-release/$1" -c conda-forge "$2"
}

# setup DIR OPTION...: configures DIR, or brings an existing one to the same options.
setup() {
  local dir=$1
  shift
  if [ ! -f "$dir/build.ninja" ]; then
    meson setup "$dir" "$@"
  elif [[ ! -f $dir/dev-options || $(<"$dir/dev-options") != "$*" ]]; then
    meson configure "$dir" "$@"
  fi
  echo "$*" >"$dir/dev-options"
}

# The same for clang. It and clang-tidy would take Debian's C++ library, so name that of GCC 16.
setup_clang() {
  local libgcc
  libgcc=$(c++ -print-libgcc-file-name)
  CXX="clang++-22 '--gcc-install-dir=${libgcc%/*}'" setup "$@"
}

# Brings the description of the build in build/ up to date, so that its plans can be read.
reconfigure() {
  local said
  said=$(ninja -C build build.ninja 2>&1) || fail "$said"
}

# compile TARGET...: builds them in build/, and shows how long that takes.
compile() {
  reconfigure
  python3 -m tools.build build "$jobs" "$@"
}

# compile_in DIR [TARGET...]: for the other build folders.
compile_in() { ninja -C "$1" "$jobs" "${@:2}"; }

build_node() {
  [ -f build/build.ninja ] || need_compiler
  need @run
  [ -f build/build.ninja ] || setup build -Dtests=false
  compile skald
}

# build_tools TARGET...: programs of tests/.
build_tools() {
  [ -f build/build.ninja ] || need_compiler
  need @test
  setup build -Dtests=true
  [ $# = 0 ] || compile "$@"
}

# simulate NAME ARG...: builds one of the programs of tests/sim and runs it.
simulate() {
  build_tools "tests/sim/$1"
  "build/tests/sim/$1" "${@:2}"
}

# only_tests DIR MESON_TEST_OPTION...: builds what the tests need, and runs them. Prints progress;
# the last line is the count. With count_option=--all, a skip fails.
only_tests() {
  local dir=$1 status=0
  shift
  # A crash of the runner must not be counted from the log of an older run.
  rm -f "$dir/meson-logs/testlog-timed.json"
  # Most tests wait for real nodes, so three share a core. Timeouts allow for that.
  MESON_TESTTHREADS=${MESON_TESTTHREADS:-$((${TESTS_PER_CORE:-3} * parallel))} \
    BOOST_TEST_REPORT_LEVEL=short meson test -C "$dir" --print-errorlogs --timeout-multiplier 3 \
    --wrapper "'$PWD/tools/timed'" "$@" || status=$?
  python3 tools/count_tests.py "$dir/meson-logs/testlog-timed.json" \
    ${count_option:+"$count_option"} || status=1
  return $status
}
