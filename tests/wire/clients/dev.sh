# shellcheck shell=bash
# Commands of ./dev: stock clients from the registries of their languages.

# The cases of a client whose toolchain is missing fail; the others still run.
#: ./dev clients [PROGRAM] [WORD]  builds stock clients for the tests, from their registries, and
#:                     runs them, Homie4, Moleculer, SDKs of clouds, and Node-RED, FastStream,
#:                     MQTT.js and Paho as workers of a queue, and five clients with pre-shared
#:                     keys; WORD selects cases by name, as in ./dev clients homie
cmd_clients() {
  local to=$PWD/build-clients files file failed=()
  need_node
  if [ ! -f "${1:-}" ]; then
    build_node
    set -- build/skald "$@"
  fi
  files=$(grep -l "^def test_\w*${2:-}" \
    tests/wire/clients/{applications_test,browser_test,clouds_test,guide_test}.py \
    tests/wire/clients/{psk_clients_test,stock_test,transports_test,workers_test}.py \
    tests/wire/streams/replay_clients_test.py) || fail "no case has $2 in its name"
  mkdir -p "$to"
  need @clients
  [[ $files != *stock_test* && $files != *transports_test* ]] || stock_clients
  if [[ $files == *browser_test* ]]; then
    need chromium
    npm_clients browser browser
    cp "$to/browser/node_modules/mqtt/dist/mqtt.min.js" "$to/mqtt.js"
  fi
  if [[ $files == *applications_test* ]]; then
    need mosquitto mosquitto-clients
    pip_clients applications homie
    npm_clients applications moleculer
  fi
  if [[ $files == *psk_clients_test* ]]; then
    need @psk-clients
    npm_clients browser browser
  fi
  [[ $files != *clouds_test* ]] || pip_clients clouds clouds
  if [[ $files == *guide_test* ]]; then
    need @guide-clients
    pip_clients guide guide
    npm_clients browser browser
    ! command -v go >/dev/null || (cd tests/wire/clients/go && go build -o "$to/go" .)
  fi
  if [[ $files == *workers_test* || $files == *replay_clients_test* ]]; then
    if command -v go >/dev/null; then
      (cd tests/wire/clients/go && go build -o "$to/go-worker" ./worker)
    fi
    pip_clients workers python
    npm_clients workers workers
  fi
  ls "$to"
  for file in ${files//.py/}; do
    SKALD_ALL_CLIENTS=1 python3 -m "${file//\//.}" "$@" || failed+=("$file")
  done
  [ ${#failed[@]} = 0 ] || fail "cases have failed in ${failed[*]}"
}

#: ./dev api-client    generated clients and schemathesis try every operation of the HTTP API
cmd_api_client() {
  need_node
  build_node
  pip_clients openapi openapi
  npm_clients openapi openapi-ts
  SKALD_ALL_CLIENTS=1 python3 -m tests.wire.admin.openapi_test build/skald "$@"
}

# npm_clients FOLDER NAME: the packages of tests/wire/clients/FOLDER, in build-clients/NAME.
npm_clients() {
  mkdir -p "build-clients/$2"
  cp "tests/wire/clients/$1"/package*.json "build-clients/$2"
  (cd "build-clients/$2" && npm ci --ignore-scripts --no-audit --no-fund)
}

# pip_clients FOLDER NAME: the same for Python.
pip_clients() {
  [ -d "build-clients/$2" ] || python3 -m venv "build-clients/$2"
  "build-clients/$2/bin/pip" install -q -r "tests/wire/clients/$1/requirements.txt"
}

# The clients of stock_test.py and transports_test.py.
stock_clients() {
  local from=$PWD/tests/wire/clients to=$PWD/build-clients
  if command -v go >/dev/null; then (cd "$from/go" && go build -o "$to/go" .); fi
  if command -v cargo >/dev/null; then
    (cd "$from/rust" && cargo build --release --locked --target-dir "$to/rust-target")
    cp "$to/rust-target/release/client" "$to/rust"
  fi
  if command -v mvn >/dev/null; then
    rm -rf "$to/java"  # else packages of older versions stay in the class path
    (cd "$from/java" && mvn -q -B dependency:copy-dependencies -DoutputDirectory="$to/java" &&
      javac --release 25 -cp "$to/java/*" -d "$to/java" ./*.java)
  fi
}
