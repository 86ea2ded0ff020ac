"""Steps that the clients of many cases take: publish, receive and acknowledge, leave."""
import time

from tools.testbed import PATIENCE, check, elapse, equal
from tools.testbed.packets import (PINGREQ, PINGRESP, PUBLISH, disconnect, prop, puback, pubcomp,
                                   publish, pubrec, pubrel, suback, subscribe)

KEPT = prop(0x11, 600)


def leave(client, expiry=None):
    """A clean end; `expiry` 0 ends the session too."""
    if expiry is None:
        client.send(disconnect(client.version))
    else:
        client.send(b"\xe0\x07\x00\x05" + prop(0x11, expiry))
    client.expect_end()


def subscribe_all(client, *filters, codes):
    client.exchange(subscribe(9, *filters, version=client.version),
                    suback(9, *codes, version=client.version))


def publish_many(client, topic, payloads, qos=1, **options):
    """The reasons of the acks."""
    reasons = []
    for packet_id, payload in enumerate(payloads, 1):
        client.send(publish(topic, payload, qos, packet_id, client.version, **options))
        reasons.append(client.next().reason)
    return reasons


def acked(client, topic, payload, qos=1, packet_id=1, **options):
    """Published and acknowledged when it returns."""
    client.send(publish(topic, payload, qos, packet_id, client.version, **options))
    got = client.next()
    check(got.type == (4 if qos == 1 else 5) and got.reason < 0x80, f"the ack: {got.data.hex()}")
    if qos == 2:
        client.exchange(pubrel(packet_id), pubcomp(packet_id))


def finish(client, got):
    if got.qos == 1:
        client.send(puback(got.packet_id))
    elif got.qos == 2:
        client.exchange(pubrec(got.packet_id), pubrel(got.packet_id))
        client.send(pubcomp(got.packet_id))


def publish_batches(client, messages, window=100, patience=PATIENCE, **options):
    """Publishes each (topic, payload) at QoS 1, and returns the reasons of the acks."""
    reasons = []
    for first in range(0, len(messages), window):
        batch = messages[first:first + window]
        client.send(*(publish(*one, 1, at, client.version, **options)
                      for at, one in enumerate(batch, 1)))
        reasons += [client.next(patience).reason for _ in batch]
    return reasons


def store(client, topic, payloads, **options):
    """Like publish_batches() to one topic. Each message must be accepted for a receiver."""
    reasons = publish_batches(client, [(topic, one) for one in payloads], **options)
    equal([one for one in reasons if one], [], "reasons of the acks")


def numbers(count, first=0):
    return [b"%d" % number for number in range(first, first + count)]


def quiet(client):
    client.exchange(PINGREQ, PINGRESP)


def silent(client):
    """Nothing is on the way: a feed would have come in the rounds of several pings."""
    for _ in range(3):
        client.exchange(PINGREQ, PINGRESP)
        elapse(0.02)
    client.exchange(PINGREQ, PINGRESP)


def work(worker, count, reason=None):
    """The payloads of the next messages, each of which gets its ack."""
    payloads = []
    for _ in range(count):
        message = worker.next()
        worker.send(puback(message.packet_id, reason))
        payloads.append(message.payload)
    return payloads


def waiting(client, least=0):
    """What comes to a client that takes it, until each PUBREC has its PUBREL and two pings in a
    row are answered alone. `least`: so many are awaited; those of groups come after a commit."""
    payloads, alone, unreleased = [], 0, set()
    deadline = time.monotonic() + PATIENCE
    while alone < 2 or unreleased or len(payloads) < least:
        check(time.monotonic() < deadline or alone < 2,
              f"{len(payloads)} of {least} have come; no PUBREL for {unreleased}")
        got, alone = client.ask(PINGREQ), alone + 1
        while got.type != 13:
            if got.type == 3:
                payloads.append(got.payload.decode())
                if got.qos:
                    client.send((puback if got.qos == 1 else pubrec)(got.packet_id))
                if got.qos == 2:
                    unreleased.add(got.packet_id)
            elif got.type == 6:
                unreleased.discard(got.packet_id)
                client.send(pubcomp(got.packet_id))
            got, alone = client.next(), 0
        elapse(0.02)
    return payloads


def take(client, count):
    """The payloads of so many messages, each acknowledged to its end."""
    got, unreleased = [], set()
    while len(got) < count or unreleased:
        packet = client.next()
        if packet.type != PUBLISH:
            unreleased.remove(packet.packet_id)
            client.send(pubcomp(packet.packet_id))
            continue
        got.append(packet.payload.decode())
        client.send((puback if packet.qos == 1 else pubrec)(packet.packet_id))
        if packet.qos == 2:
            unreleased.add(packet.packet_id)
    return got


def gets(client, *payloads):
    for payload in payloads:
        got = client.next()
        equal(got.payload, payload)
        client.send(puback(got.packet_id))


def take_one(client, patience=PATIENCE):
    """The payload of the next message, which is acknowledged."""
    packet = client.next(patience)
    equal(packet.type, PUBLISH, f"the type of {packet.data[:60]}")
    if packet.qos:
        client.send(puback(packet.packet_id))
    return packet.payload
