#!/usr/bin/env bash
# fastapi-mqtt 2.2.0 (Python): a will with topic and payload is never registered, unless it also has
# a delay of at least one second. There is no error.
#
# `will_message_topic`, `will_message_payload` and `will_delay_interval` are optional settings. In
# MQTT 5 (3.1.3.2.2) a will without a delay is sent at once, so one expects the first two to be
# enough. The library ignores them if the delay is missing or 0. This shows only when the program
# dies: the others still see it as online.
#
# The server below is a script that looks at the CONNECT. Seen with Python 3.11:
#
#   topic and payload: no will
#   topic, payload and delay 0: no will
#   topic, payload and delay 1: will
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
python3 -m venv "$folder/venv"
"$folder/venv/bin/pip" --quiet --disable-pip-version-check install fastapi-mqtt==2.2.0

cat >"$folder/try.py" <<'PYTHON'
import asyncio

from fastapi_mqtt import FastMQTT, MQTTConfig

CONNACK = bytes.fromhex("20 03 00 00 00")
FLAGS = 9  # index of the connect flags in a short CONNECT
WILL = 4


async def attempt(name, **settings):
    connects = []

    async def serve(reader, writer):
        connects.append(await reader.read(1000))
        writer.write(CONNACK)
        await reader.read(1000)  # DISCONNECT
        writer.close()

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        port = server.sockets[0].getsockname()[1]
        config = MQTTConfig(
            host="127.0.0.1",
            port=port,
            will_message_topic="status",
            will_message_payload="offline",
            **settings,
        )
        client = FastMQTT(config=config)
        await client.mqtt_startup()
        await client.mqtt_shutdown()
    print(f"{name}:", "will" if connects[0][FLAGS] & WILL else "no will")


async def main():
    await attempt("topic and payload")
    await attempt("topic, payload and delay 0", will_delay_interval=0)
    await attempt("topic, payload and delay 1", will_delay_interval=1)


asyncio.run(asyncio.wait_for(main(), 60))
PYTHON

seen=$("$folder/venv/bin/python" "$folder/try.py")
expected='topic and payload: no will
topic, payload and delay 0: no will
topic, payload and delay 1: will'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "fastapi-mqtt 2.2.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
