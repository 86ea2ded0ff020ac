"""Retained messages on their way to new subscriptions: large feeds, their cost, and races between
threads. The rules are in tests/scripts/retained."""
import os
import sys
import time

from tests.wire import bounds
from tests.wire.harness import OWN, brokers, main, measured, memory, slow
from tests.wire.messages import silent
from tests.wire.retained.helpers import retain, retain_many, retained_now
from tools.testbed import Node, check, elapse, equal, read_file, until
from tools.testbed.packets import (PINGREQ, connect, prop, puback, publish, subscribe, unsuback,
                                   unsubscribe)

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)
MANY = 10_000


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
@measured
def test_a_feed_that_waits_costs_nothing():
    """A client that does not ack: the broker sleeps."""
    with Node(1) as broker:
        retain_many(broker.client("p", 5), "wait", 100)
        client = broker.client("lazy", 5, properties=prop(0x21, 3)).subscribe(("#", 1))
        first = [client.next() for _ in range(3)]
        before = cpu_ticks(broker)
        elapse(1.5)
        bounds.seconds(cpu_ticks(broker) - before, 0.3, "CPU in 1.5 s of waiting")
        client.send(*[puback(got.packet_id) for got in first])
        for _ in range(97):
            client.send(puback(client.next().packet_id))
        silent(client)


@slow
@OWN
@memory(80)
@measured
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
        bounds.seconds(sorted(took)[-4], 0.25, "round trips during the feed")


@slow
@OWN
@memory(96)
@measured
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
        bounds.memory(grown, 4_000_000, "memory for a client that does not read")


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
@memory(64)
@measured
def test_many_new_subscriptions_do_not_make_retained_publishes_expensive():
    def cpu_seconds(filters):
        with Node(1) as broker:
            reader = broker.subscriber(*filters)
            before = broker.cpu_seconds()
            retain_many(broker.client(), "state", MANY)
            equal(len({reader.next().topic for _ in range(MANY)}), MANY, "topics that came")
            return broker.cpu_seconds() - before
    one, many = cpu_seconds(["state/+"]), cpu_seconds([f"state/{i}" for i in range(MANY)])
    bounds.seconds(many, 5 * one + 0.5, f"CPU with {MANY} subscriptions, bounded by that with one")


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
