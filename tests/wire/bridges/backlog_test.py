"""A bridge loses no acknowledged message: it collects from the start, waits, or sets it aside."""

import pathlib
import signal

from tests.wire.bridges.ends import Mosquitto, Near, client, deliver, subscriber, take
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.messages import publish_many
from tests.wire.setup.site import SetUpSite, table
from tools.testbed import PATIENCE, check, equal, free_ports, until
from tools.testbed.packets import QUOTA, publish
from tools.testbed.processes import freeze

DEAD = "dead:bridge:far"


def bridge(port, *topics, **keys):
    addresses = [f"127.0.0.1:{port}"]
    return table("bridge", name="far", addresses=addresses, topics=topics, retry_max_s=1, **keys)


def numbers(count):
    return [str(number) for number in range(count)]


def payloads(receiver, count):
    """The next different ones, because a reconnect repeats messages of QoS 1."""
    seen = {}
    while len(seen) < count:
        seen[take(receiver)[1]] = True
    return list(seen)


class Guarded(Mosquitto):
    """A Mosquitto whose ACL holds for all but the user `admin`."""

    def __init__(self, place, rules):
        self.acl = pathlib.Path(place, "acl")
        self.acl.write_text(f"{rules}\nuser admin\ntopic #\n")
        super().__init__(place, f"allow_anonymous true\nmax_queued_messages 0\nacl_file {self.acl}")

    def admin(self):
        return client(self.port, user_name="admin")

    def allow(self, rules):
        self.acl.write_text(f"{rules}\nuser admin\ntopic #\n")
        self.process.send_signal(signal.SIGHUP)


@OWN
def test_a_new_bridge_collects_beside_a_broker_that_does_not_answer():
    with folder() as place, Mosquitto(place) as far:
        there = subscriber(far.port, 5, ("t", 1))
        freeze(far.process.pid)
        try:
            near = Near(place, far.port, ["t"])
            reasons = publish_many(near.client(), "t", numbers(50))
        finally:
            far.process.send_signal(signal.SIGCONT)
        with near:
            equal(set(reasons), {0}, "the acks")
            equal(payloads(there, 50), numbers(50))


@OWN
def test_a_line_without_a_qos_keeps_that_of_the_publish():
    with folder() as place, Mosquitto(place) as far:
        there = subscriber(far.port, 5, ("t", 2))
        with SetUpSite(1, bridge(far.port, "t", paused=True)) as site:
            for qos in (1, 2):
                deliver(site.node.client(), "t", "waits", qos)
            site.ctl("bridge", "resume", "far")
            equal([take(there)[1:3] for _ in range(2)], [("waits", 1), ("waits", 2)])
            deliver(site.node.client(), "t", "live", 0)
            equal(take(there)[1:3], ("live", 0))


@slow
@OWN
def test_a_full_broker_of_mqtt_3_gets_everything_later():
    full = table("queue", name="q", filter="t", max_bytes=2000)
    with SetUpSite(1, full) as far:
        until(lambda: publish_many(far.node.client(), "t", [bytes(300)]) == [QUOTA], "it is full")
        there = subscriber(far.node.port, 5, ("t", 1))
        sent = [number * 300 for number in numbers(3)]
        with SetUpSite(1, bridge(far.node.port, "t out 1", protocol="3.1.1")) as near:
            until(lambda: near.node.logged("Bridge far: connected"), "the bridge is up")
            publish_many(near.node.client(), "t", sent)
            until(lambda: near.problems("bridge_failing"), "the problem", 60 + PATIENCE)
            far.ctl("purge", "q", "--yes")
            equal(payloads(there, 3), sent)
            equal(near.held()[DEAD], 0, "dead letters")


@OWN
def test_a_forbidden_topic_and_a_large_message_become_dead_letters():
    small = "[mqtt]\nmax_packet_size = 1000\n"
    with (
        folder() as place,
        Guarded(place, "topic good\ntopic in") as far,
        SetUpSite(1, small + bridge(far.port, "good", "bad", "in in 2 here/")) as near,
    ):
        until(lambda: near.node.logged("Bridge far: connected"), "the bridge is up")
        there, sender = subscriber(far.port, 5, ("good", 1)), near.node.client()
        for topic, qos in (("bad", 1), ("bad", 2), ("good", 1)):
            deliver(sender, topic, f"{topic} {qos}", qos)
        equal(take(there)[1], "good 1")
        until(lambda: near.held().get(DEAD) == 2, "the forbidden ones")
        deliver(client(far.port), "in", bytes(2000), 2)
        until(lambda: near.held()[DEAD] == 3, "the large one")
        reader = subscriber(near.node.port, 5, (f"$queue/{DEAD}", 1))
        letters = [take(reader)[:2] for _ in range(3)]
        equal(letters, [("bad", "bad 1"), ("bad", "bad 2"), ("here/in", "\0" * 2000)])
        until(lambda: DEAD in near.problems("dead_letters"), "the problem")
        equal(near.ask("bridges")["bridges"][0]["dropped"], 0)


@slow
@OWN
@memory(400)
def test_a_backlog_of_70_mib_arrives():
    port = free_ports(1)[0]
    with folder() as place, SetUpSite(1, bridge(port, "t out 1")) as near:
        sender = near.node.client()
        until(lambda: "$bridge/far" in near.ctl("route", "t"), "its route")
        publish_many(sender, "t", [number.ljust(1 << 20) for number in numbers(70)])
        equal(near.ask("client", id="$bridge/far")["client"][0]["queued"], 70)
        near.ctl("bridge", "pause", "far")
        with Mosquitto(place, port=port) as far:
            there = subscriber(far.port, 5, ("t", 1))
            near.ctl("bridge", "resume", "far")
            equal([one.strip() for one in payloads(there, 70)], numbers(70))


@slow
@OWN
def test_a_full_bridge_still_takes_messages_in_and_then_drains():
    little = {"node.queue_memory_bytes": str(1 << 20)}
    with (
        folder() as place,
        Guarded(place, "topic read #") as far,
        SetUpSite(1, bridge(far.port, "t both 1"), env=little) as near,
    ):
        until(lambda: near.node.logged("Bridge far: connected"), "the bridge is up")
        sender, kept = near.node.client(), []
        while len(kept) < 100_000:
            batch = [str(len(kept) + number) for number in range(100)]
            sender.send(*(publish("t", one, 1, 1 + at) for at, one in enumerate(batch)))
            acked = [one for one in batch if sender.next().reason == 0]
            kept += acked
            if len(acked) < len(batch):
                break
        check(len(kept) < 100_000, "the bridge is full")
        here = subscriber(near.node.port, 5, ("t", 1))
        deliver(far.admin(), "t", "in", 1)
        equal(take(here)[1], "in")
        there = subscriber(far.port, 5, ("t", 0))
        far.allow("topic #")
        equal(set(payloads(there, len(kept))), set(kept))
        equal(near.held()[DEAD], 0, "dead letters")
        until(lambda: publish_many(sender, "t", ["again"]) == [0], "publishes pass again")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
