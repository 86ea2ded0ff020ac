"""Nodes whose queues and disks a case fills."""
import os

from tests.wire.messages import KEPT, leave, publish_many, subscribe_all
from tools.testbed import LONG, Cluster, ask, equal
from tools.testbed.packets import prop, publish


class Site(Cluster):
    """Nodes that are ready. A single one has no cluster."""

    def __init__(self, count, env=None, preamble=""):
        super().__init__(count, settings=env, preamble=preamble, ready=True)

    def ask(self, *words):
        return ask(self.data(0), *words)

    def away(self, name, topic):
        client = self.back(name)
        subscribe_all(client, (topic, 1), codes=[1])
        leave(client)

    def back(self, name, properties=b""):
        return self.nodes[-1].client(name, clean=False, properties=KEPT + properties)

    def fill(self, count, seconds, size=100):
        """Publishes expiring messages to `a`, and returns the reasons of their acks."""
        writer = self.nodes[0].client()
        writer.send(*[publish("a", os.urandom(size), 1, n + 1, properties=prop(0x02, seconds))
                      for n in range(count)])
        return {writer.next(LONG).reason for _ in range(count)}

    def put(self, *payloads):
        equal(set(publish_many(self.nodes[0].client(), "a", payloads)), {0}, "acks")


def disk_bytes(directory):
    total = 0
    for place, _, names in os.walk(directory):
        for name in set(names) - {"BALLAST"}:  # it is free space
            try:
                total += os.stat(os.path.join(place, name)).st_blocks * 512
            except FileNotFoundError:  # a compaction has removed it
                pass
    return total
