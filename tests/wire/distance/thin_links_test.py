"""Clients and bridges of one node, on links with little bandwidth or a long round trip."""
import os
from concurrent import futures

from tests.wire import bounds
from tests.wire.clients.stock import installed
from tests.wire.distance.scenes import (PERSISTENT, beside_a_slow_viewer, bridge_backlog_per_s,
                                        bridged, numbered, store)
from tests.wire.harness import OWN, main, measured, memory, slow
from tests.wire.messages import take_one
from tests.wire.tenants.helpers import Lasting
from tools.testbed import PATIENCE, Server, check, elapse, equal, until
from tools.testbed.network import Network
from tools.testbed.packets import puback, publish
from tools.testbed.sites import LoneNode

# Time runs 12 times as fast as for a reader with 75 messages a second and a keep-alive of 60 s.
# Either gives up if 4,500 messages lie ahead of a PINGRESP.
PAHO_READER = """
import sys, time
import paho.mqtt.client as mqtt

def on_connect(*_):
    global began, count
    began, count = time.monotonic(), 0
    client.subscribe("$replay/readings/24h/reading")

def on_message(*_):
    global count
    count += 1
    elapse(max(0, began + count / 900 - time.monotonic()))

version = [mqtt.CallbackAPIVersion.VERSION2] if hasattr(mqtt, "CallbackAPIVersion") else []
client, elapse = mqtt.Client(*version), time.sleep
client.on_connect, client.on_message = on_connect, on_message
client.on_log = lambda *words: "PING" in words[-1] and print(words[-1], "after", count)
client.on_disconnect = lambda *_: print("Disconnected after", count)
client.connect("127.0.0.1", int(sys.argv[1]), keepalive=5)
client.loop_forever()
"""


@slow
@OWN
@measured
def test_a_slow_viewer_does_not_delay_the_alarms_of_others():
    delays, viewed = beside_a_slow_viewer(readings_per_s=600, seconds=15, grace_s=PATIENCE)
    # The viewer's link needs 72 s for the readings, so an alarm that waits for it does not come.
    check(delays[-1] < PATIENCE, "the last alarm has not come")
    check(viewed > 0, "the viewer got nothing")
    bounds.seconds(max(delays), 3, "the latest alarm")
    bounds.above(viewed / 1000, 900, "KB", "the viewer gets")  # half of its link's rate


@OWN
def test_an_upload_may_take_longer_than_the_keep_alive():
    with Network(2) as network, LoneNode(network.hosts[0]) as node:
        network.all().set(round_trip_ms=50, rate_kbit=200, queue_s=10)
        receiver, payload = node.subscriber("photo"), os.urandom(150_000)
        device = node.seen_from(network.hosts[1]).client("device", keep_alive=2)
        device.send(publish("photo", payload, 1, 1))
        check(device.receive() == puback(1),
              f"the device was closed while its bytes arrived: {node.logged('device')[-1:]}")
        check(take_one(receiver) == payload, "the payload")


def test_a_trickle_does_not_keep_a_connection_alive(broker):
    client = broker.client("trickle", keep_alive=2)
    packet = publish("photo", bytes(100_000))
    for at in range(5 * PATIENCE):
        client.send(packet[at:at + 1])
        if client.readable(0.2):
            break
    check(client.readable(0), "five bytes a second have kept the connection open")
    client.expect_end(0x8D)


@slow
@OWN
@memory(100)
def test_a_message_of_a_bridge_may_take_longer_than_the_keep_alive():
    with bridged(100, 1000, "keep_alive_s = 5") as (near, receiver):
        payload, lines = os.urandom(2_000_000), len(near.logged("Bridge far"))
        store(near.client(), "out", [payload, b"next"])
        until(lambda: receiver.readable(0) or near.logged("Bridge far")[lines:], "the message", 60)
        equal(near.logged("Bridge far")[lines:], [], "the bridge's log while it sends")
        check(take_one(receiver) == payload, "the payload")
        equal(take_one(receiver), b"next")


@slow
@OWN
@measured
def test_the_backlog_of_a_bridge_uses_a_long_link():
    """20 messages in flight would allow 33 a second. The link takes about 550."""
    bounds.above(bridge_backlog_per_s(10), 120, "/s", "messages of the backlog")


def paho_replays(size):
    """On loopback, because the kernel's send buffer is largest there."""
    installed("/usr/lib/python3/dist-packages/paho")
    with Lasting("[[stream]]\nname = 'readings'\nfilter = 'reading'\n") as broker:
        store(broker.client(), "reading", numbered(25_000, size))
        with Server(["/usr/bin/python3", "-u", "-c", PAHO_READER, str(broker.port)],
                    log_file=broker.path("printed")) as reader:
            until(lambda: reader.logged("Disconnected") or len(reader.logged("PINGRESP.*\n")) > 1,
                  "two pings are answered", 2 * PATIENCE)
            print(*reader.log, sep="", end="")
            check(not reader.logged("Disconnected"), f"paho timed out: {reader.log}")
            check(int(reader.logged("PINGRESP")[1].split()[-1]) > 3000, "the replay flows")


@slow
@OWN
@memory(100)
def test_paho_gets_its_pingresp_during_a_long_replay():
    paho_replays(200)


@slow
@OWN
@memory(100)
def test_paho_gets_its_pingresp_during_a_replay_of_small_messages():
    paho_replays(20)


def slow_reader_loses_nothing(**session):
    """The burst exceeds all write buffers, and takes longer than publishers wait for QoS 0."""
    with Network(2) as network, LoneNode(network.hosts[0]) as node:
        network.all().set(round_trip_ms=30, rate_kbit=8000)
        reader = node.seen_from(network.hosts[1]).client("slow", **session).subscribe(("burst", 1))
        payloads = numbered(500, 10_000)
        with futures.ThreadPoolExecutor() as threads:
            stored = threads.submit(store, node.client(), "burst", payloads)
            elapse(2)
            for number in range(len(payloads)):
                equal(int(take_one(reader)[-9:]), number, "the next message")
            stored.result()


@OWN
@memory(100)
def test_a_slow_reader_of_qos_1_with_a_clean_session_loses_nothing():
    slow_reader_loses_nothing()


@OWN
@memory(100)
def test_a_slow_reader_of_qos_1_with_a_persistent_session_loses_nothing():
    slow_reader_loses_nothing(**PERSISTENT)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
