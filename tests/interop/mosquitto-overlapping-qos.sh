#!/usr/bin/env bash
# Mosquitto 2.0.11 (Debian 12): a further subscription makes delivery less reliable. A client that
# has "door/#" with QoS 1 and adds "door/front" with QoS 0 gets messages on that topic with QoS 0.
#
# MQTT 3.1.1 (3.3.5) lets a broker send one copy for several matching filters, with the highest QoS
# among them. One expects QoS 1. Mosquitto takes the QoS of the most specific filter, in whichever
# order they were subscribed. Two parts of a program that share a connection can do this to each
# other. A client with MQTT 5 gets one copy for each filter instead.
#
# Seen with paho-mqtt 2.1.0, for messages published with QoS 1:
#
#   MQTT 3.1.1, door/# with QoS 1: received with QoS 1
#   MQTT 3.1.1, and door/front with QoS 0: received with QoS 0
#   MQTT 5, and door/front with QoS 0: received with QoS 0, 1
set -euo pipefail

folder=$(mktemp -d)
broker=
trap '[ -z "$broker" ] || kill "$broker"; rm -rf "$folder"' EXIT
cd "$folder"
apt-get --quiet=2 --option APT::Sandbox::User=root download 'mosquitto=2.0.11*' libdlt2 libwrap0
for package in *.deb; do
  dpkg-deb --extract "$package" root
done
python3 -m pip --quiet --disable-pip-version-check install --target "$folder/python" \
  paho-mqtt==2.1.0
export PYTHONPATH="$folder/python"

cat >try.py <<'PYTHON'
import queue
import sys

import paho.mqtt.client as mqtt


def connect(version):
    client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, protocol=version)
    client.received = queue.Queue()
    client.granted = queue.Queue()
    client.on_message = lambda _c, _u, message: client.received.put(message)
    client.on_subscribe = lambda *_: client.granted.put(True)
    client.connect("127.0.0.1", int(sys.argv[1]))
    client.loop_start()
    return client


def attempt(what, version, filters):
    client = connect(version)
    client.subscribe(filters)
    client.granted.get(timeout=20)
    client.publish("door/front", "open", qos=1)
    client.publish("door/end", "", qos=1)
    levels = []
    while (message := client.received.get(timeout=20)).topic != "door/end":
        levels.append(message.qos)
    print(f"{what}: received with QoS", ", ".join(map(str, sorted(levels))))
    client.disconnect()


both = [("door/#", 1), ("door/front", 0)]
attempt("MQTT 3.1.1, door/# with QoS 1", mqtt.MQTTv311, both[:1])
attempt("MQTT 3.1.1, and door/front with QoS 0", mqtt.MQTTv311, both)
attempt("MQTT 5, and door/front with QoS 0", mqtt.MQTTv5, both)
PYTHON

port=$(python3 -c 'import socket; print(socket.create_server(("", 0)).getsockname()[1])')
printf 'listener %s 127.0.0.1\nallow_anonymous true\nuser root\n' "$port" >broker.conf
libraries=$(dirname "$(find root -name 'libwrap.so.0')")
LD_LIBRARY_PATH=$libraries root/usr/sbin/mosquitto -c broker.conf 2>log &
broker=$!
for _ in $(seq 100); do
  if (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then break; fi
  sleep 0.2
done

seen=$(python3 try.py "$port")
expected='MQTT 3.1.1, door/# with QoS 1: received with QoS 1
MQTT 3.1.1, and door/front with QoS 0: received with QoS 0
MQTT 5, and door/front with QoS 0: received with QoS 0, 1'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "Mosquitto 2.0.11 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
