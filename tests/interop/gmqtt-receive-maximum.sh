#!/usr/bin/env bash
# gmqtt 0.8.0 (Python): a client that has one publish less in flight than the broker allows can no
# longer subscribe, nor publish at QoS 1 or 2. It raises OverflowError and queues nothing.
#
# MQTT 5 (3.2.2.3.3) limits unacknowledged QoS 1 and 2 publishes by the Receive Maximum of CONNACK.
# One expects a client to send that many and to hold further ones back; SUBSCRIBE does not count.
# gmqtt takes the number for the size of its pool of packet ids, which SUBSCRIBE needs, too, and
# uses one less than that.
#
# The server below is a script: CONNACK with Receive Maximum 2, then no acknowledgement. Seen, with
# Python 3.11:
#
#   publish QoS 1: ok
#   publish QoS 1: OverflowError
#   subscribe: OverflowError
#   publish QoS 0: ok
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
python3 -m venv "$folder/venv"
"$folder/venv/bin/pip" --quiet --disable-pip-version-check install gmqtt==0.8.0

cat >"$folder/try.py" <<'PYTHON'
import asyncio
import logging

from gmqtt import Client

CONNACK = bytes.fromhex("20 06 00 00 03 21 00 02")  # success, Receive Maximum 2


async def serve(reader, writer):
    await reader.read(1000)  # CONNECT
    writer.write(CONNACK)
    while await reader.read(1000):  # nothing is acknowledged
        pass
    writer.close()


def attempt(what, call):
    try:
        call()
        print(f"{what}: ok")
    except OverflowError:
        print(f"{what}: OverflowError")


async def main():
    logging.disable()
    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    client = Client("finding")
    await client.connect("127.0.0.1", server.sockets[0].getsockname()[1])
    attempt("publish QoS 1", lambda: client.publish("a", "1", qos=1))
    attempt("publish QoS 1", lambda: client.publish("a", "2", qos=1))
    attempt("subscribe", lambda: client.subscribe("b"))
    attempt("publish QoS 0", lambda: client.publish("a", "3", qos=0))
    await client.disconnect()


asyncio.run(asyncio.wait_for(main(), 20))
PYTHON

seen=$("$folder/venv/bin/python" "$folder/try.py")
expected='publish QoS 1: ok
publish QoS 1: OverflowError
subscribe: OverflowError
publish QoS 0: ok'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "gmqtt 0.8.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
