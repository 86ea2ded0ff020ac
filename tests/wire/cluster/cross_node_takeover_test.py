"""One client id on three nodes: all connect at once, or one after the other within a QoS 2 flow."""
import os
import random
import signal
import sys

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import KEPT
from tools.testbed import Cluster, WireError, check, equal, until
from tools.testbed.packets import (PINGREQ, connect, puback, pubcomp, publish, pubrec, pubrel,
                                   subscribe)

PUBLISH, PUBREC, PUBREL, PUBCOMP, PINGRESP = 3, 5, 6, 7, 13
ROUNDS = 17
MOVES = 20


def is_over(client):
    """Whether the broker has closed the connection. Otherwise it answers."""
    client.send(PINGREQ)
    while (data := client.receive()) is not None:
        if data[0] >> 4 == PINGRESP:
            return False
    return True


@slow
@OWN
@memory(400)
def test_one_of_three_that_connect_at_once_stays():
    """Its session is the old one, and it alone gets what comes."""
    with Cluster() as cluster:
        first = cluster.nodes[0].client("one", clean=False, properties=KEPT)
        equal(first.ask(subscribe(1, ("queue", 1))).type, 9, "SUBACK")
        publisher = cluster.nodes[0].client()
        for number in range(ROUNDS):
            at_once = [node.socket() for node in cluster.nodes]
            for client in at_once:
                client.send(connect("one", clean=False, properties=KEPT))
            until(lambda: sum(not is_over(client) for client in at_once) == 1, "one stays")
            stays = next(client for client in at_once if not is_over(client))
            equal(publisher.ask(publish("queue", str(number), 1, 1)).type, 4, "PUBACK")
            got = stays.next()
            equal((got.type, got.payload), (PUBLISH, str(number).encode()), "the next message")
            stays.send(puback(got.packet_id))
            for client in at_once:
                client.close()


class Mover:
    """A client that keeps its state, and loses its connection at any moment of a QoS 2 flow."""

    def __init__(self, chance):
        self.chance = chance
        self.got = []
        self.unreleased = set()  # ids of messages that were received, and not released
        self.sent = 0
        self.open = {}  # by packet id: the payload, or None once PUBREC has come

    def begin(self, client):
        for packet_id, payload in self.open.items():
            client.send(pubrel(packet_id) if payload is None
                        else publish("out", payload, 2, packet_id, dup=True))

    def publish(self, client):
        self.sent += 1
        self.open[self.sent] = str(self.sent)
        client.send(publish("out", str(self.sent), 2, self.sent))

    def answer(self, client, packet):
        if packet.type == PUBLISH:
            if packet.packet_id not in self.unreleased:
                self.got.append(int(packet.payload))
            self.unreleased.add(packet.packet_id)
            client.send(pubrec(packet.packet_id))
        elif packet.type == PUBREL:
            self.unreleased.discard(packet.packet_id)
            client.send(pubcomp(packet.packet_id))
        elif packet.type == PUBREC:
            self.open[packet.packet_id] = None
            client.send(pubrel(packet.packet_id))
        elif packet.type == PUBCOMP:
            del self.open[packet.packet_id]

    def serve(self, client, packets):
        """So many packets, the last of which gets an answer or none."""
        for _ in range(packets - 1):
            self.answer(client, client.next())
        last = client.next()
        if self.chance.random() < 0.5:
            self.answer(client, last)


@slow
@OWN
@memory(400)
def test_qos_2_goes_on_at_another_node():
    """Both ways: nothing is lost, and nothing comes twice."""
    seed = random.randrange(1_000_000)
    chance = random.Random(seed)
    with Cluster() as cluster:
        reader = cluster.nodes[2].subscriber(("out", 2))
        publisher = cluster.nodes[1].client()
        mover = Mover(chance)
        client = cluster.nodes[0].client("moves", clean=False, properties=KEPT)
        equal(client.ask(subscribe(1, ("queue", 2))).type, 9, "SUBACK")
        for number in range(1, MOVES + 1):
            mover.publish(client)
            equal(publisher.ask(publish("queue", str(number), 2, number)).type, PUBREC)
            publisher.exchange(pubrel(number), pubcomp(number))
            mover.serve(client, chance.randint(1, 3))
            client.close()
            client = cluster.nodes[number % 3].client("moves", clean=False, properties=KEPT)
            equal(client.connack.present, 1, "session present")
            mover.begin(client)
        while len(mover.got) < MOVES or mover.open or mover.unreleased:
            mover.answer(client, client.next())
        check(is_over(client) is False, "the last connection stands")
        equal(mover.got, list(range(1, MOVES + 1)), f"what the session got (seed {seed})")
        told = []
        while len(told) < MOVES:
            packet = reader.next()
            if packet.type == PUBLISH:
                told.append(int(packet.payload))
                reader.send(pubrec(packet.packet_id))
            else:
                reader.send(pubcomp(packet.packet_id))
        reader.send(PINGREQ)
        while (packet := reader.next()).type != PINGRESP:
            if packet.type == PUBLISH:
                raise WireError(f"{packet.payload} came twice")
        equal(told, list(range(1, MOVES + 1)), f"what the session published (seed {seed})")


@OWN
@memory(400)
def test_a_node_that_stood_still_gives_nothing_new_to_a_connection_that_was_taken_over():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", 60)
        stopped, other = cluster.nodes[2], cluster.nodes[0]
        olds = [stopped.subscriber(("news", 1), name=f"moves{n}") for n in range(8)]
        publisher = other.client()
        os.kill(stopped.pid, signal.SIGSTOP)
        try:
            news = [other.socket() for _ in olds]
            for number, client in enumerate(news):
                client.send(connect(f"moves{number}"))
            for client in news:
                equal(client.next().reason, 0, "CONNACK")
            publisher.exchange(publish("news", "too new", 1, 1), puback(1))
        finally:
            os.kill(stopped.pid, signal.SIGCONT)
        for client in olds:
            while (data := client.receive()) is not None:
                check(data[0] >> 4 != PUBLISH, "a message that was published after the takeover")


if __name__ == "__main__":
    sys.exit(main(globals()))
