#!/usr/bin/env bash
# tb-mqtt-client 1.13.14 (ThingsBoard's device SDK for Python): a device sends three readings in
# one call. The broker gets one, which the device never made, and the call reports success.
#
# send_telemetry() takes a list of readings, and one expects that list on the wire. But the SDK
# merges all that have the same "ts", or none, and keeps the last value of each key. Here part 1
# has a crack, and parts 2 and 3 are good. The message says that part 3 has a crack.
#
# Seen with Python 3.11 and Mosquitto 2.0.11:
#
#   3 readings, result 0: [{"part": 3, "fault": "crack"}]
#   2 readings, result 0: [{"ts": 1700000000000, "values": {"part": 2}}]
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get --quiet=2 --option APT::Sandbox::User=root download 'mosquitto=2.0.11*' libdlt2 libwrap0
for package in *.deb; do
  dpkg-deb --extract "$package" root
done
python3 -m venv venv
venv/bin/pip --quiet --disable-pip-version-check install tb-mqtt-client==1.13.14 \
  tb-paho-mqtt-client==2.1.2 mmh3==5.3.2

cat >try.py <<'PYTHON'
import json
import queue
import socket
import subprocess
import sys

import paho.mqtt.client as mqtt
from tb_device_mqtt import TBDeviceMqttClient

with socket.socket() as probe:
    probe.bind(("127.0.0.1", 0))
    port = probe.getsockname()[1]
broker = subprocess.Popen([sys.argv[1], "-p", str(port)], stderr=subprocess.PIPE, text=True)
try:
    next(line for line in broker.stderr if "2.0.11 running" in line)
    arrived = queue.Queue()
    server = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2)
    server.on_subscribe = lambda *_: arrived.put(None)
    server.on_message = lambda _client, _data, one: arrived.put(json.loads(one.payload))
    server.connect("127.0.0.1", port)
    server.subscribe("v1/devices/me/telemetry", 1)
    server.loop_start()
    arrived.get(timeout=30)
    device = TBDeviceMqttClient("127.0.0.1", port, username="pump")
    device.connect()

    for readings in ([{"part": 1, "fault": "crack"}, {"part": 2}, {"part": 3}],
                     [{"ts": 1700000000000, "values": {"part": n}} for n in (1, 2)]):
        result = device.send_telemetry(readings).get()
        device.send_telemetry({"end": 1})
        messages = iter(lambda: arrived.get(timeout=30), [{"end": 1}])
        print(f"{len(readings)} readings, result {int(result)}:", *map(json.dumps, messages))
    device.stop()
finally:
    broker.terminate()
PYTHON

libraries=$(echo root/usr/lib/*-linux-*)
seen=$(LD_LIBRARY_PATH=$libraries venv/bin/python try.py root/usr/sbin/mosquitto)
expected='3 readings, result 0: [{"part": 3, "fault": "crack"}]
2 readings, result 0: [{"ts": 1700000000000, "values": {"part": 2}}]'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "tb-mqtt-client 1.13.14 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
