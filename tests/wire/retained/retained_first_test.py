"""What programs rely on at Mosquitto (P16): retained messages come before all that follows, and a
burst of QoS 0 arrives whole. tests/mqtt/broker/retained_first_test.cc has the rules' limits."""
import sys
import threading
import time

from tests.wire.harness import brokers, main, memory, slow
from tests.wire.retained.helpers import retain_many
from tools.testbed import Cluster, Node, check, elapse, equal
from tools.testbed.packets import prop, puback, publish, subscribe, unsubscribe

OWN = brokers(None)
PUBLISH, UNSUBACK = 3, 11


def count_until(client, is_end):
    count = 0
    while not is_end(got := client.next()):
        count += got.type == PUBLISH
        if got.type == PUBLISH and got.qos:
            client.send(puback(got.packet_id))
    return count


@OWN
def test_a_marker_and_an_unsuback_follow_the_whole_tree():
    with Node(2) as node:
        retain_many(node.client("writer"), "0", 300, "x" * 2000)
        retain_many(node.client("writer"), "1", 1000)
        for qos, count in ((0, 300), (1, 1000)):
            reader = node.client()
            reader.send(subscribe(1, (f"{qos}/#", qos)), publish(f"{qos}/marker", "", qos, 2 * qos))
            equal(count_until(reader, lambda got: got.type == PUBLISH and not got.retain), count)
            reader = node.client()
            reader.send(subscribe(1, (f"{qos}/#", qos)), unsubscribe(2, f"{qos}/#"))
            equal(count_until(reader, lambda got: got.type == UNSUBACK), count)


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
        counts = []
        try:
            for i in range(20):
                reader, begun = cluster.nodes[1 + i % 2].client(), time.monotonic()
                reader.send(subscribe(1, (f"tree/{'+#'[i // 2 % 2]}", 0)))
                count = count_until(reader, lambda got: got.type == PUBLISH and not got.retain)
                if time.monotonic() - begun < 1:  # after that, a feed that waits steps back
                    counts.append(count)
                reader.close()
                elapse(0.15)  # the next reader needs a new route
        finally:
            is_over.set()
            thread.join()
        check(counts and set(counts) == {20}, f"retained messages before a live one: {counts}")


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
