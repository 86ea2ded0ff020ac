#!/usr/bin/env bash
# Mosquitto 2.0.20: a device with a pre-shared key is told "bad user name or password" when it
# resumes its TLS session, if the listener has `use_identity_as_username`.
#
# Mosquitto issues a session ticket, and accepts it, so one expects the device to be the same user
# again. But Mosquitto learns the identity only in a full handshake. So the first connection of a
# device works, and a reconnect that saves the handshake does not. The log says "not authorised".
#
# Seen with `openssl s_client` 3.0 and TLS 1.2; 4 is the return code of CONNACK named above:
#
#   first connection: New, CONNACK 0
#   with its ticket: Reused, CONNACK 4
#   without the ticket: New, CONNACK 0
set -euo pipefail

folder=$(mktemp -d)
broker=
trap '[ -z "$broker" ] || kill "$broker"; rm -rf "$folder"' EXIT
cd "$folder"
micromamba create --quiet --yes --prefix "$folder/root" --channel conda-forge mosquitto=2.0.20

key=00112233445566778899aabbccddeeff
echo "meter:$key" >keys
port=$(python3 -c 'import socket; print(socket.create_server(("", 0)).getsockname()[1])')
cat >broker.conf <<CONF
user root
psk_file keys
listener $port 127.0.0.1
psk_hint meters
use_identity_as_username true
CONF
root/sbin/mosquitto -c broker.conf 2>log &
broker=$!
for _ in $(seq 100); do
  if (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then break; fi
  sleep 0.2
done

# Sends CONNECT and DISCONNECT, and reads until the broker closes the connection.
attempt() {
  printf '\x10\x0d\0\x04MQTT\x04\x02\0\x3c\0\x01a\xe0\0' |
    timeout 20 openssl s_client -connect "127.0.0.1:$port" -tls1_2 -ign_eof \
      -psk_identity meter -psk "$key" "${@:2}" >answer 2>/dev/null || true
  python3 - "$1" <<'PYTHON'
import re
import sys

answer = open("answer", "rb").read()
session = re.search(rb"^(New|Reused),", answer, re.M)[1].decode()
code = re.search(rb"\x20\x02\x00(.)", answer)[1][0]
print(f"{sys.argv[1]}: {session}, CONNACK {code}")
PYTHON
}

seen=$(
  attempt "first connection" -sess_out ticket
  attempt "with its ticket" -sess_in ticket
  attempt "without the ticket"
)
expected='first connection: New, CONNACK 0
with its ticket: Reused, CONNACK 4
without the ticket: New, CONNACK 0'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "Mosquitto 2.0.20 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
