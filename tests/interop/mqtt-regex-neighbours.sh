#!/usr/bin/env bash
# mqtt-regex 1.1.0 (npm): the pattern "sensor/1/#rest" also takes the messages of sensor 12, and
# reports the 2 as a level of its own.
#
# The library turns patterns with names into regular expressions, to find out which handler a
# message belongs to. One expects "/#" to begin at a slash, as it does in MQTT. Here the slash is
# optional. A test with the ids "a" and "b" never shows it.
#
# Seen with Node.js 20:
#
#   sensor/1/state -> {"rest":["state"]}
#   sensor/2/state -> no match
#   sensor/12/state -> {"rest":["2","state"]}
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --prefix "$folder" mqtt-regex@1.1.0

cat >try.js <<'JS'
const pattern = require("mqtt-regex")("sensor/1/#rest");

for (const topic of ["sensor/1/state", "sensor/2/state", "sensor/12/state"]) {
  const match = pattern.exec(topic);
  console.log(`${topic} -> ${match ? JSON.stringify(match) : "no match"}`);
}
JS

seen=$(node try.js)
expected='sensor/1/state -> {"rest":["state"]}
sensor/2/state -> no match
sensor/12/state -> {"rest":["2","state"]}'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "mqtt-regex 1.1.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
