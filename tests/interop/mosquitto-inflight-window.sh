#!/usr/bin/env bash
# Mosquitto 2.0.11 (Debian 12): while a client has a backlog, each PUBACK releases a whole window of
# further messages. The number in flight grows beyond max_inflight_messages and Receive Maximum.
#
# One expects one PUBACK to release one message; MQTT 5 (4.9) demands it. The limit holds only until
# the first acknowledgement. A backlog is therefore much faster on a long link than the window
# allows, and on a thin link the window does not bound the messages ahead of a PINGRESP.
#
# Seen with paho-mqtt 2.1.0 and manual acknowledgements, for 200 messages with QoS 1:
#
#   MQTT 3.1.1, max_inflight_messages 20: unacknowledged after 0 to 3 PUBACKs: 20 39 58 77
#   MQTT 5, Receive Maximum 5: unacknowledged after 0 to 3 PUBACKs: 5 9 13 17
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


def attempt(what, version, properties=None):
    received, granted = [], queue.Queue()
    client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, protocol=version, manual_ack=True)
    client.on_message = lambda _c, _u, message: received.append(message.mid)
    client.on_subscribe = lambda *_: granted.put(True)
    client.connect("127.0.0.1", int(sys.argv[1]), properties=properties)
    client.loop_start()

    def subscribe(topic):
        client.subscribe(topic, qos=1)
        granted.get(timeout=20)

    subscribe("backlog")
    for sent in [client.publish("backlog", "x", qos=1) for _ in range(200)]:
        sent.wait_for_publish(20)
    counts = []
    for acked in range(4):
        subscribe("other")  # the SUBACK follows all messages that were released before
        counts.append(len(received) - acked)
        client.ack(received[acked], 1)
    print(f"{what}: unacknowledged after 0 to 3 PUBACKs:", *counts)
    client.disconnect()


attempt("MQTT 3.1.1, max_inflight_messages 20", mqtt.MQTTv311)
five = mqtt.Properties(mqtt.PacketTypes.CONNECT)
five.ReceiveMaximum = 5
attempt("MQTT 5, Receive Maximum 5", mqtt.MQTTv5, five)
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
expected='MQTT 3.1.1, max_inflight_messages 20: unacknowledged after 0 to 3 PUBACKs: 20 39 58 77
MQTT 5, Receive Maximum 5: unacknowledged after 0 to 3 PUBACKs: 5 9 13 17'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "Mosquitto 2.0.11 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
