"""What programs rely on at Mosquitto (P16): retained messages come before all that follows, and a
burst of QoS 0 arrives whole. tests/mqtt/broker/retained_first_test.cc has the rules' limits."""
import sys
import threading
from functools import partial

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.retained.helpers import expect_whole_feed, retain_many
from tools.testbed import Cluster, Node, elapse, equal
from tools.testbed.packets import prop, puback, publish, subscribe, unsubscribe

PUBLISH, UNSUBACK = 3, 11


def is_live(got):
    return got.type == PUBLISH and not got.retain


def is_unsuback(got):
    return got.type == UNSUBACK


def count_until(client, is_end):
    count = 0
    while not is_end(got := client.next()):
        count += got.type == PUBLISH
        if got.type == PUBLISH and got.qos:
            client.send(puback(got.packet_id))
    return count


def count_for_new_client(node, is_end, *packets):
    reader = node.client()
    reader.send(*packets)
    count = count_until(reader, is_end)
    reader.close()
    return count


@OWN
def test_a_marker_and_an_unsuback_follow_the_whole_tree():
    with Node(2) as node:
        retain_many(node.client("writer"), "0", 300, "x" * 2000)
        retain_many(node.client("writer"), "1", 1000)
        for qos, count in ((0, 300), (1, 1000)):
            for is_end, end in ((is_live, publish(f"{qos}/marker", "", qos, 2 * qos)),
                                (is_unsuback, unsubscribe(2, f"{qos}/#"))):
                read = partial(count_for_new_client, node, is_end, subscribe(1, (f"{qos}/#", qos)),
                               end)
                expect_whole_feed(read, count, f"retained messages before {is_end.__name__}")


@slow
@OWN
def test_the_first_live_message_follows_the_whole_tree():
    """As `mosquitto_sub --retained-only` expects."""
    with Cluster(3) as cluster:
        retain_many(cluster.nodes[0].client("writer"), "tree", 20)
        talker, is_over = cluster.nodes[1].client("talker"), threading.Event()

        def talk():
            while not is_over.wait(0.002):
                talker.send(publish("tree/live", "x"))
        thread = threading.Thread(target=talk)
        thread.start()
        try:
            for i in range(20):
                read = partial(count_for_new_client, cluster.nodes[1 + i % 2], is_live,
                               subscribe(1, (f"tree/{'+#'[i // 2 % 2]}", 0)))
                expect_whole_feed(read, 20, "retained messages before a live one")
                elapse(0.15)  # the next reader needs a new route
        finally:
            is_over.set()
            thread.join()


@OWN
@memory(64)
def test_a_burst_of_qos_0_waits_for_its_reader():
    """Eight cameras; a small message behind a large one; a pause; a stream."""
    for sizes in ([500_000] * 8, [2_000_000, 10], [2000] * 1200, [128 << 10] * 40):
        with Node(2) as node:
            readers = [node.subscriber(("#", 1), name=name) for name in ("one", "another")]
            readers.append(node.client("persistent", properties=prop(0x11, 60)))
            readers[-1].ask(subscribe(1, ("#", 1)))
            writer = node.client("writer")
            writer.send(*[publish("data", bytes(size)) for size in sizes])
            writer.ask(publish("end", "", 1, 1))
            for reader in readers:
                count = count_until(reader, lambda got: got.topic == "end")
                equal(count, len(sizes), f"messages of {sizes[0]} bytes for {reader.name}")


if __name__ == "__main__":
    sys.exit(main(globals()))
