#!/usr/bin/env bash
# modbus4mqtt 0.7.1 (Python): an inverter ends charging at 21:30, and later at 22:30. A client that
# subscribes then gets the hours without the minutes.
#
# Several registers can share one JSON message, and the message can be retained. The documentation
# has the end time as its example. One expects each message to be complete, since a new subscriber
# gets the last one only. But a message has only the values that changed since the one before. With
# `pub_only_on_change: false` for both registers it has all of them.
#
# The inverter and the broker below are scripts. Seen with Python 3.11, both messages retained:
#
#   21:30 -> {"hours": 21, "minutes": 30}
#   22:30 -> {"hours": 22}
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m venv venv
venv/bin/pip --quiet --disable-pip-version-check install modbus4mqtt==0.7.1

cat >try.py <<'PYTHON'
import queue
import socket
import subprocess
import threading

CONFIGURATION = """
ip: 127.0.0.1
port: %d
update_rate: 1
registers:
  - {pub_topic: end_time, address: 13, json_key: hours, retain: true}
  - {pub_topic: end_time, address: 14, json_key: minutes, retain: true}
"""
CONNACK = bytes.fromhex("20 02 00 00")
PUBLISH_RETAINED = 0x31

registers = [0] * 100
messages = queue.Queue()


def serve_modbus(server):
    while True:
        connection, _ = server.accept()
        while request := connection.recv(12):
            values = b"".join(value.to_bytes(2, "big") for value in registers)
            answer = request[6:8] + bytes([len(values)]) + values
            connection.sendall(request[:4] + len(answer).to_bytes(2, "big") + answer)


def serve_mqtt(server):
    connection, _ = server.accept()
    stream = connection.makefile("rb")
    stream.read(stream.read(2)[1])  # CONNECT
    connection.sendall(CONNACK)
    while header := stream.read(2):  # all packets are short: their length takes one byte
        packet = stream.read(header[1])
        if header[0] == PUBLISH_RETAINED:
            messages.put(packet[2 + packet[1] :].decode())


def start(serve):
    server = socket.create_server(("127.0.0.1", 0))
    threading.Thread(target=serve, args=(server,), daemon=True).start()
    return server.getsockname()[1]


with open("inverter.yaml", "w") as file:
    file.write(CONFIGURATION % start(serve_modbus))
command = ["venv/bin/modbus4mqtt", "--hostname", "127.0.0.1", "--config", "inverter.yaml"]
command += ["--port", str(start(serve_mqtt))]
registers[13:15] = 21, 30
program = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
try:
    print("21:30 ->", messages.get(timeout=30))
    registers[13:15] = 22, 30
    print("22:30 ->", messages.get(timeout=30))
finally:
    program.kill()
    program.wait()
PYTHON

seen=$(timeout 60 venv/bin/python try.py)
expected='21:30 -> {"hours": 21, "minutes": 30}
22:30 -> {"hours": 22}'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "modbus4mqtt 0.7.1 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
