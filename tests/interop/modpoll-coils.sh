#!/usr/bin/env bash
# modpoll 1.6.0 (Python, from Modbus to MQTT): of each group of eight coils or inputs the first one
# comes last. With `--mqtt-single`, coil 1 is published on the topic that ends in /7.
#
# A Modbus device sends eight coils in one byte, the first one in its lowest bit. modpoll makes a
# list of them. One expects the order of the coils, all the more as its own example calls the list
# "coil01-08". The values of registers are right.
#
# The device below is a script, whose coils 1, 9 and 10 are on. Seen with Python 3.11, for the
# configuration of that example:
#
#   coil01-08: off off off off off off off on
#   coil09-16: off off off off off off on on
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m venv venv
venv/bin/pip --quiet --disable-pip-version-check install modpoll==1.6.0

cat >device.csv <<'CSV'
device,pump,1,,
poll,coil,0,16,BE_BE
ref,coil01-08,0,bool8,r
ref,coil09-16,1,bool8,r
CSV

cat >try.py <<'PYTHON'
import re
import socket
import subprocess
import threading

COILS = bytes([0b00000001, 0b00000011])


def serve(server):
    connection, _ = server.accept()
    # Transaction (2 bytes), protocol (2), length (2), unit, function, and the coils that it wants
    request = connection.recv(1000)
    connection.sendall(request[:4] + b"\x00\x05" + request[6:8] + bytes([len(COILS)]) + COILS)
    connection.recv(1000)


with socket.create_server(("127.0.0.1", 0)) as server:
    server.settimeout(60)
    threading.Thread(target=serve, args=(server,), daemon=True).start()
    command = ["venv/bin/modpoll", "--once", "--tcp", "127.0.0.1", "--config", "device.csv"]
    command += ["--tcp-port", str(server.getsockname()[1])]
    output = subprocess.run(command, capture_output=True, text=True, timeout=60).stdout
for name, values in re.findall(r"(coil\S+) .*\[(.*)\]", output):
    print(f"{name}:", *["on" if value == "True" else "off" for value in values.split(", ")])
PYTHON

seen=$(venv/bin/python try.py)
expected='coil01-08: off off off off off off off on
coil09-16: off off off off off off on on'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "modpoll 1.6.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
