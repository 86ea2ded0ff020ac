#!/usr/bin/env bash
# nats-server 2.9.10 (Debian 12): an MQTT client that subscribes to "lamps/*" gets the messages of
# "lamps/7", too. With "lamps/>" it gets those of all deeper levels as well.
#
# MQTT has only the wildcards + and #. So an application may name the topic for all lamps "lamps/*",
# and one expects its subscribers to get that topic alone. The server translates + and # into the
# wildcards of NATS, which are * and >, and leaves a level that is already one of these as it is.
# Within a longer level they are ordinary characters.
#
# Seen with paho-mqtt 2.2.0, for messages on lamps/7, lamps/7/colour and the filter itself:
#
#   lamps/* gets lamps/7 lamps/*
#   lamps/> gets lamps/7 lamps/7/colour lamps/>
#   lamps/7* gets lamps/7*
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get --quiet=2 --option APT::Sandbox::User=root download 'nats-server=2.9.10*'
dpkg-deb --extract nats-server*.deb root
python3 -m venv venv
venv/bin/pip --quiet --disable-pip-version-check install paho-mqtt==2.2.0

cat >try.py <<'PYTHON'
import queue
import socket
import subprocess

import paho.mqtt.client as mqtt
from paho.mqtt import publish

with socket.socket() as probe:
    probe.bind(("127.0.0.1", 0))
    port = probe.getsockname()[1]
with open("nats.conf", "w") as file:
    file.write('server_name: one\nlisten: "127.0.0.1:-1"\njetstream { store_dir: data }\n'
               f'mqtt {{ listen: "127.0.0.1:{port}" }}\n')
server = subprocess.Popen(["root/usr/sbin/nats-server", "-c", "nats.conf"], stderr=subprocess.PIPE,
                          text=True)
try:
    next(line for line in server.stderr if "Server is ready" in line)
    for wanted in "lamps/*", "lamps/>", "lamps/7*":
        arrived = queue.Queue()
        lamp = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2)
        lamp.on_connect = lambda client, *_: client.subscribe([(wanted, 0), ("end", 0)])
        lamp.on_subscribe = lambda *_: arrived.put(None)
        lamp.on_message = lambda _client, _data, one: arrived.put(one.topic)
        lamp.connect("127.0.0.1", port)
        lamp.loop_start()
        arrived.get(timeout=30)
        topics = "lamps/7", "lamps/7/colour", wanted, "end"
        publish.multiple([(topic, "on", 1) for topic in topics], "127.0.0.1", port)
        print(wanted, "gets", *iter(lambda: arrived.get(timeout=30), "end"))
        lamp.disconnect()
        lamp.loop_stop()
finally:
    server.terminate()
    server.wait()
PYTHON

seen=$(venv/bin/python try.py)
expected='lamps/* gets lamps/7 lamps/*
lamps/> gets lamps/7 lamps/7/colour lamps/>
lamps/7* gets lamps/7*'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "nats-server 2.9.10 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
