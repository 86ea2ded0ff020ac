"""What happens between clients: keep alive, wills, takeover, shared subscriptions, loops."""
import sys
import time

from tests.wire import bounds
from tests.wire.harness import MB, OWN, brokers, main, measured, slow
from tests.wire.messages import leave
from tools.testbed import Node, check, equal, until
from tools.testbed.packets import (PINGREQ, PINGRESP, connect, puback, publish, suback, subscribe,
                                   unsuback, unsubscribe)

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)


# -- keep alive

@OWN
def test_keep_alive_of_the_server():
    with Node(1, {"mqtt.server_keep_alive_s": 1}) as broker:
        client = broker.client("told", 5, keep_alive=600)
        equal(client.connack.properties[0x13], 1, "server keep alive")
        old = broker.client("not told", 4, keep_alive=600)
        client.expect_end(0x8D)
        old.exchange(PINGREQ, PINGRESP)
    with Node(1, {"mqtt.max_keep_alive_s": 5}) as broker:
        equal(broker.client("a", 5, keep_alive=9).connack.properties[0x13], 5)
        equal(broker.client("b", 5, keep_alive=0).connack.properties[0x13], 5)
        check(0x13 not in broker.client("c", 5, keep_alive=4).connack.properties, "its own request")


@OWN
@measured
def test_connect_timeout():
    """Half-open sockets: nothing, a part of CONNECT, bytes that trickle in."""
    with Node(2, {"mqtt.connect_timeout_ms": 2500}) as broker:
        fine = broker.client("fine", 5)
        started = time.monotonic()
        silent, part, trickle = broker.socket(), broker.socket(), broker.socket()
        part.send(connect("never complete", 5)[:9])
        for byte in connect("x" * 60, 5)[:-1]:
            trickle.send(bytes([byte]))
        for client in (silent, part, trickle):
            client.expect_end()
            took = time.monotonic() - started
            check(took >= 2.4, f"{took:.2f} s for a connect timeout of 2.5 s")
            bounds.seconds(took, 6.8, "a connect timeout of 2.5 s")
        fine.exchange(PINGREQ, PINGRESP)
        until(lambda: broker.descriptors() < 60, "the sockets are closed")


# -- wills

WILL = ("will/it", "last words", 1, False, b"")


@BOTH
def test_will_after_an_abrupt_close(broker):
    for version in VERSIONS:
        watcher = broker.subscriber(("will/it", 1), version=version)
        for end in ("close", "reset", "garbage"):
            client = broker.client(f"will {end}", version, will=WILL)
            if end == "garbage":
                client.send(b"\0\0")
            elif end == "close":
                client.close()
            else:
                client.reset()
            got = watcher.next()
            equal((got.topic, got.payload, got.qos, got.retain), ("will/it", b"last words", 1, 0))
            watcher.send(puback(got.packet_id))
        watcher.close()


# -- takeover

@BOTH
def test_takeover_tells_the_old_connection(broker):
    """On one loop and across loops; the subscriptions of the old one are gone."""
    for version in VERSIONS:
        connections = [broker.client("taken", version)]
        connections[0].exchange(subscribe(1, "taken/x", version=version),
                                suback(1, 0, version=version))
        for _ in range(8):
            connections.append(broker.client("taken", version))
            connections[-2].expect_end(0x8E)
        last = connections[-1]
        last.subscribe("taken/fence")
        other = broker.client("", version)
        other.send(publish("taken/x", version=version), publish("taken/fence", version=version))
        last.expect(publish("taken/fence", version=version))
    broker.wait_for_log("Client taken .*session taken over")


@BOTH
def test_takeover_by_many_at_once(broker):
    """Of 40 connections with one id that come together exactly one survives, each gets an end."""
    name = f"rival-{broker.port}-{len(broker.log)}"  # of this run in the log
    rivals = [broker.socket(5) for _ in range(40)]
    for rival in rivals:
        rival.send(connect(name, 5))
    alive = []
    fence = broker.client("fence", 5)
    until(lambda: len(broker.logged(f"Client {name}.*taken over")) >= 39, "39 ends")
    fence.exchange(PINGREQ, PINGRESP)
    for rival in rivals:
        rival.send(PINGREQ)
        packets = []
        while True:
            data = rival.receive()
            if data is None or data == PINGRESP:
                break
            packets.append((data[0] >> 4, rival))
        if data:
            alive.append(rival)
    equal(len(alive), 1, "survivors")
    alive[0].exchange(PINGREQ, PINGRESP)


# -- shared subscriptions

def taken(clients, wanted, acks=True):
    """Payloads by client, once `wanted` messages have come, which a fence on each proves."""
    got = []
    for client in clients:
        client.send(PINGREQ)
        mine = []
        while True:
            packet = client.next()
            if packet.data == PINGRESP:
                break
            mine.append(packet)
            if packet.qos and acks:
                client.send(puback(packet.packet_id))
        got.append(mine)
    missing = wanted - sum(map(len, got))
    if missing > 0:
        more = taken(clients, missing, acks)
        got = [a + b for a, b in zip(got, more)]
    return got


@BOTH
def test_shared_subscription_distributes(broker):
    for version in VERSIONS[1:]:
        members = [broker.subscriber(("$share/g/sh/+", 1), version=version) for _ in range(4)]
        plain = broker.subscriber(("sh/+", 0), version=version)
        other = broker.subscriber(("$share/h/sh/#", 1), version=version)
        publisher = broker.client("", version)
        for start in range(1, 401, 100):
            publisher.send(*(publish("sh/x", str(i), 1, i, version)
                             for i in range(start, start + 100)))
            publisher.expect(*(puback(i) for i in range(start, start + 100)))
        wanted = [str(i).encode() for i in range(1, 401)]
        got = taken(members, 400)
        all_of_group = [p.payload for packets in got for p in packets]
        equal(sorted(all_of_group), sorted(wanted), "each message to one member")
        for packets in got:
            check(20 <= len(packets) <= 200, f"a fair part: {[len(p) for p in got]}")
            numbers = [int(p.payload) for p in packets]
            equal(numbers, sorted(numbers), "order within a member")
        equal([p.payload for p in taken([other], 400)[0]], wanted, "the other group")
        equal([p.payload for p in taken([plain], 400)[0]], wanted, "not shared")
        for client in [*members, plain, other]:
            leave(client)


# -- loops

@OWN
def test_suback_is_a_promise_across_loops():
    """1000 rounds: subscribe, wait for SUBACK, publish from connections of other loops at once."""
    with Node(4) as broker:
        publishers = [broker.client(f"p{i}", 5) for i in range(4)]  # one on each loop
        subscriber = broker.client("s", 5)
        for i in range(1000):
            topic = f"promise/{i}"
            name = topic if i % 3 else f"+/{i}"
            subscriber.exchange(subscribe(1, name), suback(1, 0))
            publishers[i % 4].send(publish(topic, "now"))
            subscriber.expect(publish(topic, "now"))
            if i % 2:
                subscriber.exchange(unsubscribe(2, name), unsuback(2, 0))


@OWN
def test_unsuback_is_a_promise_across_loops():
    with Node(4) as broker:
        publishers = [broker.client(f"p{i}", 5) for i in range(4)]
        subscriber = broker.client("s", 5)
        for i in range(200):
            subscriber.subscribe("stop")
            subscriber.exchange(unsubscribe(2, "stop"), unsuback(2, 0))
            publishers[i % 4].ask(publish("stop", "", 1, 1))
            subscriber.exchange(PINGREQ, PINGRESP)


@BOTH
def test_order_of_many_publishers(broker):
    """Each publisher's messages stay in order for every subscriber, on whatever loop it is."""
    receivers = [broker.subscriber("many/#", version=4) for _ in range(3)]
    publishers = [broker.client("", 4) for _ in range(6)]
    for start in range(0, 300, 50):
        for number, publisher in enumerate(publishers):
            publisher.send(*(publish(f"many/{number}", str(i), 0, version=4)
                             for i in range(start, start + 50)))
    for receiver in receivers:
        next_of = [0] * 6
        for _ in range(6 * 300):
            got = receiver.next()
            number = int(got.topic[5:])
            equal(int(got.payload), next_of[number], f"of publisher {number}")
            next_of[number] += 1


@slow
@OWN
@measured
def test_slow_reader_holds_others_up_for_a_bounded_time():
    """It blocks its publisher for slow_receiver_timeout_ms; then QoS 0 to it is dropped, memory
    stays where it is, and all others get everything in order."""
    for loops in (1, 4):
        with Node(loops, {"mqtt.slow_receiver_timeout_ms": 1000}) as broker:
            slow = broker.socket(4, receive_buffer=4096)
            slow.exchange(connect("slow", 4), "20 02 00 00")
            slow.subscribe("flood")
            quick = broker.subscriber("flood", version=4)
            bystander = broker.subscriber("calm", version=4)
            publisher = broker.client("", 4)
            payload = b"x" * 10_000
            before, started = broker.memory(), time.monotonic()
            for i in range(3000):
                publisher.send(publish("flood", str(i).encode() + b" " + payload, version=4))
                got = quick.next()
                equal(int(got.payload.split()[0]), i, "order of the quick one")
                if i % 500 == 0:
                    bystander.exchange(publish("calm", version=4), publish("calm", version=4))
            bounds.seconds(time.monotonic() - started, 20, "30 MB beside one slow reader")
            bounds.memory(broker.memory() - before, 32 * MB)
            until(lambda b=broker: b.alive(), "the node lives")


if __name__ == "__main__":
    sys.exit(main(globals()))
