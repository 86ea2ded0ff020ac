#!/usr/bin/env bash
# mosquitto_sub 2.0.11 (Debian 12): its JSON output cuts a payload off at the first zero byte. The
# line is valid JSON, and there is no error.
#
# One expects a log that -F %j writes to hold each payload, since JSON can escape a zero byte. The
# program treats the payload as a string of C. Protobuf and CBOR write the number 0 as that byte, so
# a reading of 0 loses all fields from there on. Only "payloadlen" tells of it. The format %x
# shows all bytes.
#
# Seen for a Protobuf message with the fields 1 = 0 and 2 = 55:
#
#   %j: payloadlen 4, payload 08
#   %x: 08001037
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
import json
import socket
import subprocess

CONNACK = bytes.fromhex("20 02 00 00")
SUBACK = bytes.fromhex("90 03 00 01 00")
PUBLISH = bytes.fromhex("30 07 00 01 61 08 00 10 37")  # on the topic "a"

with socket.create_server(("127.0.0.1", 0)) as server:
    server.settimeout(60)
    port = str(server.getsockname()[1])
    client = subprocess.Popen(
        ["root/usr/bin/mosquitto_sub", "-p", port, "-t", "a", "-C", "1", "-F", "%j %x"],
        stdout=subprocess.PIPE,
    )
    connection, _ = server.accept()
    connection.recv(1000)  # CONNECT
    connection.sendall(CONNACK)
    connection.recv(1000)  # SUBSCRIBE
    connection.sendall(SUBACK + PUBLISH)
    line, digits = client.communicate(timeout=60)[0].decode().split()

message = json.loads(line)
print(f"%j: payloadlen {message['payloadlen']}, payload {message['payload'].encode().hex()}")
print("%x:", digits)
PYTHON

seen=$(python3 try.py)
expected='%j: payloadlen 4, payload 08
%x: 08001037'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "mosquitto_sub 2.0.11 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
