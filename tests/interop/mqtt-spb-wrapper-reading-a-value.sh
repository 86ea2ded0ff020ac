#!/usr/bin/env bash
# mqtt-spb-wrapper 2.1.2 (Python, Sparkplug B): reading a value that you have set keeps it from
# being published. A line that logs the new temperature is enough to lose it.
#
# publish_data() sends the metrics that changed since the last message. One expects that only
# sending a metric makes it unchanged again. Here each read of the value does, too.
#
# Seen with Python 3.11. Both metrics get a new value, and the program reads one of them. The
# payload is the one that publish_data() hands to the MQTT client:
#
#   temperature: 21.5
#   in the payload: humidity
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
python3 -m venv "$folder/venv"
"$folder/venv/bin/pip" --quiet --disable-pip-version-check install mqtt-spb-wrapper==2.1.2

cat >"$folder/try.py" <<'PYTHON'
from mqtt_spb_wrapper import MqttSpbEntityDevice
from mqtt_spb_wrapper.spb_protobuf import Payload

device = MqttSpbEntityDevice("plant", "node", "device")
device.data.set_value("temperature", 20.0)
device.data.set_value("humidity", 40.0)
device.serialize_payload_birth()

device.data.set_value("temperature", 21.5)
device.data.set_value("humidity", 41.5)
print("temperature:", device.data.get_value("temperature"))

payload = Payload()
payload.ParseFromString(bytes(device.serialize_payload_data()))
print("in the payload:", *[metric.name for metric in payload.metrics])
PYTHON

seen=$("$folder/venv/bin/python" "$folder/try.py")
expected='temperature: 21.5
in the payload: humidity'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "mqtt-spb-wrapper 2.1.2 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
