"""Sessions that outlive their connection, statement by statement: what a clean start discards, what
their subscriptions say, what waits for them in which order, and their wills."""
import sys
import time

from tests.wire.harness import OWN, brokers, main, slow
from tests.wire.messages import leave, silent, waiting
from tests.wire.retained.helpers import retain
from tests.wire.sessions.helpers import clear, durable, send
from tests.wire.tenants.helpers import Lasting
from tools.testbed import Node, check, elapse, equal
from tools.testbed.packets import (disconnect, prop, puback, pubcomp, publish, pubrec, pubrel,
                                   suback, subscribe, user)

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)
SEND, IF_NEW, NEVER = 0x00, 0x10, 0x20  # Retain Handling


def with_expiry(seconds, reason=0):
    """DISCONNECT that changes the session expiry."""
    return b"\xe0\x07" + bytes([reason]) + b"\x05" + prop(0x11, seconds)


# -- clean start

@BOTH
def test_clean_start_discards_everything(broker):
    """Subscriptions, messages that wait, flows of both directions; CONNACK says so, and nothing of
    it comes back with a later session [MQTT-3.1.2-4, 3.2.2-2; 3.1.2-6, 3.2.2-1 of 3.1.1]."""
    for version in VERSIONS:
        clear(broker, "discards")
        watcher = broker.subscriber(f"discarded/out/{version}", version=version)
        client = durable(broker, "discards", version)
        client.subscribe(("discarded/+", 2), ("$share/d/discarded/s/x", 1))
        send(broker, "discarded/x", 1, "sent")
        send(broker, "discarded/x", 2, "received")
        sent, received = client.next(), client.next()
        client.exchange(pubrec(received.packet_id), pubrel(received.packet_id))
        out = publish(f"discarded/out/{version}", "old", 2, 9, version)
        client.exchange(out, pubrec(9))
        watcher.expect(publish(f"discarded/out/{version}", "old", version=version))
        leave(client)
        send(broker, "discarded/x", 1, "waits")
        client = broker.client("discards", version)
        equal(client.connack.present, 0, "session present")
        send(broker, "discarded/x", 1, "live")
        send(broker, "discarded/s/x", 1, "shared")
        equal(waiting(client), [], "on the clean connection")
        client.exchange(publish(f"discarded/out/{version}", "new", 2, 9, version), pubrec(9))
        watcher.expect(publish(f"discarded/out/{version}", "new", version=version))
        leave(client)
        client = durable(broker, "discards", version, present=0)
        send(broker, "discarded/x", 1, "late")
        equal(waiting(client), [], f"in a later session, after {sent.packet_id}")
        leave(client)
        clear(broker, "discards")
        watcher.close()


# -- subscriptions

@BOTH
def test_replacing_a_kept_subscription_loses_nothing(broker):
    """While a publisher goes on: each message once, in order, at one of the two QoS
    [MQTT-3.8.4-3, 4]."""
    for version in VERSIONS:
        clear(broker, "replaces")
        topic = f"kept/replaced/{version}"
        receiver, publisher = durable(broker, "replaces", version), broker.client("", version)
        receiver.subscribe((topic, 1))
        for i in range(30):
            publisher.send(*(publish(topic, str(20 * i + k), 1, k + 1, version) for k in range(20)))
            receiver.send(subscribe(i + 1, (topic, 1 + i % 2), version=version))
            seen, acked = [], 0
            while len(seen) < 20 or not acked:
                got = receiver.next()
                if got.type == 9:
                    acked += 1
                    equal((got.packet_id, got.codes), (i + 1, [1 + i % 2]))
                    continue
                seen.append(int(got.payload))
                receiver.send(puback(got.packet_id))
            equal(seen, list(range(20 * i, 20 * i + 20)), "each once, in order")
            publisher.expect(*(puback(k + 1) for k in range(20)))
        leave(receiver)


@BOTH
def test_retain_handling_of_kept_subscriptions(broker):
    """What is there is not new, on whatever connection it was made [MQTT-3.3.1-9..11]."""
    publisher = broker.client()
    for qos in (0, 1):
        retain(publisher, "kept/handling", "x", 1)
        clear(broker, "handles")
        client = durable(broker, "handles")
        for options, wanted in ((NEVER, []), (IF_NEW, []), (SEND, ["x"]), (SEND, ["x"]),
                                (IF_NEW, []), (NEVER, [])):
            client.exchange(subscribe(1, ("kept/handling", options | qos)), suback(1, qos))
            equal(waiting(client), wanted, f"options {options:02x}")
            leave(client)
            client = durable(broker, "handles", present=1)
            equal(waiting(client), [], "a connection is no SUBSCRIBE")
        clear(broker, "handles")
        client = durable(broker, "handles", present=0)
        client.exchange(subscribe(1, ("kept/handling", IF_NEW | qos)), suback(1, qos))
        equal(waiting(client), ["x"], "a new one")
        leave(client)
    retain(publisher, "kept/handling", "")


@BOTH
def test_overlapping_kept_subscriptions(broker):
    """One copy with the identifiers of all that match and the highest QoS, RETAIN kept if one asks
    for that; live, and from the queue [MQTT-3.3.4-2..4]."""
    clear(broker, "overlaps")
    client = durable(broker, "overlaps")
    client.exchange(subscribe(1, ("kept/over/#", 1), properties=prop(0x0B, 7)), suback(1, 1))
    client.exchange(subscribe(2, ("kept/over/+", 2 | 8), properties=prop(0x0B, 268435455)),
                    suback(2, 2))
    client.exchange(subscribe(3, ("kept/over/x", 0)), suback(3, 0))
    publisher = broker.client()
    for live in (True, False):
        if not live:
            leave(client)
        publisher.ask(publish("kept/over/x", "both", 2, 1, retain=True))
        publisher.exchange(pubrel(1), pubcomp(1))
        publisher.ask(publish("kept/over/x/deep", "one", 2, 2, retain=True))
        publisher.exchange(pubrel(2), pubcomp(2))
        if not live:
            client = durable(broker, "overlaps", present=1)
        both, one = client.next(), client.next()
        equal((both.payload, both.qos, both.retain, sorted(both.properties[0x0B])),
              (b"both", 2, 1, [7, 268435455]))
        equal((one.payload, one.qos, one.retain, one.properties[0x0B]), (b"one", 1, 0, [7]))
        client.exchange(pubrec(both.packet_id), pubrel(both.packet_id))
        client.send(pubcomp(both.packet_id), puback(one.packet_id))
        silent(client)
    leave(client)
    for topic in ("kept/over/x", "kept/over/x/deep"):
        retain(publisher, topic, "")


# -- what waits

@OWN
def test_properties_of_what_waits():
    """Byte for byte, in their order, after kill -9 too [MQTT-3.3.2-4, 15..18, 20]."""
    sent = (prop(0x01, 1) + prop(0x03, "application/x") + user("b", "1") + prop(0x08, "answer/é") +
            user("a", "2") + prop(0x09, bytes(range(256))) + user("b", "1") + user("", ""))
    with Lasting("[mqtt]\nallow_anonymous = true\n") as broker:
        client = durable(broker, "properties")
        client.exchange(subscribe(1, ("kept/props", 2), properties=prop(0x0B, 5)), suback(1, 2))
        leave(client)
        publisher = broker.client()
        publisher.exchange(publish("kept/props", "é", 1, 1, properties=sent), puback(1))
        publisher.exchange(publish("kept/props", "é", 2, 2, properties=sent), pubrec(2))
        publisher.exchange(pubrel(2), pubcomp(2))
        broker.kill()
        client = durable(broker, "properties", present=1)
        for qos in (1, 2):
            got, mine = client.next(), prop(0x0B, 5)  # the subscription's own
            check(got.data in [publish("kept/props", "é", qos, got.packet_id, properties=p)
                               for p in (sent + mine, mine + sent)], f"{got.data}")


@BOTH
def test_order_of_each_qos(broker):
    """Of three publishers at once, each mixing QoS 1 and 2: in the order of each publisher and QoS,
    for receivers without a session, with one, and with one whose client is away
    [MQTT-4.6.0-5, 6]."""
    count = 60
    for version in VERSIONS:
        clear(broker, "ordered")
        clear(broker, "ordered later")
        topic = f"kept/order/{version}"
        receivers = [broker.client("", version), durable(broker, "ordered", version)]
        later = durable(broker, "ordered later", version)
        for receiver in [*receivers, later]:
            receiver.subscribe((topic + "/+", 2))
        leave(later)
        publishers = [broker.client("", version), broker.client("", version),
                      durable(broker, f"orders {version}", version)]
        for start in range(0, count, 20):
            for number, publisher in enumerate(publishers):
                publisher.send(*(publish(f"{topic}/{number}", str(i), 1 + i % 2, i + 1, version)
                                 for i in range(start, start + 20)))
        for publisher in publishers:
            publisher.expect(*(pubrec(i + 1) if i % 2 else puback(i + 1) for i in range(count)))
            for i in range(1, count, 2):
                publisher.exchange(pubrel(i + 1), pubcomp(i + 1))
        receivers.append(durable(broker, "ordered later", version, present=1))
        for at, receiver in enumerate(receivers):
            seen, released = {}, 0
            while sum(map(len, seen.values())) < 3 * count or released < 3 * count // 2:
                got = receiver.next()
                if got.type == 6:
                    released += 1
                    receiver.send(pubcomp(got.packet_id))
                    continue
                equal(got.dup, 0)
                seen.setdefault((got.topic, got.qos), []).append(int(got.payload))
                receiver.send((puback if got.qos == 1 else pubrec)(got.packet_id))
            for number in range(3):
                for qos in (1, 2):
                    equal(seen[f"{topic}/{number}", qos], list(range(qos - 1, count, 2)),
                          f"receiver {at}, QoS {qos} of publisher {number}")
            silent(receiver)
        for client in [*receivers[1:], publishers[2]]:
            leave(client)
        clear(broker, f"orders {version}")


@BOTH
def test_too_large_for_a_kept_session(broker):
    """Dropped as if it had been sent: it holds no place of Receive Maximum, stops nothing behind
    it, and does not come to a connection that would take it [MQTT-3.1.2-24, 25]."""
    clear(broker, "too large")
    narrow = prop(0x27, 60) + prop(0x21, 1)
    client = durable(broker, "too large", properties=narrow).subscribe(("kept/size", 2))
    for live in (True, False):
        if not live:
            leave(client)
        for qos in (1, 2):
            send(broker, "kept/size", qos, "x" * 100, f"fits {qos}", "x" * 5000)
        if not live:
            client = durable(broker, "too large", properties=narrow, present=1)
        equal(waiting(client), ["fits 1", "fits 2"])
    leave(client)
    client = durable(broker, "too large", present=1)
    equal(waiting(client), [], "it was dropped for good")
    leave(client)
    # The same without a session, where each needs the place of the one before.
    client = broker.client("", 5, properties=narrow).subscribe(("kept/size", 1))
    send(broker, "kept/size", 1, "x" * 100, "a", "x" * 100, "b", "x" * 5000)
    equal(waiting(client), ["a", "b"])


@slow
@OWN
def test_what_was_sent_does_not_expire():
    """A PUBLISH that was sent is sent again after its expiry, with its identifier, and its flow
    goes to the end; one that was not sent is dropped [MQTT-4.3.3-7, 13, 3.3.2-5]."""
    with Node(2) as broker:
        client = durable(broker, "expired", properties=prop(0x21, 2)).subscribe(("kept/expires", 2))
        publisher = broker.client()
        for packet_id, qos in ((1, 1), (2, 2), (3, 1)):
            publisher.ask(publish("kept/expires", str(packet_id), qos, packet_id,
                                  properties=prop(0x02, 3)))
        publisher.exchange(pubrel(2), pubcomp(2))
        first = [client.next(), client.next()]
        client.reset()
        elapse(4.2)
        client = durable(broker, "expired", present=1)
        again = [client.next(), client.next()]
        equal([(p.packet_id, p.payload, p.qos, p.dup) for p in again],
              [(p.packet_id, p.payload, p.qos, 1) for p in first])
        client.send(puback(again[0].packet_id))
        client.exchange(pubrec(again[1].packet_id), pubrel(again[1].packet_id))
        client.send(pubcomp(again[1].packet_id))
        equal(waiting(client), [], "the third was never sent")


@BOTH
def test_negative_acks_are_the_end(broker):
    """What was acked with 0x80 or more is not sent again on the next connection, and its place is
    free [MQTT-4.4.0-2, 4.3.3-4]."""
    clear(broker, "negative")
    client = durable(broker, "negative", properties=prop(0x21, 2)).subscribe(("kept/negative", 2))
    for i in range(12):
        send(broker, "kept/negative", 1 + i % 2, str(i))
    for i in range(0, 12, 2):
        one, two = client.next(), client.next()
        equal((one.payload, two.payload, one.dup, two.dup),
              (str(i).encode(), str(i + 1).encode(), 0, 0), "each once")
        client.send(puback(one.packet_id, 0x80), pubrec(two.packet_id, 0x97))
    silent(client)
    leave(client)
    client = durable(broker, "negative", present=1)
    equal(waiting(client), [])
    leave(client)


# -- wills

@slow
@OWN
def test_wills_of_kept_sessions():
    """By the way in which the connection ends: none after DISCONNECT 0x00, though the session ends
    later; 0x04 waits for its delay or the session's end; a takeover cancels a delayed one, unless
    the session is discarded [MQTT-3.1.2-8, 3.1.2-10, 3.1.3-9]."""
    with Node(2) as broker:
        watcher = broker.subscriber("kw/#")
        born = {}  # surely before the delay of each will begins

        def willing(name, delay, expiry=60):
            clear(broker, name)
            born[name] = time.monotonic()
            return durable(broker, name, expiry=expiry,
                           will=(f"kw/{name}", "x", 1, False, prop(0x18, delay)))

        def comes(name, least, most):
            started = time.monotonic()
            equal(watcher.next().topic, f"kw/{name}")
            took = time.monotonic() - started
            check(took < most, f"{name}: {took:.1f} s")
            check(time.monotonic() - born[name] >= least, f"{name}: too early")
        for delay in (0, 1):  # no will, neither at the end of the session
            leave(willing("clean", delay, 1))
            client = willing("clean 2", delay)
            client.send(with_expiry(0))
            client.expect_end()
        willing("at once", 0).send(disconnect(5, 0x04))
        comes("at once", 0, 2)
        willing("delayed", 1).send(disconnect(5, 0x04))
        comes("delayed", 0.7, 5)
        willing("session ends", 60, 1).send(disconnect(5, 0x04))
        comes("session ends", 0.7, 5)
        willing("session ended", 60).send(with_expiry(0, 0x04))
        comes("session ended", 0, 2)
        old = willing("taken over", 1)
        new = durable(broker, "taken over", present=1)
        old.expect_end(0x8E)
        old = willing("discarded", 60)
        broker.client("discarded", 5)
        old.expect_end(0x8E)
        comes("discarded", 0, 2)
        old = willing("no delay", 0)
        durable(broker, "no delay", present=1)
        old.expect_end(0x8E)
        comes("no delay", 0, 2)
        elapse(2.5)
        silent(watcher)
        leave(new)


@BOTH
def test_shared_and_plain_have_their_own_identifiers(broker):
    """Two copies to one client: each has those of its subscription [MQTT-3.3.4-5]."""
    for kept in (False, True):
        clear(broker, "own ids")
        client = (durable if kept else Node.client)(broker, "own ids")
        client.exchange(subscribe(1, ("$share/ids/kept/ids", 1), properties=prop(0x0B, 4)),
                        suback(1, 1))
        client.exchange(subscribe(2, ("kept/ids", 1), properties=prop(0x0B, 9)), suback(2, 1))
        client.exchange(subscribe(3, ("kept/+", 1), properties=prop(0x0B, 11)), suback(3, 1))
        broker.client().exchange(publish("kept/ids", "x", 1, 1), puback(1))
        got = [client.next(), client.next()]
        equal(sorted(sorted(p.properties[0x0B]) for p in got), [[4], [9, 11]], f"kept: {kept}")
        client.send(*(puback(p.packet_id) for p in got))
        leave(client)


if __name__ == "__main__":
    sys.exit(main(globals()))
