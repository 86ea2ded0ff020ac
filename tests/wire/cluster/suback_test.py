"""After a SUBACK no node can miss the subscription, though one is slow."""
import random
import sys

from tests.wire.cluster.helpers import Nodes
from tests.wire.harness import OWN, main, memory, slow
from tools.testbed import PATIENCE, WireError, check, equal, until
from tools.testbed.packets import PUBACK, PUBLISH, SUBACK, puback, publish, subscribe

ROUNDS = 4
FILTERS = 60  # of a round, each published to by the two other nodes


def client_of(node):
    """Once it serves again: a node that others took for dead begins a new liveness epoch."""
    clients = []

    def serves():
        try:
            clients.append(node.client())
        except (WireError, OSError):
            return False
        return True
    until(serves, "it serves", 3 * PATIENCE)
    return clients[0]


class Round:
    """One subscriber, and a publisher on each other node."""

    def __init__(self, cluster, name, to):
        self.name = name
        self.reader = client_of(cluster.nodes[to])
        self.writers = {index: client_of(node) for index, node in enumerate(cluster.nodes)
                        if index != to}
        self.got = set()

    def subscribe(self):
        """Each filter is published to as soon as its SUBACK is there."""
        self.reader.send(*(subscribe(number, (f"{self.name}/{number}", 1))
                           for number in range(1, FILTERS + 1)))
        answered = 0
        while answered < FILTERS:
            packet = self.read(3 * PATIENCE)
            if packet.type != SUBACK:
                continue
            answered += 1
            equal(packet.codes, [1], "SUBACK")
            topic = f"{self.name}/{packet.packet_id}"
            for index, writer in self.writers.items():
                writer.send(publish(topic, str(index), 1, packet.packet_id))

    def read(self, patience):
        packet = self.reader.next(patience)
        if packet.type == PUBLISH:
            self.got.add((int(packet.payload), int(packet.topic.split("/")[-1])))
            self.reader.send(puback(packet.packet_id))
        return packet

    def acked(self):
        """Of a node whose clients are gone, only what it acked."""
        acked = set()
        for index, writer in self.writers.items():
            for _ in range(FILTERS):
                packet = writer.receive(3 * PATIENCE)
                if packet is None or packet[0] >> 4 != PUBACK:
                    break
                acked.add((index, int.from_bytes(packet[2:4], "big")))
        return acked

    def all_came(self):
        """The number of publishes that were acked."""
        acked = self.acked()
        while not acked <= self.got:
            try:
                self.read(PATIENCE)
            except WireError as error:
                raise WireError(f"{self.name}: {len(acked - self.got)} of {len(acked)} were "
                                f"missed, as {sorted(acked - self.got)[:5]}") from error
        return len(acked)


@slow
@OWN
@memory(400)
def test_one_node_hears_late():
    with Nodes() as nodes:
        for number in range(ROUNDS):
            to, late = random.sample(range(3), 2)
            one = Round(nodes.cluster, f"r{number}", to)
            # SUBACK needs serve leases, which hold up to a round trip of 250 ms.
            nodes.links.delay(late, 0.1)
            one.subscribe()
            nodes.links.delay(late, 0)
            check(one.all_came() >= FILTERS, "the other node acked all")


if __name__ == "__main__":
    sys.exit(main(globals()))
