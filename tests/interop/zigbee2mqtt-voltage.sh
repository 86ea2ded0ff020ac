#!/usr/bin/env bash
# Zigbee2MQTT (zigbee-herdsman-converters 26.139.0, npm): `voltage` is in volts for one half of the
# devices, and in millivolts for the other. `pressure` is in hPa or in kPa.
#
# All devices publish JSON with the same names, without units. One expects a name to have one unit,
# as `temperature` does. Here it depends on the model: nearly all devices with a battery use
# millivolts, and nearly all others volts. The retained topic zigbee2mqtt/bridge/devices names the
# unit of each value.
#
# Seen with Node.js 20, as the number of models with each unit:
#
#   temperature: 461 °C
#   voltage: 316 V, 323 mV
#   pressure: 22 hPa, 17 kPa
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --prefix "$folder" zigbee-herdsman-converters@26.139.0

cat >try.js <<'JS'
const { prepareDefinition } = require("zigbee-herdsman-converters");
const { default: models } = require("zigbee-herdsman-converters/devices/index");

// The values that a model publishes, also those within groups
function flatten(values) {
  return values.flatMap((value) => (value.features ? flatten(value.features) : [value]));
}

const published = models.map((model) => {
  const { exposes } = prepareDefinition(model);
  return flatten(typeof exposes === "function" ? exposes({ isDummyDevice: true }, {}) : exposes);
});
for (const name of ["temperature", "voltage", "pressure"]) {
  const counts = {};
  for (const values of published) {
    const value = values.find(({ property, type }) => property === name && type === "numeric");
    if (value) {
      counts[value.unit] = (counts[value.unit] ?? 0) + 1;
    }
  }
  const list = Object.entries(counts).map(([unit, count]) => `${count} ${unit}`);
  console.log(`${name}: ${list.join(", ")}`);
}
JS

seen=$(node try.js)
expected='temperature: 461 °C
voltage: 316 V, 323 mV
pressure: 22 hPa, 17 kPa'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "zigbee-herdsman-converters 26.139.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
