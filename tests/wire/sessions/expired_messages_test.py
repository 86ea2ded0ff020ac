"""Expired messages give their room back, although no receiver asks for them."""
import json
import os
import sys

from tests.wire.harness import brokers, main, memory, on_one_and_three, slow
from tests.wire.messages import KEPT, gets, leave, publish_many, subscribe_all
from tools.testbed import LONG, Cluster, check, ctl, elapse, equal, until
from tools.testbed.packets import QUOTA, prop, publish


class Site(Cluster):
    """Nodes that are ready. A single one has no cluster."""

    def __init__(self, count, env=None, preamble=""):
        super().__init__(count, start=False, admin=True)
        for config in self.configs:
            config.write(seeds=self.seeds if count > 1 else None, preamble=preamble)
        self.start_all(env=env)
        self.wait_until_ready()

    def ask(self, *words):
        return json.loads(ctl(self.data(0), "--json", *words))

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

    def queued(self):
        return sum(one["queued"] for one in self.ask("clients")["clients"])

    def waiting(self):
        return sum(one["waiting"] for one in self.ask("queues")["queues"])


def disk_bytes(directory):
    total = 0
    for place, _, names in os.walk(directory):
        for name in set(names) - {"BALLAST"}:  # it is free space
            try:
                total += os.stat(os.path.join(place, name)).st_blocks * 512
            except FileNotFoundError:  # a compaction has removed it
                pass
    return total


LIVE = [b"%100d" % n for n in range(10)]


@slow
@on_one_and_three
def test_a_session(count):
    with Site(count, {"mqtt.max_queued_messages": 20}) as site:
        site.away("reader", "a")
        site.put(b"first")
        site.fill(19, 2)
        until(lambda: site.queued() == 1, "the expired messages have left")
        site.put(*LIVE)
        gets(site.back("reader"), b"first", *LIVE)


@slow
@on_one_and_three
def test_a_group(count):
    with Site(count, {"mqtt.max_group_bytes": 4096}) as site:
        site.away("reader", "$share/g/a")
        site.put(b"first")
        site.fill(50, 2)
        until(lambda: site.waiting() == 1, "the expired messages have left")
        site.put(*LIVE)
        gets(site.back("reader"), b"first", *LIVE)


@slow
@on_one_and_three
def test_a_declared_queue(count):
    with Site(count) as site:
        ctl(site.data(0), "declare", "jobs", "a", "--max-bytes", "4096")
        site.put(b"first")
        equal(site.fill(50, 3), {0, QUOTA}, "acks")
        site.stop()
        site.start_all()
        until(lambda: site.waiting() == 1, "the expired messages have left")
        site.put(*LIVE)
        gets(site.nodes[-1].subscriber(("$queue/jobs", 1)), b"first", *LIVE)


@slow
@on_one_and_three
def test_clients_that_return_do_not_read_their_expired_messages(count):
    """Such reads would delay others; tests/bench/expired.py measures that. Here the windows are
    full, so the messages can leave only without being read."""
    with Site(count) as site:
        names = [f"reader{n}" for n in range(20)]
        for name in names:
            site.away(name, "a")
        site.put(b"first")
        site.fill(50, 2)
        elapse(2)
        for name in names:
            equal(site.back(name, prop(0x21, 1)).next().payload, b"first")
        until(lambda: site.queued() == len(names), "the expired messages have left")


@slow
@brokers(None)
@memory(160)  # 16 MB arrive at once
def test_a_busy_node_gets_the_disk_of_a_few_large_messages_back():
    with Site(1) as site:
        store = site.data(0) + "/stores/inbox"
        site.away("reader", "a")
        site.fill(40, 6, 400_000)
        site.stop()
        check(disk_bytes(store) > 8e6, "the messages are on disk")
        site.start_all()
        until(lambda: site.put(b"busy") or disk_bytes(store) < 5e6, "the disk is free", LONG)


if __name__ == "__main__":
    sys.exit(main(globals()))
