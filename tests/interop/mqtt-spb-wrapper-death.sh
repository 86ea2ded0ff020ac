#!/usr/bin/env bash
# mqtt-spb-wrapper 2.1.2 (Python, Sparkplug B): when a node loses its connection, hosts that follow
# the specification still show it as online. When it disconnects properly, they do not.
#
# The will of a node is its death message. Sparkplug 3.0 demands the number bdSeq of the birth
# message in it, so that a host can ignore the late death of an earlier connection. One expects the
# library to send the same number in both. The will has the one before: the code says "--bdSeq",
# which subtracts 1 in other languages, and does nothing in Python.
#
# The server below is a script. Seen with Python 3.11:
#
#   will: NDEATH, bdSeq 0
#   publish_birth(): NBIRTH, bdSeq 1
#   disconnect(): NDEATH, bdSeq 1
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
python3 -m venv "$folder/venv"
"$folder/venv/bin/pip" --quiet --disable-pip-version-check install mqtt-spb-wrapper==2.1.2

cat >"$folder/try.py" <<'PYTHON'
import socket
import threading

from mqtt_spb_wrapper import MqttSpbEntityEdgeNode
from mqtt_spb_wrapper.spb_protobuf import Payload

CONNACK = bytes.fromhex("20 02 00 00")
PUBLISH = 3


def read_packet(stream):
    kind = stream.read(1)[0] >> 4
    length = shift = 0
    while True:
        byte = stream.read(1)[0]
        length |= (byte & 127) << shift
        shift += 7
        if byte < 128:
            return kind, stream.read(length)


def split(data):
    """Splits off a field that has its length in front of it."""
    end = 2 + int.from_bytes(data[:2], "big")
    return data[2:end], data[end:]


def show(name, topic, payload):
    kind = topic.decode().split("/")[2]
    (number,) = [m.long_value for m in Payload.FromString(payload).metrics if m.name == "bdSeq"]
    print(f"{name}: {kind}, bdSeq {number}")


def serve(server):
    connection, _ = server.accept()
    stream = connection.makefile("rb")
    _, packet = read_packet(stream)
    _client, rest = split(packet[10:])
    topic, rest = split(rest)
    show("will", topic, split(rest)[0])
    connection.sendall(CONNACK)
    for name in "publish_birth()", "disconnect()":
        kind = None
        while kind != PUBLISH:
            kind, packet = read_packet(stream)
        show(name, *split(packet))


with socket.create_server(("127.0.0.1", 0)) as server:
    server.settimeout(60)
    thread = threading.Thread(target=serve, args=(server,))
    thread.start()
    node = MqttSpbEntityEdgeNode("plant", "node")
    node.data.set_value("temperature", 21.5)
    node.connect("127.0.0.1", server.getsockname()[1])
    node.publish_birth()
    node.disconnect()
    thread.join()
PYTHON

seen=$(timeout 60 "$folder/venv/bin/python" "$folder/try.py")
expected='will: NDEATH, bdSeq 0
publish_birth(): NBIRTH, bdSeq 1
disconnect(): NDEATH, bdSeq 1'
echo "$seen"
if [ "$seen" != "$expected" ]; then
  echo "mqtt-spb-wrapper 2.1.2 behaves differently now; expected:" >&2
  echo "$expected" >&2
  exit 1
fi
