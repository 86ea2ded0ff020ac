"""Three nodes, one broker: what clients of one node get from clients of the others.

tests/scripts/cluster has the rules."""
import os
import sys

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import KEPT, acked, finish
from tools.testbed import PATIENCE, Cluster, check, equal, until
from tools.testbed.packets import PINGREQ, PINGRESP, publish, subscribe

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
def test_what_one_node_has_acknowledged_holds_on_the_others_at_once():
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
        for number, reader in enumerate(cluster.nodes * 5):
            acked(clients[1], "kept", str(number), retain=True)
            got = reader.subscriber("kept").next()
            equal((got.payload, got.retain), (str(number).encode(), 1), "retained")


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
