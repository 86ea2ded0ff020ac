"""Retained messages by the hundred: all reach a new subscriber, and the limits hold."""
import sys

from tests.wire.harness import OWN, brokers, main
from tools.testbed import Node, check, equal
from tools.testbed.packets import PINGREQ, PINGRESP, puback, publish

BOTH = brokers(1, 4)


def retain(publisher, topic, payload, packet_id=1, **options):
    """Stored when it returns: that is what the ack says."""
    version = publisher.version
    got = publisher.ask(publish(topic, payload, 1, packet_id, version, retain=True, **options))
    check((got.type, got.packet_id) == (4, packet_id) and got.reason < 0x80, f"{got.data.hex()}")


def topics_and_payloads(client, count):
    got = [client.next() for _ in range(count)]
    for packet in got:
        equal(packet.retain, 1, "retain flag")
    return sorted((p.topic, p.payload) for p in got)


@BOTH
def test_retained_hundreds_at_once(broker):
    """Home Assistant's discovery: every retained message of a wildcard, none missing."""
    publisher = broker.client()
    for i in range(600):
        publisher.send(publish(f"ha/{i % 7}/n{i}/config", f"{i}" * 50, 1, i + 1, retain=True))
    for i in range(600):
        check(publisher.next().packet_id == i + 1, "acks in order")
    for qos in (0, 1):
        client = broker.subscriber(("ha/+/+/config", qos))
        seen = {}
        for _ in range(600):
            got = client.next()
            seen[got.topic] = got.payload
            if got.qos:
                client.send(puback(got.packet_id))
        equal(len(seen), 600)
    publisher.send(*(publish(f"ha/{i % 7}/n{i}/config", "", 0, retain=True) for i in range(600)))
    publisher.exchange(PINGREQ, PINGRESP)


@OWN
def test_33_retained_bomb():
    """Over the limit of messages or bytes: 0x97, and what was there stays."""
    for limits in ({"mqtt.max_retained_messages": 100}, {"mqtt.max_retained_bytes": 20_000}):
        with Node(2, limits) as broker:
            client = broker.client()
            reasons = []
            for i in range(300):
                packet = publish(f"bomb/{i}", "x" * 300, 1, 1, retain=True)
                reasons.append(client.ask(packet).reason)
            stored = sum(reason < 0x80 for reason in reasons)
            check(10 <= stored <= 100, f"{stored} stored")
            equal(set(reasons) - {0x00, 0x10}, {0x97})
            late = broker.subscriber("bomb/+")
            equal(len(topics_and_payloads(late, stored)), stored)
            late.exchange(PINGREQ, PINGRESP)
            retain(client, "bomb/0", "")
            retain(client, "bomb/again", "x" * 300)


if __name__ == "__main__":
    sys.exit(main(globals()))
