"""Tenants share the memory and disk of stored state, and a publish is refused first or not at all.
The tenant `red` is greedy, and `blue` is modest."""
import os
import signal
import sys

from tests.wire.admin.queues import seen
from tests.wire.auth.guarded import user
from tests.wire.harness import main, memory, on_one_and_three, slow
from tests.wire.messages import KEPT, gets, leave, publish_many, subscribe_all
from tests.wire.sessions.backlog import Site, disk_bytes
from tools.testbed import LONG, ask, check, ctl, elapse, equal, until
from tools.testbed.packets import QUOTA, connect, prop, puback, publish, subscribe

TEN = [b"%d" % number for number in range(10)]


def resident(size):
    """For a retained message that takes memory, which a large payload does not."""
    return {"retain": True, "properties": prop(0x09, b"x" * size) if size > 1 else b""}


class Tenants(Site):
    def __init__(self, count, budget=0, settings=""):
        super().__init__(count, {"node.queue_memory_bytes": budget},
                         settings + user("red/u") + user("blue/u"))

    def login(self, tenant, name="", node=0, version=5, **options):
        return self.nodes[node].client(name, version, user_name=f"{tenant}/u", password="sesame",
                                       **options)

    def keep(self, tenant, name, *filters):
        """The connection of a persistent session."""
        client = self.login(tenant, name, -1, clean=False, properties=KEPT)
        if filters:
            subscribe_all(client, *[(one, 1) for one in filters], codes=[1] * len(filters))
        return client

    def blue_has_room(self):
        leave(self.keep("blue", "reader", "b"))
        equal(publish_many(self.login("blue"), "b", TEN), [0] * 10, "blue's acks")
        reader = self.keep("blue", "reader")
        gets(reader, *TEN)
        leave(reader, 0)

    def fill_with_retained(self):
        writer, number = self.login("red"), 0
        for size in (20_000, 1000, 1):
            while publish_many(writer, f"r/{number}", [b"x"], **resident(size)) != [QUOTA]:
                number += 1
                check(number < 1000, "red is never refused")

    def expect_red_within(self, budget):
        def reported():
            answer = ask(self.data(0), "usage", "--tenant", "red")
            return [one["held"] for one in answer["tenants"] if one["budget"] == "stored_memory"]
        elapse(2)  # the report is made once a second, and an older one would prove nothing
        held = until(reported, "red's row in the report", LONG)
        check(0 < held[0] <= budget, f"red holds {held[0]} bytes of memory")


def take_the_last_of_the_share(client):
    """A long filter is refused until the other nodes have reported the latest growth."""
    until(lambda: client.ask(subscribe(1, "x" * 3000)).data[-1] == 0, "a long filter", LONG)


@slow
@on_one_and_three
def test_absent_sessions_of_one_tenant_leave_room_to_another(count):
    with Tenants(count, 1 << 20) as site:
        for number in range(40):
            leave(site.keep("red", f"away{number}", "a"))
        writer, reasons = site.login("red"), []
        while QUOTA not in reasons and len(reasons) < 1200:
            writer.send(*[publish("a", b"x", 1, n + 1, properties=prop(0x02, 15))
                          for n in range(60)])
            reasons += [writer.next(LONG).reason for _ in range(60)]
        elapse(0.3)  # red's use is reported in intervals
        site.blue_has_room()
        check(450 < reasons.count(0) < 700, f"{reasons.count(0)} of red's messages were taken")
        until(lambda: publish_many(writer, "a", [b"x"]) == [0], "room after the expiry", LONG)


@slow
@on_one_and_three
def test_a_full_tenant_is_refused_first_and_can_drain(count):
    with Tenants(count, 1 << 20) as site:
        leave(site.keep("red", "away", "a"))
        site.fill_with_retained()
        site.blue_has_room()
        until(lambda: any(node.logged("red has used up its share") for node in site.nodes),
              "the log")
        site.wait_until_ready()
        here, worker = site.keep("red", "here", "a", "h"), site.keep("red", "worker", "$share/g/h")
        writer, large = site.login("red"), [one * 1000 for one in TEN]
        take_the_last_of_the_share(site.login("red"))
        until(lambda: publish_many(writer, "r/new", [b"x"], retain=True) == [QUOTA], "it is full")
        equal(publish_many(writer, "a", [b"refused"]), [QUOTA], "one receiver is absent")
        equal(publish_many(writer, "h", large), [0] * 10, "these pass through")
        gets(here, *large)
        gets(worker, *large)
        equal(publish_many(writer, "r/0", [b"y"], **resident(20_000)), [0x10], "a change")
        for number in range(5):
            equal(publish_many(writer, f"r/{number}", [b""], retain=True), [0x10], "clearing")
        until(lambda: publish_many(writer, "a", [b"again"]) == [0], "full service")
        gets(site.keep("red", "away"), b"again")


@slow
@on_one_and_three
def test_repeated_clears_of_a_retained_message_stay_within_the_budget(count):
    with Tenants(count, 1 << 20) as site:
        for number in range(50):
            leave(site.keep("red", f"away{number}", "r/0"))
        site.fill_with_retained()
        writer = site.login("red")
        writer.send(*[publish("r/0", b"", 1, n + 1, retain=True) for n in range(500)])
        reasons = [writer.next(LONG).reason for _ in range(500)]
        equal((reasons[0], reasons[-1]), (0, QUOTA), "the first and the last ack")
        site.expect_red_within(1 << 20)


@slow
@on_one_and_three
def test_delayed_messages_that_fall_due_stay_within_the_budget(count):
    budget, devices, each = 256 << 10, 20, 500
    with Tenants(count, budget) as site:
        for number in range(devices):
            leave(site.keep("red", f"away{number}", f"a/{number}"))
        writer, taken = site.login("red"), []
        for number in range(devices):
            writer.send(*[publish(f"$delayed/5/a/{number}", b"x", 1, n + 1) for n in range(each)])
            taken.append([writer.next(LONG).reason for _ in range(each)].count(0))
        check(sum(taken) < devices * each, "red is never refused")
        until(lambda: seen(site.data(0), "$delayed", "--tenant", "red")["counts"]["settled"]
              == sum(taken), "all have fallen due", LONG)
        site.expect_red_within(budget)
        for number, client in enumerate([site.keep("red", f"away{n}") for n in range(devices)]):
            gets(client, *[b"x"] * taken[number])


@slow
@on_one_and_three
def test_wills_do_not_grow_the_retained_messages_of_a_full_tenant(count):
    topics = [f"w/{number}" for number in range(200)]
    with Tenants(count, 1 << 20) as site:
        watcher = site.login("red")
        for topic in topics + ["w/status"]:
            equal(publish_many(watcher, topic, [b"online"], retain=True), [0x10], topic)
        subscribe_all(watcher, ("w/#", 0x20), codes=[0])  # without retained messages
        site.fill_with_retained()

        def die(topic, payload):
            site.login("red", will=(topic, payload, 0, True, b"")).close()
            equal(watcher.next(LONG).payload, payload, "the will")
        for size in (200, 450, 950, 1900):
            for topic in topics:
                die(topic, b"w" * size)
        site.expect_red_within(1 << 20)
        die("w/status", b"offline")
        subscribe_all(watcher, ("w/status", 0), codes=[0])
        equal(watcher.next(LONG).payload, b"offline", "the retained status")


@slow
@on_one_and_three
def test_wills_that_come_together_share_one_allowance(count):
    waits = "[mqtt]\nslow_receiver_timeout_ms = 5000\n"  # or a late watcher loses QoS 0
    with Tenants(count, 1 << 20, waits) as site:
        watcher = site.login("red")
        subscribe_all(watcher, ("w/#", 0), codes=[0])
        site.fill_with_retained()
        take_the_last_of_the_share(watcher)
        for node in range(count):  # each node begins the allowance when it first finds red full
            writer = site.login("red", node=node)
            until(lambda: publish_many(writer, "r/new", [b"x"], retain=True) == [QUOTA], "full")
        clients = [site.login("red", will=(f"w/{number}", b"w" * 1900, 0, True, b""))
                   for number in range(400)]
        site.nodes[0].process.send_signal(signal.SIGSTOP)  # so that it sees all ends at once
        try:
            for client in clients:
                client.close()
        finally:
            site.nodes[0].process.send_signal(signal.SIGCONT)
        for _ in clients:
            equal(len(watcher.next(LONG).payload), 1900, "each will is published")
        # All wills together are 0.9 MB. A replica that lags may admit its allowance a few times.
        site.expect_red_within(5 << 18)


@slow
@on_one_and_three
@memory(100)
def test_long_filters_count(count):
    with Tenants(count, 8 << 20) as site:
        for client in (site.login("red"), site.keep("red", "kept")):
            codes = [client.ask(subscribe(1, f"{number}/" + "x" * 60_000)).data[-1]
                     for number in range(150)]
            check(codes.count(0) < 50, f"{codes.count(0)} long filters were taken")
        site.blue_has_room()
        subscribe_all(site.login("red"), "$share/workers/jobs", codes=[0])


@slow
@on_one_and_three
def test_sessions_count(count):
    with Tenants(count, 1 << 20) as site:
        leave(site.keep("red", "old"))
        site.fill_with_retained()
        for number in range(1000):
            client = site.nodes[0].socket()
            reason = client.ask(connect(f"{number:0100}", 5, clean=False, properties=KEPT,
                                        user_name="red/u", password="sesame")).reason
            client.close()
            if reason != 0:
                break
        equal(reason, QUOTA, "CONNACK beyond the allowance")
        equal(site.keep("red", "old").connack.present, 1, "a session is resumed")
        site.login("red")
        site.blue_has_room()


@slow
@on_one_and_three
@memory(400)
def test_retained_messages_for_sessions_count(count):
    limit = "[tenant.red]\nTotalPersistentSessionSpaceBytes = 1_000_000\n"
    with Tenants(count, settings=limit) as site:
        payload = os.urandom(200_000)
        publish_many(site.login("red"), "/".join("a" * 7), [payload], retain=True)
        filters = ["/".join("+" if number >> bit & 1 else "a" for bit in range(7))
                   for number in range(128)]
        before = disk_bytes(site.data(0))
        readers = [site.keep("red", f"reader{number}", *filters) for number in range(3)]
        elapse(1)  # they do not acknowledge
        grown = disk_bytes(site.data(0)) - before
        check(grown < 10 << 20, f"the directory has grown by {grown} bytes")
        for number in (1, 2):
            site.login("red", f"reader{number}")  # a clean start ends the session
        gets(readers[0], *[payload] * 128)


@on_one_and_three
def test_presence_states_leave_the_retained_limit_alone(count):
    settings = '[tenant.red]\npresence = "state"\nTotalRetainTopics = 3\n'
    with Tenants(count, settings=settings) as site:
        for number in range(5):
            leave(site.keep("red", f"away{number}"))
        elapse(0.5)  # a state follows its CONNACK
        device = site.login("red", "device")
        equal([publish_many(device, f"online/{number}", [b"1"], retain=True)[0]
               for number in range(4)], [0x10] * 3 + [QUOTA], "acks")


@slow
@on_one_and_three
def test_a_full_queue_refuses_before_anybody_has_the_message(count):
    with Site(count) as site:
        ctl(site.data(0), "declare", "jobs", "a", "--max-bytes", "4096")
        check(QUOTA in publish_many(site.nodes[0].client(), "a", [b"x" * 500] * 10), "it is full")
        watcher = site.nodes[-1].subscriber(("a", 1))
        for attempt in range(5):
            old = site.nodes[attempt % count].client("old", 4, clean=False)
            old.send(publish("a", b"y" * 500, 2, 1, 4, retain=True))
            old.expect_end()
        ctl(site.data(0), "purge", "jobs", "--yes")
        late = site.nodes[0].subscriber(("a", 1))
        until(lambda: publish_many(site.nodes[0].client(), "a", [b"z" * 500]) == [0], "room")
        for client in (watcher, late):
            gets(client, b"z" * 500)


@on_one_and_three
def test_a_publisher_hears_if_every_receiver_has_dropped_its_message(count):
    with Site(count, {"mqtt.max_queued_messages": 2}) as site:
        site.away("reader", "a")
        writer = site.nodes[0].client()
        equal(publish_many(writer, "a", TEN[:3]), [0, 0, QUOTA])
        site.nodes[0].client(version=4).exchange(publish("a", b"x", 1, 1, 4), puback(1))
        site.away("other", "a")
        equal(publish_many(writer, "a", TEN[:3]), [0, 0, QUOTA])


if __name__ == "__main__":
    sys.exit(main(globals()))
