#!/usr/bin/env bash
# Homie4 0.4.0 (Python): a device never gets a broadcast, such as an alarm for all devices.
#
# The Homie convention 4.0 sends broadcasts to homie/$broadcast/LEVEL, and a device of this library
# has a method `broadcast_handler` for them. One expects it to be called. But the device subscribes
# to homie/DEVICE/$broadcast/# instead. A message there does not reach the method either: the
# library looks up handlers by the topic of a message, and has stored this one under its filter.
#
# Seen with Python 3.11 and Mosquitto 2.0.11, for what the device receives and what it handles:
#
#   homie/$broadcast/alert: not received, not handled
#   homie/lamp/$broadcast/alert: received, not handled
#   homie/lamp/switch/switch/set: received, handled
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get --quiet=2 --option APT::Sandbox::User=root download 'mosquitto=2.0.11*' libdlt2 libwrap0
for package in *.deb; do
  dpkg-deb --extract "$package" root
done
python3 -m venv venv
venv/bin/pip --quiet --disable-pip-version-check install Homie4==0.4.0 paho-mqtt==2.2.0

cat >try.py <<'PYTHON'
import socket
import subprocess
import sys
import threading

from homie.device_switch import Device_Switch
from paho.mqtt import publish, subscribe

TOPICS = ["homie/$broadcast/alert", "homie/lamp/$broadcast/alert", "homie/lamp/switch/switch/set"]
received, handled, switched = [], [], threading.Event()


class Lamp(Device_Switch):
    def mqtt_on_message(self, topic, *rest):
        received.append(topic)
        super().mqtt_on_message(topic, *rest)

    def broadcast_handler(self, topic, payload):
        handled.append(topic)

    def set_switch(self, value):
        handled.append(received[-1])
        switched.set()


with socket.socket() as probe:
    probe.bind(("127.0.0.1", 0))
    port = probe.getsockname()[1]
broker = subprocess.Popen([sys.argv[1], "-p", str(port)], stderr=subprocess.PIPE, text=True)
try:
    next(line for line in broker.stderr if "2.0.11 running" in line)
    Lamp("lamp", "Lamp", mqtt_settings={"MQTT_BROKER": "127.0.0.1", "MQTT_PORT": port})
    state = None
    while state != b"ready":
        state = subscribe.simple("homie/lamp/$state", hostname="127.0.0.1", port=port).payload
    publish.multiple([(topic, "true", 1) for topic in TOPICS], "127.0.0.1", port)
    switched.wait(30)
    for topic in TOPICS:
        print(f"{topic}: {'not ' * (topic not in received)}received, "
              f"{'not ' * (topic not in handled)}handled")
finally:
    broker.terminate()
PYTHON

libraries=$(echo root/usr/lib/*-linux-*)
seen=$(LD_LIBRARY_PATH=$libraries timeout 60 venv/bin/python -W ignore try.py \
  root/usr/sbin/mosquitto)
expected='homie/$broadcast/alert: not received, not handled
homie/lamp/$broadcast/alert: received, not handled
homie/lamp/switch/switch/set: received, handled'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "Homie4 0.4.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
