#!/usr/bin/env bash
# FastStream 0.7.8 (Python): a handler that asks for text gets "on", but not "21.5" or "true". The
# other two messages are acknowledged and lost, with an error in the log.
#
# One expects `message: str` to get the payload of each message as text. FastStream first reads the
# payload as JSON, where 21.5 is a number and true is a boolean, and then refuses to make text of
# it. `message: bytes` fails in the same way. With a `decoder` that returns the text, the handler
# gets all of them.
#
# The server below is a script that sends the three messages with QoS 1. Seen with Python 3.11:
#
#   acknowledged: on, 21.5, true
#   handled: on
#   handled with a decoder: on, 21.5, true
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m venv venv
venv/bin/pip --quiet --disable-pip-version-check install 'faststream[mqtt]==0.7.8' zmqtt==0.2.5

cat >try.py <<'PYTHON'
import asyncio

from faststream.mqtt import MQTTBroker

PAYLOADS = ["on", "21.5", "true"]

# MQTT 5. All packets are short: their length takes one byte.
CONNACK = bytes.fromhex("20 03 00 00 00")
CONNECT, PUBACK, SUBSCRIBE, UNSUBSCRIBE, DISCONNECT = 1, 4, 8, 10, 14


async def attempt(**settings):
    acknowledged = []
    handled = []
    done = asyncio.Event()

    async def serve(reader, writer):
        kind = None
        while kind != DISCONNECT:
            header, length = await reader.readexactly(2)
            packet = await reader.readexactly(length)
            kind = header >> 4
            if kind == CONNECT:
                writer.write(CONNACK)
            elif kind == SUBSCRIBE:
                writer.write(b"\x90\x04" + packet[:2] + b"\x00\x01")
                for number, payload in enumerate(PAYLOADS):
                    publish = b"\x00\x01a" + bytes([0, number + 1, 0]) + payload.encode()
                    writer.write(bytes([0x32, len(publish)]) + publish)
            elif kind == PUBACK:
                acknowledged.append(PAYLOADS[packet[1] - 1])
                if len(acknowledged) == len(PAYLOADS):
                    done.set()
            elif kind == UNSUBSCRIBE:
                writer.write(b"\xb0\x04" + packet[:2] + b"\x00\x00")
        writer.close()

    async def handle(message: str):
        handled.append(message)

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    broker = MQTTBroker("127.0.0.1", port=server.sockets[0].getsockname()[1], logger=None)
    broker.subscriber("a", qos=1, **settings)(handle)
    await broker.start()
    await done.wait()
    await broker.stop()
    return ", ".join(acknowledged), ", ".join(handled)


async def main():
    acknowledged, handled = await attempt()
    print("acknowledged:", acknowledged)
    print("handled:", handled)
    _, handled = await attempt(decoder=lambda message: message.body.decode())
    print("handled with a decoder:", handled)


asyncio.run(asyncio.wait_for(main(), 60))
PYTHON

seen=$(timeout 60 venv/bin/python try.py)
expected='acknowledged: on, 21.5, true
handled: on
handled with a decoder: on, 21.5, true'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "FastStream 0.7.8 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
