#!/usr/bin/env bash
# thingsboard-gateway 3.8.5 (Python): a meter sends "Power" and "Power factor", and ThingsBoard
# stores 230 as the power factor. There is no error.
#
# The gateway takes values out of JSON messages by their key, here with the setting
# "${Power factor}". One expects the value of that key. The gateway first looks for a key that is
# the first word of the setting, and takes its value. The right one comes only while there is no
# such key, so a test with the one value alone never shows it. "${$.Power factor}" is always right.
#
# Seen with Python 3.11:
#
#   ${Power factor} of {"Power factor": 0.97} -> 0.97
#   ${Power factor} of {"Power": 230, "Power factor": 0.97} -> 230.0
#   ${$.Power factor} of {"Power": 230, "Power factor": 0.97} -> 0.97
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m venv venv
venv/bin/pip --quiet --disable-pip-version-check install thingsboard-gateway==3.8.5

cat >try.py <<'PYTHON'
import json
import logging

from thingsboard_gateway.connectors.mqtt.json_mqtt_uplink_converter import JsonMqttUplinkConverter


def convert(setting, message):
    mapping = {
        "converter": {
            "type": "json",
            "deviceInfo": {
                "deviceNameExpressionSource": "constant",
                "deviceNameExpression": "meter",
                "deviceProfileExpressionSource": "constant",
                "deviceProfileExpression": "default",
            },
            "timeseries": [{"type": "double", "key": "power_factor", "value": setting}],
        }
    }
    converter = JsonMqttUplinkConverter(mapping, logging.getLogger())
    (entry,) = converter.convert("meter", message).telemetry
    (value,) = entry.values.values()
    print(f"{setting} of {json.dumps(message)} -> {value}")


convert("${Power factor}", {"Power factor": 0.97})
convert("${Power factor}", {"Power": 230, "Power factor": 0.97})
convert("${$.Power factor}", {"Power": 230, "Power factor": 0.97})
PYTHON

seen=$(venv/bin/python try.py)
expected='${Power factor} of {"Power factor": 0.97} -> 0.97
${Power factor} of {"Power": 230, "Power factor": 0.97} -> 230.0
${$.Power factor} of {"Power": 230, "Power factor": 0.97} -> 0.97'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "thingsboard-gateway 3.8.5 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
