"""Retained messages on their way to new subscriptions: complete, at the client's pace, nothing
stale, to nobody's disadvantage."""
import os
import sys
import time

from tests.wire.harness import OWN, brokers, main, memory, sanitized, slow
from tests.wire.messages import silent
from tests.wire.retained.helpers import retain, retain_many, retained_now
from tests.wire.tenants.helpers import Lasting
from tools.testbed import Node, check, elapse, equal, read_file, until
from tools.testbed.packets import (PINGREQ, connect, prop, puback, publish, suback, subscribe,
                                   unsuback, unsubscribe)

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)
MANY = 10_000


def take_all(client):
    """The topics of what comes, finished, until two pings in a row are answered alone."""
    topics, quiet = set(), 0
    while quiet < 2:
        got, quiet = client.ask(PINGREQ), quiet + 1
        while got.type == 3:
            equal(got.retain, 1, "retained")
            client.send(puback(got.packet_id))
            topics.add(got.topic)
            got, quiet = client.next(), 0
        elapse(0.02)
    return topics


def cpu_ticks(broker):
    fields = read_file(f"/proc/{broker.pid}/stat").rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


@OWN
def test_many_are_delivered_completely():
    with Node(2) as broker:
        retain_many(broker.client("p", 5), "many", MANY)
        for version in VERSIONS:
            client = broker.subscriber(("#", 0), version=version)
            topics = {client.next().topic for _ in range(MANY)}
            equal(len(topics), MANY, "QoS 0")
            silent(client)
            client.close()
        client = broker.client("few", 5, properties=prop(0x21, 7)).subscribe(("#", 1))
        topics, waiting = set(), []
        while len(topics) < MANY:
            got = client.next()
            equal((got.qos, got.retain, got.dup), (1, 1, 0), "QoS 1")
            topics.add(got.topic)
            waiting.append(got.packet_id)
            check(len(waiting) <= 7, "over the receive maximum")
            if len(waiting) == 7 or len(topics) == MANY:
                client.send(*[puback(packet_id) for packet_id in waiting])
                waiting = []
        silent(client)
        equal(len(topics), MANY, "QoS 1")


@OWN
def test_a_feed_that_waits_costs_nothing():
    """A client that does not ack: the broker sleeps."""
    with Node(1) as broker:
        retain_many(broker.client("p", 5), "wait", 100)
        client = broker.client("lazy", 5, properties=prop(0x21, 3)).subscribe(("#", 1))
        first = [client.next() for _ in range(3)]
        before = cpu_ticks(broker)
        elapse(1.5)
        used = cpu_ticks(broker) - before
        check(used < 0.3, f"{used:.2f} s of CPU in 1.5 s of waiting")
        client.send(*[puback(got.packet_id) for got in first])
        for _ in range(97):
            client.send(puback(client.next().packet_id))
        silent(client)


@OWN
def test_live_messages_during_a_feed():
    """A topic that changes during a feed: the new value once, the old one not behind it."""
    with Node(2) as broker:
        publisher = broker.client("p", 5)
        count = 200
        retain_many(publisher, "live", count, "old")
        client = broker.client("c", 5, properties=prop(0x21, 5)).subscribe(("live/#", 1))
        held = [client.next() for _ in range(5)]
        for i in range(count):
            retain(publisher, f"live/{i}", "new" if i % 2 else "")
        seen = {got.topic: [got.payload] for got in held}
        client.send(*[puback(got.packet_id) for got in held])
        live = 0
        while live < count:
            got = client.next()
            if got.retain:  # the feed had its turn before this topic changed
                check(got.topic not in seen, f"{got.topic}: the old value comes first")
            live += not got.retain
            seen.setdefault(got.topic, []).append(got.payload)
            client.send(puback(got.packet_id))
        silent(client)
        for i in range(count):
            new = b"new" if i % 2 else b""
            check(seen[f"live/{i}"] in ([new], [b"old", new]), f"live/{i}: {seen[f'live/{i}']}")


@OWN
def test_delivered_live_is_not_fed_again():
    """A subscription that waits in line for its retained messages gets a new one only live."""
    with Node(2) as broker:
        publisher = broker.client("p", 5)
        retain_many(publisher, "first", 10)
        retain(publisher, "second", "old")
        client = broker.client("c", 5, properties=prop(0x21, 2)).subscribe(("first/#", 1))
        held = [client.next() for _ in range(2)]
        client.exchange(subscribe(2, ("second", 1)), suback(2, 1))
        retain(publisher, "second", "new")
        client.send(*[puback(got.packet_id) for got in held])
        seen = []
        while (b"new", 0) not in seen:
            got = client.next()
            client.send(puback(got.packet_id))
            if got.topic == "second":
                seen.append((got.payload, got.retain))
        silent(client)
        check(seen in ([(b"new", 0)], [(b"old", 1), (b"new", 0)]), f"second: {seen}")


@slow
@OWN
def test_unsubscribe_cancels_a_feed():
    with Node(1) as broker:
        publisher = broker.client("p", 5)
        retain_many(publisher, "cancel", 50)
        retain(publisher, "other", "x")
        client = broker.client("c", 5, properties=prop(0x21, 2))
        client.subscribe(("cancel/#", 1), ("other", 1))
        held = [client.next() for _ in range(2)]
        client.exchange(unsubscribe(2, "cancel/#"), unsuback(2, 0))
        client.send(*[puback(got.packet_id) for got in held])
        got = client.next()
        equal((got.topic, got.retain), ("other", 1), "the next in line")
        client.send(puback(got.packet_id))
        silent(client)


@BOTH
def test_unsubscribe_behind_subscribe(broker):
    """In one segment: they take effect one after the other, and nothing follows the UNSUBACK."""
    publisher = broker.client("p", 5)
    retain(publisher, "gone", "x")
    for i in range(20):
        client = broker.client(f"c{i}", 5)
        client.send(subscribe(1, ("gone", 0)), unsubscribe(2, "gone"))
        client.expect(suback(1, 0), publish("gone", "x", retain=True), unsuback(2, 0))
        silent(client)
        client.close()
    retain(publisher, "gone", "")


@slow
@OWN
@memory(80)
def test_a_large_feed_disturbs_nobody():
    """Round trips of others while 50,000 messages are fed to a client."""
    with Node(1) as broker:
        count = 50_000
        retain_many(broker.client("p", 5), "large", count)
        other = broker.subscriber("probe", name="probe")
        fed = broker.subscriber(("large/#", 0), name="fed")
        took = []
        for _ in range(count // 500):
            started = time.monotonic()
            other.exchange(publish("probe", "x"), publish("probe", "x"))
            took.append(time.monotonic() - started)
            for _ in range(500):
                equal(fed.next().type, 3, "PUBLISH")
        # Other work of the machine may delay one or the other; a feed would delay all.
        worst = sorted(took)[-4]
        check(worst < 0.25, f"round trips of {worst * 1000:.0f} ms during the feed")


@slow
@OWN
@memory(96)
def test_pings_of_a_client_that_is_fed():
    """PINGRESP waits behind what the socket holds, not behind the 20 MB that are due."""
    with Node(1) as broker:
        count = 20_000
        retain_many(broker.client("p", 5), "heavy", count, "x" * 1000)
        before = broker.memory()
        fed = broker.socket(5, receive_buffer=4096)
        equal(fed.ask(connect("fed", 5)).type, 2, "CONNACK")
        fed.subscribe(("heavy/#", 0))
        elapse(0.3)
        grown = broker.memory() - before
        fed.send(PINGREQ)
        taken = 0
        while fed.next().type == 3:
            taken += 1
        check(taken < count / 2, f"PINGRESP behind {taken} messages")
        for _ in range(taken, count):
            equal(fed.next().type, 3, "PUBLISH")
        check(sanitized() or grown < 4_000_000, f"{grown} bytes for a client that does not read")


@BOTH
def test_new_subscriptions_while_the_topic_changes(broker):
    """Whoever subscribes meanwhile gets at most one stored value, live ones in order, none left
    out from the first on, and the last one in the end."""
    publisher = broker.client("p", 5)
    retain(publisher, "moving", "0")
    number = 0
    for _ in range(50):
        clients = [broker.client("", 5) for _ in range(4)]
        for client in clients:
            client.send(subscribe(1, ("moving", 0)))
            publisher.send(*[publish("moving", str(number + i), retain=True)
                             for i in range(1, 21)])
            number += 20
        number += 1
        publisher.exchange(publish("moving", str(number), 1, 1, retain=True), puback(1))
        for client in clients:
            live, stored = [], []
            while number not in live + stored:
                got = client.next()  # a PUBLISH may overtake SUBACK
                if got.type == 3:
                    (stored if got.retain else live).append(int(got.payload))
            check(len(stored) <= 1, f"stored values {stored}")
            if live:
                equal(live, list(range(live[0], number + 1)), "live values")
                check(not stored or stored[0] >= live[0] - 1, f"a hole: {stored}, then {live}")
            client.close()
    retain(publisher, "moving", "")


def payloads(client, seen, wanted):
    """Adds what comes until `wanted` says that it is enough."""
    kinds = set()
    while not wanted(kinds):
        got = client.next()
        kinds.add(got.type)
        if got.type == 3:
            seen.append(got.payload.decode())
            if got.qos:
                client.send(puback(got.packet_id))


@BOTH
def test_a_message_is_live_or_retained(broker):
    """Not both, to whoever subscribes while it is published, also when the session is kept."""
    publisher = broker.client("p", 5)
    for options in ({}, {"clean": False, "properties": prop(0x11, 60)}):
        for qos in (0, 1):
            for i in range(6):
                clients = [broker.client(f"either{k}", 5, **options) for k in range(8)]
                for k, client in enumerate(clients):
                    client.send(subscribe(1, ("either", qos)))
                    publisher.send(publish("either", f"{i}.{k}", 1, k + 1, retain=True))
                for _ in clients:
                    equal(publisher.next().type, 4)
                seen_by = {client: [] for client in clients}
                for client, seen in seen_by.items():
                    payloads(client, seen, lambda kinds: 9 in kinds and f"{i}.7" in seen)
                elapse(0.15)  # a feed that waits for a live message goes on with the next tick
                for client, seen in seen_by.items():
                    client.send(PINGREQ)
                    payloads(client, seen, lambda kinds: 13 in kinds)
                    equal(len(set(seen)), len(seen), f"twice at QoS {qos}, {options}: {seen}")
                    client.exchange(unsubscribe(2, "either"), unsuback(2, 0))
                    client.close()
    retain(publisher, "either", "")


@OWN
def test_a_feed_beside_a_full_queue():
    """Fed messages take no place in the session's queue, and none is lost to it."""
    settings = {"mqtt.max_queued_messages": 10, "mqtt.slow_receiver_timeout_ms": 100}
    with Node(1, settings) as broker:
        publisher = broker.client("p", 5)
        for i in range(300):
            retain(publisher, f"mixed/{i}", "x", 0)
        client = broker.client("c", 5, properties=prop(0x21, 1)).subscribe(("busy", 1))
        publisher.send(*[publish("busy", str(i), 1, 1 + i) for i in range(11)])
        held = client.next()
        elapse(0.4)  # the client has become slow by now
        client.exchange(subscribe(2, ("mixed/#", 1)), suback(2, 1))
        elapse(0.1)
        client.send(puback(held.packet_id))
        busy, fed = [held.payload], set()
        while len(busy) < 11 or len(fed) < 300:
            got = client.next()
            if got.qos:
                client.send(puback(got.packet_id))
            if got.topic == "busy":
                busy.append(got.payload)
            else:
                fed.add(got.topic)
        equal(busy, [str(i).encode() for i in range(11)], "queue")
        silent(client)


@slow
@OWN
def test_a_feed_that_was_cut_begins_again():
    """A session that stays is owed its retained messages until it has them: over a connection that
    breaks, a takeover, and kill -9."""
    count, stays = 300, prop(0x21, 4) + prop(0x11, 600)
    with Lasting("[mqtt]\nallow_anonymous = true\n") as broker:
        publisher = broker.client("p", 5)
        retain_many(publisher, "cut", count)
        for cut in ("break", "takeover", "kill"):
            client = broker.client(cut, 5, clean=False, properties=stays).subscribe(("cut/#", 1))
            seen = {client.next().topic for _ in range(4)}
            if cut == "break":
                client.close()
            elif cut == "kill":
                broker.kill()
            client = broker.client(cut, 5, clean=False, properties=stays)
            equal(client.connack.present, 1, "session present")
            until(lambda: seen.update(take_all(client)) or len(seen) == count, f"all after {cut}")
            client.close()  # it has all: nothing is owed any more
            client = broker.client(cut, 5, clean=False, properties=stays)
            equal(take_all(client), set(), f"again after {cut}")


@OWN
@memory(64)
def test_many_new_subscriptions_do_not_make_retained_publishes_expensive():
    def cpu_seconds(filters):
        with Node(1) as broker:
            reader = broker.subscriber(*filters)
            before = broker.cpu_seconds()
            retain_many(broker.client(), "state", MANY)
            for _ in range(MANY):
                reader.next()
            return broker.cpu_seconds() - before
    one, many = cpu_seconds(["state/+"]), cpu_seconds([f"state/{i}" for i in range(MANY)])
    print(f"CPU with one subscription {one:.2f} s, with {MANY} {many:.2f} s")
    check(many < 5 * one + 0.5, "each publish costs a pass over the subscriptions")


@slow
@OWN
@memory(64)
def test_many_expire_at_once():
    with Node(1) as broker:
        publisher = broker.client("p", 5)
        for start in range(0, 25_000, 500):
            publisher.send(*[publish(f"burst/{i}", "x", 1, 1 + i - start, retain=True,
                                     properties=prop(0x02, 3))
                             for i in range(start, start + 500)])
            for _ in range(500):
                publisher.next()
        retain(publisher, "burst/kept", "x")
        until(lambda: retained_now(broker, "burst/#") == {"burst/kept": b"x"}, "all have expired")


if __name__ == "__main__":
    sys.exit(main(globals()))
