#!/usr/bin/env bash
# amqtt 0.12.1 (Python broker): `allow_anonymous: true`, which is the default, ends every session
# when its client disconnects. Subscriptions and queued QoS 1 messages are lost although the client
# asked to keep them, even if it gave a user name.
#
# The setting says who may connect. One expects that a client without a clean session finds its
# session again. But the broker marks each client as anonymous, and removes the sessions of
# anonymous clients once a second.
#
# The client below gives the user name "meter", subscribes, disconnects and comes back after 3
# seconds. Seen with Python 3.11:
#
#   allow_anonymous False: session present
#   allow_anonymous True: no session
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
python3 -m pip --quiet --disable-pip-version-check install --target "$folder/python" \
  amqtt==0.12.1
export PYTHONPATH="$folder/python"

cat >"$folder/try.py" <<'PYTHON'
import asyncio
import logging
import socket

from amqtt.broker import Broker

# MQTT 3.1.1, no clean session, keep-alive 60 s, client id "c", user name "meter"
CONNECT = bytes.fromhex("10 14  0004 4d515454 04 80 003c  0001 63  0005 6d65746572")
SUBSCRIBE = bytes.fromhex("82 06  0001  0001 61 01")  # "a" with QoS 1
DISCONNECT = bytes.fromhex("e0 00")


async def connect(port):
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    writer.write(CONNECT)
    connack = await reader.readexactly(4)
    return reader, writer, connack[2] == 1


async def attempt(allow_anonymous):
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    plugin = "amqtt.plugins.authentication.AnonymousAuthPlugin"
    listener = {"type": "tcp", "bind": f"127.0.0.1:{port}"}
    broker = Broker(
        {
            "listeners": {"default": listener},
            "plugins": {plugin: {"allow_anonymous": allow_anonymous}},
        }
    )
    await broker.start()
    reader, writer, _ = await connect(port)
    writer.write(SUBSCRIBE)
    await reader.readexactly(5)
    writer.write(DISCONNECT)
    await asyncio.sleep(3)
    _, writer, present = await connect(port)
    print(f"allow_anonymous {allow_anonymous}:", "session present" if present else "no session")
    writer.write(DISCONNECT)
    await asyncio.sleep(1)
    await broker.shutdown()


async def main():
    logging.disable()
    await attempt(False)
    await attempt(True)


asyncio.run(asyncio.wait_for(main(), 120))
PYTHON

seen=$(python3 "$folder/try.py")
expected='allow_anonymous False: session present
allow_anonymous True: no session'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "amqtt 0.12.1 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
