#!/usr/bin/env bash
# mosquitto_sub 2.0.11 (Debian 12): the time stamps of its JSON output name two time zones at once,
# as in 2026-12-21T05:34:05.644632Z+0100. The "Z" means UTC, but the time is the local one.
#
# mosquitto_sub -F %j is a common way to log messages for other programs. Its manual shows a time
# without the "Z", and one expects ISO 8601. Strict parsers refuse the time stamp; one that stops
# at the "Z" is off by the zone. The format %I, without fractions of a second, is right.
#
# Seen with TZ=CET-1, with the digits of date and time replaced by 0:
#
#   %j: 0000-00-00T00:00:00.000000Z+0100
#   %I: 0000-00-00T00:00:00+0100
#   Python 3.11: Invalid isoformat string
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get --quiet=2 --option APT::Sandbox::User=root download \
  'mosquitto-clients=2.0.11*' 'libmosquitto1=2.0.11*' libcjson1
for package in *.deb; do
  dpkg-deb --extract "$package" root
done
LD_LIBRARY_PATH=$(dirname "$(find "$PWD/root" -name 'libmosquitto.so.1')")
export LD_LIBRARY_PATH

# Serves one client, which gets one message.
cat >try.py <<'PYTHON'
import datetime
import json
import re
import socket
import subprocess

CONNACK = bytes.fromhex("20 02 00 00")
SUBACK = bytes.fromhex("90 03 00 01 00")
PUBLISH = bytes.fromhex("30 04 00 01 61 78")  # "x" on the topic "a"

with socket.create_server(("127.0.0.1", 0)) as server:
    server.settimeout(60)
    port = str(server.getsockname()[1])
    client = subprocess.Popen(
        ["root/usr/bin/mosquitto_sub", "-p", port, "-t", "a", "-C", "1", "-F", "%j %I"],
        stdout=subprocess.PIPE,
    )
    connection, _ = server.accept()
    connection.recv(1000)  # CONNECT
    connection.sendall(CONNACK)
    connection.recv(1000)  # SUBSCRIBE
    connection.sendall(SUBACK + PUBLISH)
    message, time = client.communicate(timeout=60)[0].decode().split()

stamp = json.loads(message)["tst"]
zone = len("+0100")
print("%j:", re.sub("[0-9]", "0", stamp[:-zone]) + stamp[-zone:])
print("%I:", re.sub("[0-9]", "0", time[:-zone]) + time[-zone:])
try:
    print("Python 3.11:", datetime.datetime.fromisoformat(stamp))
except ValueError as error:
    print("Python 3.11:", str(error).split(":")[0])
PYTHON

seen=$(TZ=CET-1 python3 try.py)
expected='%j: 0000-00-00T00:00:00.000000Z+0100
%I: 0000-00-00T00:00:00+0100
Python 3.11: Invalid isoformat string'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "mosquitto_sub 2.0.11 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
