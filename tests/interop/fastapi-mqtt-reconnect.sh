#!/usr/bin/env bash
# fastapi-mqtt 2.2.0 (Python): a restart of the broker that takes longer than about 12 seconds cuts
# the program off for good. Its documentation says that it reconnects without limit.
#
# The sentence comes from gmqtt 0.8.0, which the library uses, and where it is true. One expects the
# settings `reconnect_retries` and `reconnect_delay` to change that only if they are given. But
# fastapi-mqtt has defaults of its own, 1 retry after 6 seconds, and passes them on. The program
# goes on without MQTT, and logs one line. `reconnect_retries=-1` means without limit.
#
# The server below is a script that is away for 5 seconds. The delay is set to 1 second, to save
# time. Seen with Python 3.11:
#
#   default: away for good
#   reconnect_retries=-1: back
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
python3 -m venv "$folder/venv"
"$folder/venv/bin/pip" --quiet --disable-pip-version-check install fastapi-mqtt==2.2.0

cat >"$folder/try.py" <<'PYTHON'
import asyncio
import logging

from fastapi_mqtt import FastMQTT, MQTTConfig

CONNACK = bytes.fromhex("20 03 00 00 00")


async def attempt(name, **settings):
    writers = []

    async def serve(reader, writer):
        await reader.read(1000)  # CONNECT
        writer.write(CONNACK)
        writers.append(writer)

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    config = MQTTConfig(host="127.0.0.1", port=port, reconnect_delay=1, **settings)
    client = FastMQTT(config=config)
    await client.mqtt_startup()

    server.close()
    writers.pop().close()
    await asyncio.sleep(5)
    await asyncio.start_server(serve, "127.0.0.1", port)
    await asyncio.sleep(10)
    print(f"{name}:", "back" if writers else "away for good")


async def main():
    logging.disable()
    await attempt("default")
    await attempt("reconnect_retries=-1", reconnect_retries=-1)


asyncio.run(asyncio.wait_for(main(), 120))
PYTHON

seen=$("$folder/venv/bin/python" "$folder/try.py")
expected='default: away for good
reconnect_retries=-1: back'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "fastapi-mqtt 2.2.0 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
