"""Three nodes, one broker: what clients of one node get from clients of the others."""
import os
import sys
import time

from tests.wire.harness import OWN, main, memory, slow, time_factor
from tests.wire.messages import KEPT, acked, finish
from tools.testbed import PATIENCE, Cluster, check, equal, until
from tools.testbed.packets import (PINGREQ, PINGRESP, connect, pubcomp, publish, pubrec, pubrel,
                                   subscribe)

PAIRS = [(a, b) for a in range(3) for b in range(3) if a != b]


@slow
@OWN
@memory(400)
def test_nodes_talk_tls():
    with Cluster(tls=True) as cluster:
        reader = cluster.nodes[0].subscriber("a")
        cluster.nodes[2].client().send(publish("a", "b", 0))
        equal(reader.next().topic, "a")
        large = os.urandom(3 << 20)  # many records of TLS, and more than one call
        cluster.nodes[2].client().send(publish("a", large, 0))
        check(reader.next().payload == large, "a large message")


@slow
@OWN
@memory(400)
def test_messages_cross_nodes():
    with Cluster() as cluster:
        for to, source in PAIRS:
            for qos in (0, 1, 2):
                topic = f"cross/{to}/{source}/{qos}"
                subscriber = cluster.nodes[to].subscriber((topic, qos))
                publisher = cluster.nodes[source].client()
                if qos:
                    acked(publisher, topic, "hello", qos)
                else:
                    publisher.send(publish(topic, "hello"))
                got = subscriber.next()
                equal((got.topic, got.payload, got.qos), (topic, b"hello", qos), topic)
                finish(subscriber, got)


@slow
@OWN
@memory(400)
def test_no_publish_after_a_suback_is_missed():
    with Cluster() as cluster:
        clients = [node.client() for node in cluster.nodes]
        for number in range(300):
            to, source = PAIRS[number % len(PAIRS)]
            topic = f"after/{number}"
            clients[to].send(subscribe(1, (topic, 1)))
            equal(clients[to].next().type, 9, "SUBACK")
            acked(clients[source], topic, str(number))
            got = clients[to].next()
            equal((got.topic, got.payload), (topic, str(number).encode()), topic)
            finish(clients[to], got)


@slow
@OWN
@memory(400)
def test_order_over_nodes():
    with Cluster() as cluster:
        subscriber = cluster.nodes[0].subscriber(("order", 1))
        publisher = cluster.nodes[2].client()
        for first in range(0, 2000, 50):
            publisher.send(*[publish("order", str(n), 1, n - first + 1)
                             for n in range(first, first + 50)])
            for _ in range(50):
                equal(publisher.next().type, 4, "PUBACK")
        for number in range(2000):
            got = subscriber.next()
            equal(int(got.payload), number, "order")
            finish(subscriber, got)


@slow
@OWN
@memory(400)
def test_retained_messages_are_on_all_nodes():
    with Cluster() as cluster:
        publisher = cluster.nodes[1].client()
        for number, reader in enumerate(cluster.nodes * 5):
            acked(publisher, "kept", str(number), retain=True)
            got = reader.subscriber("kept").next()
            equal((got.payload, got.retain), (str(number).encode(), 1), "retained")


@slow
@OWN
@memory(400)
def test_a_shared_group_has_members_on_all_nodes():
    with Cluster() as cluster:
        members = [node.subscriber(("$share/g/work", 1)) for node in cluster.nodes]
        publisher = cluster.nodes[0].client()
        for number in range(30):
            acked(publisher, "work", str(number))
        counts = []
        for member in members:
            counts.append(0)
            while member.data or member.readable(0.5):
                finish(member, member.next())
                counts[-1] += 1
        equal(sum(counts), 30, f"messages of the group, {counts}")
        check(min(counts) >= 5, f"each member gets its share: {counts}")


@slow
@OWN
@memory(400)
def test_what_a_dead_node_had_for_a_group_goes_to_other_members():
    with Cluster() as cluster:
        silent, works = [cluster.nodes[at].subscriber(("$share/g/work", 1)) for at in (0, 1)]
        publisher = cluster.nodes[2].client()
        for number in range(20):
            acked(publisher, "work", str(number))
        first = silent.next()  # it never acknowledges anything
        cluster.kill(0)
        got = set()

        def all_are_done():
            while works.data or works.readable(0.1):
                message = works.next()
                finish(works, message)
                got.add(message.payload)
            return len(got) == 20
        until(all_are_done, f"all messages, also {first.payload}", 3 * PATIENCE)


@OWN
@memory(400)
def test_a_session_goes_on_at_another_node():
    with Cluster() as cluster:
        first = cluster.nodes[0].client("moves", clean=False, properties=KEPT)
        equal(first.ask(subscribe(1, ("queue/#", 2))).type, 9, "SUBACK")
        publisher = cluster.nodes[2].client()
        acked(publisher, "queue/1", "one", 2)
        got = first.next()
        first.exchange(pubrec(got.packet_id), pubrel(got.packet_id))  # in the middle of QoS 2
        first.close()
        acked(publisher, "queue/2", "two", 2)
        second = cluster.nodes[1].client("moves", clean=False, properties=KEPT)
        equal(second.connack.present, 1, "session present")
        seen = []
        while len(seen) < 2:
            packet = second.next()
            if packet.type == 6:
                second.send(pubcomp(packet.packet_id))
                seen.append("released")
            else:
                seen.append(packet.payload)
                finish(second, packet)
        equal(sorted(map(str, seen)), ["b'two'", "released"], "what is left")


@OWN
@memory(400)
def test_a_takeover_by_another_node():
    with Cluster() as cluster:
        for number, (old, new) in enumerate(PAIRS * 3):
            clean = number % 2 == 0
            first = cluster.nodes[old].client(f"one{number}", clean=clean, properties=KEPT)
            second = cluster.nodes[new].client(f"one{number}", clean=clean, properties=KEPT)
            first.expect_end(0x8E)
            second.exchange(PINGREQ, PINGRESP)


@OWN
@memory(400)
def test_a_will_reaches_the_other_nodes():
    with Cluster() as cluster:
        watcher = cluster.nodes[2].subscriber(("will/#", 1))
        dying = cluster.nodes[0].socket()
        dying.send(connect("dying", will=("will/dying", "gone", 1, False, b"")))
        equal(dying.next().reason, 0, "CONNACK")
        dying.reset()
        got = watcher.next()
        equal((got.topic, got.payload), ("will/dying", b"gone"), "will")


@slow
@OWN
@memory(400)
def test_any_node_may_die():
    with Cluster() as cluster:
        for victim in range(3):
            cluster.kill(victim)
            left = [node for node in cluster.nodes if node]
            until(lambda left=left: serves(left), "the others go on", 3 * PATIENCE)
            cluster.start(victim)
            cluster.wait()


def sessions_of_dead_nodes_come_back(starts_at_once):
    with Cluster() as cluster:
        for victim in range(3):
            name, other = f"orphan{victim}", cluster.nodes[(victim + 1) % 3]
            cluster.nodes[victim].client(name, clean=False, properties=KEPT)
            cluster.kill(victim)
            if starts_at_once:
                cluster.start(victim)
            began = time.monotonic()
            client = other.socket()
            connack = client.ask(connect(name, clean=False, properties=KEPT))
            took = time.monotonic() - began
            equal((connack.reason, connack.present), (0, 1), "CONNACK")
            check(took < 1.8 * time_factor(), f"CONNACK after {took:.2f} s")
            if not starts_at_once:
                cluster.start(victim)
            cluster.wait()


@slow
@OWN
@memory(400)
def test_a_session_of_a_dead_node_is_soon_back():
    """Its earlier connection cannot answer, which its new node knows a second later."""
    sessions_of_dead_nodes_come_back(starts_at_once=False)


@slow
@OWN
@memory(400)
def test_a_session_of_a_node_that_starts_again_is_soon_back():
    """As under a service manager: its serve lease never lapses."""
    sessions_of_dead_nodes_come_back(starts_at_once=True)


@OWN
@memory(400)
def test_the_founder_may_die_as_soon_as_it_serves():
    with Cluster(start=False) as cluster:
        for index in range(3):
            cluster.start(index)
        cluster.nodes[0].wait_until_it_serves(3 * PATIENCE)
        acked(cluster.nodes[0].client(), "first", "kept", retain=True)
        cluster.kill(0)
        cluster.wait()
        left = cluster.nodes[1:]
        until(lambda: serves(left), "the others go on", 3 * PATIENCE)
        equal(left[0].subscriber("first").next().payload, b"kept", "what the dead node acked")


def serves(nodes):
    """A message from the first to the last, kept on the way."""
    try:
        subscriber = nodes[-1].subscriber(("alive", 1))
        acked(nodes[0].client(), "alive", "yes", retain=True)
        return subscriber.next().payload == b"yes"
    except Exception:  # noqa: BLE001: closed, refused or silent while it elects
        return False


if __name__ == "__main__":
    sys.exit(main(globals()))
