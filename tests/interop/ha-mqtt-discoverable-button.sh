#!/usr/bin/env bash
# ha-mqtt-discoverable 0.26.0 (Python, Home Assistant discovery): of several presses of a button
# only the first is sent. If the press has no payload of its own, none is.
#
# The library skips a state that has not changed, which is documented, and right for a switch. A
# device trigger is an event: one expects a message for each. But trigger() goes the same way. It
# compares the payload with the last one, which is None at the start, and so is the default payload.
# Sensors have `force_update` against this, trigger() has nothing. A payload that differs each time
# helps, such as one with a counter.
#
# Seen with Python 3.11, for three calls each:
#
#   trigger(): 0 messages
#   trigger("press"): 1 message
#   trigger("press 1"), trigger("press 2"), ...: 3 messages
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
python3 -m venv "$folder/venv"
"$folder/venv/bin/pip" --quiet --disable-pip-version-check install ha-mqtt-discoverable==0.26.0

cat >"$folder/try.py" <<'PYTHON'
from ha_mqtt_discoverable import DeviceInfo, Settings
from ha_mqtt_discoverable.sensors import DeviceTrigger, DeviceTriggerInfo
from paho.mqtt.client import CallbackAPIVersion, Client


class Recorder(Client):
    """Keeps the topics of all messages instead of sending them."""

    def __init__(self):
        super().__init__(CallbackAPIVersion.VERSION2)
        self.topics = []

    def publish(self, topic, *_args, **_kwargs):
        self.topics.append(topic)


def count(payloads):
    client = Recorder()
    info = DeviceTriggerInfo(
        name="button",
        type="button_short_press",
        subtype="button_1",
        unique_id="button",
        device=DeviceInfo(name="remote", identifiers="remote"),
    )
    button = DeviceTrigger(Settings(mqtt=Settings.MQTT(client=client), entity=info))
    for payload in payloads:
        button.trigger(*payload)
    return client.topics.count(button.state_topic)


print("trigger():", count([()] * 3), "messages")
print('trigger("press"):', count([("press",)] * 3), "message")
different = count([(f"press {i}",) for i in range(1, 4)])
print('trigger("press 1"), trigger("press 2"), ...:', different, "messages")
PYTHON

seen=$("$folder/venv/bin/python" "$folder/try.py")
expected='trigger(): 0 messages
trigger("press"): 1 message
trigger("press 1"), trigger("press 2"), ...: 3 messages'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "ha-mqtt-discoverable 0.26.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
