#!/usr/bin/env bash
# paho-mqtt 2.1.0 (Python): the timestamp of a received message is not a time of day. It counts
# from the start of the machine on Linux, so as a date it is some day in early 1970.
#
# A float named "timestamp", in seconds, beside topic and payload: one expects the time of arrival,
# as time.time() gives it. It is time.monotonic(), which paho-mqtt needs for its own time-outs.
# Values that are logged or stored start again at 0 with each boot.
#
# The server below is a script that sends one message. Seen with Python 3.11:
#
#   time.time() is near: False
#   time.monotonic() is near: True
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
python3 -m pip --quiet --disable-pip-version-check install --target "$folder/python" \
  paho-mqtt==2.1.0
export PYTHONPATH="$folder/python"

cat >"$folder/try.py" <<'PYTHON'
import socket
import threading
import time

import paho.mqtt.client as mqtt

CONNACK = bytes.fromhex("20 02 00 00")
PUBLISH = bytes.fromhex("30 04 00 01 61 78")  # "x" on the topic "a"


def serve(server):
    connection, _ = server.accept()
    connection.recv(1000)  # CONNECT
    connection.sendall(CONNACK + PUBLISH)
    connection.recv(1000)  # DISCONNECT


def receive(client, _userdata, message):
    for clock in time.time, time.monotonic:
        near = abs(clock() - message.timestamp) < 60
        print(f"time.{clock.__name__}() is near:", near)
    client.disconnect()


with socket.create_server(("127.0.0.1", 0)) as server:
    threading.Thread(target=serve, args=(server,), daemon=True).start()
    client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2)
    client.on_message = receive
    client.connect("127.0.0.1", server.getsockname()[1])
    client.loop_forever()
PYTHON

seen=$(timeout 60 python3 "$folder/try.py")
expected='time.time() is near: False
time.monotonic() is near: True'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "paho-mqtt 2.1.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
