"""A collector is away until its share of small disks is full, and loses nothing (P1, P9).

Needs the right to mount a tmpfs; it is skipped otherwise.
"""

import json
import os
import sys

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import leave, quiet, take_one
from tests.wire.storage.small_nodes import FULL, MB, PAYLOAD, SmallNodes, send
from tools.testbed import check, equal, run, until
from tools.testbed.packets import puback, publish

DISK_MB = 100


def collector(node):
    return node.client("collector", 4, clean=False)


class Device:
    """Publishes numbered readings, and remembers those that were acknowledged."""

    def __init__(self, node):
        self.client = node.client()
        self.sent = 0
        self.acknowledged = []
        self.answer = None

    def next_reading(self):
        self.sent += 1
        check(len(self.acknowledged) * PAYLOAD < DISK_MB * MB, "more than a disk is acknowledged")
        return self.sent.to_bytes(4) + os.urandom(PAYLOAD)

    def publish(self):
        """Returns True if the reading is acknowledged."""
        self.answer = self.client.ask(publish("readings", self.next_reading(), 1, 1))
        check(self.answer.reason in (0, FULL), f"reason code {self.answer.reason}")
        if self.answer.reason == 0:
            self.acknowledged.append(self.sent)
        return self.answer.reason == 0

    def store(self, megabytes):
        for _ in range(megabytes * MB // PAYLOAD):
            check(self.publish(), f"an early refusal: {self.answer.data}")

    def is_refused_by_collector(self):
        """Garbage counts as used until it is compacted, so the tenant may refuse at times, too."""
        while self.publish():
            pass
        return b"the session collector " in self.answer.data

    def publish_until_closed(self, node):
        """By MQTT 3. Some readings may pass first, because each compaction raises the share."""
        old = node.client(version=4)
        while True:
            old.send(publish("readings", self.next_reading(), 1, 1, 4))
            if (answer := old.receive()) is None:
                return
            equal(answer, puback(1))
            self.acknowledged.append(self.sent)


def is_named(site):
    _, out, _ = run("ctl", "--data", site.disks[0].data, "--json", "problems")
    problems = json.loads(out)["problems"]
    return any(one["kind"] == "backlog_grows" and "collector" in one["subject"] for one in problems)


def serves_other_topics(node, name):
    """The message needs room, because its receiver is away."""
    topic = f"other/{name}"
    leave(node.subscriber((topic, 1), version=4, name=name, clean=False))
    node.client(version=4).exchange(publish(topic, b"on", 1, 1, 4), puback(1))
    equal(take_one(node.client(name, 4, clean=False)), b"on")


@slow
@OWN
@memory(400)
def test_a_collector_that_was_away_until_its_share_was_full_gets_everything():
    with SmallNodes(DISK_MB, DISK_MB, DISK_MB) as site:
        leave(site.nodes[1].subscriber(("readings", 1), version=4, name="collector", clean=False))
        device = Device(site.nodes[0])
        device.store(4)
        site.kill(2)
        until(lambda: send(device.client, "jobs", 100) == 0, "two nodes go on", 30)
        device.store(4)
        site.start(2)
        site.cluster.wait_until_ready()
        device.store(14)
        until(lambda: is_named(site), "a problem names the collector", 60)
        device.store(4)

        site.await_rest(0)
        until(device.is_refused_by_collector, "a refusal names the collector", 60)
        for index, node in enumerate(site.nodes):
            device.publish_until_closed(node)
            serves_other_topics(node, f"lamp{index}")

        returned = collector(site.nodes[2])
        got = [int.from_bytes(take_one(returned)[:4]) for _ in device.acknowledged]
        equal(got, device.acknowledged, "the readings")
        quiet(returned)
        until(device.publish, "readings are accepted again", 30)
        equal(int.from_bytes(take_one(returned)[:4]), device.sent)
        site.await_service()
        until(lambda: not is_named(site), "the problem ends", 60)


if __name__ == "__main__":
    sys.exit(main(globals()))
