"""Devices that return under an empty or a new client id stay "online", although their old wills
are published."""
import sys
import time

from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.messages import KEPT
from tools.testbed import PATIENCE, Cluster, Node, Skip, equal
from tools.testbed.packets import puback, publish

TOPICS = [f"state/{kind}/{version}" for kind in ("empty", "new") for version in (4, 5)]
GRACE = 30  # seconds for which a stop delays a will
MARGIN = 10  # seconds within which the epoch of a dead node must end


def come_online(node, life):
    for topic in TOPICS:
        version = int(topic[-1])
        device = node.client("" if "empty" in topic else f"{topic}-{life}", version,
                             will=(topic, "offline", 1, True, b""))
        equal(device.ask(publish(topic, "online", 1, 1, version, retain=True)).type, 4, "PUBACK")


def watch(node):
    watcher = node.client("watcher", clean=False, properties=KEPT)
    if not watcher.connack.present:
        watcher.subscribe(("state/#", 1))
    return watcher


def await_wills(watcher):
    missing = set(TOPICS)
    while missing:
        message = watcher.next(GRACE + 3 * PATIENCE)
        if message.qos:
            watcher.send(puback(message.packet_id))
        if message.payload == b"offline":
            missing.discard(message.topic)  # a will may come twice


def check_all_are_online(node):
    reader = node.subscriber("state/#")
    retained = [reader.next() for _ in TOPICS]
    equal([one.topic for one in retained if one.payload != b"online"], [], "offline devices")


@slow
@OWN
def test_their_node_restarts():
    with folder() as place:
        settings = {"node.data_dir": place + "/data"}
        with Node(env=settings) as node:
            watch(node)
            come_online(node, 1)
            node.process.terminate()
            equal(node.ended(3 * PATIENCE), 0, "exit code")
        with Node(env=settings) as node:
            come_online(node, 2)
            await_wills(watch(node))
            check_all_are_online(node)


@slow
@OWN
@memory(400)
def test_their_node_is_killed_in_a_cluster():
    with Cluster(loops=1, admin=True) as cluster:
        cluster.wait_until_ready()
        first, second, third = cluster.nodes
        watcher = watch(first)
        come_online(third, 1)
        killed = time.monotonic()
        cluster.kill(2)
        come_online(second, 2)
        await_wills(watcher)
        if time.monotonic() - killed < MARGIN:
            check_all_are_online(first)
        else:
            raise Skip("the epoch has ended too late to judge the retained messages")


if __name__ == "__main__":
    sys.exit(main(globals()))
