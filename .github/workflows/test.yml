# Each change passes the three parts of .ci/run, side by side. The long checks run each night.
name: test
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
  schedule:
    - cron: "17 2 * * *"
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        command: >-
          ${{ fromJSON(github.event_name == 'schedule'
          && '["./dev asan", "./dev tsan", "./dev sabotage", "./dev upgrade",
          "./dev bench bounds"]'
          || '[".ci/run static", ".ci/run program", ".ci/run cores"]') }}
    name: ${{ matrix.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 300 || 90 }}
    container:
      image: buildpack-deps:bookworm-scm  # Debian 12 with git
      options: --privileged --init  # tests mount small disks, and make namespaces
    env:
      # The checkout belongs to another user than the container's.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
      CCACHE_DIR: /var/cache/ccache
      CCACHE_MAXSIZE: 1G
      # By default, ccache tells compilers apart by the time of their file, which is new in each run.
      CCACHE_COMPILERCHECK: "%compiler% --version"
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # the linter and the upgrade need the last release
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - uses: actions/cache@v6
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache ${{ matrix.command }} ${{ github.sha }}
          restore-keys: ccache ${{ matrix.command }}
      - run: ${{ matrix.command }}
