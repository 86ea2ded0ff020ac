"""Subscriptions that are replaced under load, many filters in one packet, and the longest names and
properties. The other rules are in tests/scripts/protocol."""
import sys

from tests.wire.harness import brokers, main
from tests.wire.retained.helpers import retain
from tools.testbed import equal
from tools.testbed.packets import (PINGREQ, PINGRESP, prop, puback, publish, suback, subscribe,
                                   unsuback, unsubscribe, user)

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)


@BOTH
def test_replacing_loses_nothing(broker):
    """While a publisher goes on, the subscription is replaced a hundred times: each message comes
    once and in order, at one of the two QoS [MQTT-3.8.4-3, 4]."""
    for version in VERSIONS:
        topic = f"replaced/{version}"
        receiver, publisher = broker.client("", version), broker.client("", version)
        receiver.subscribe((topic, 1))
        for i in range(1, 101):
            publisher.send(*(publish(topic, str(20 * i + k), 1, 20 * (i - 1) + k + 1, version)
                             for k in range(20)))
            receiver.send(subscribe(i, (topic, i % 2), version=version))
            seen, acked = [], 0
            while len(seen) < 20 or not acked:
                got = receiver.next()
                if got.type == 9:
                    acked += 1
                    equal((got.packet_id, got.codes), (i, [i % 2]))
                    continue
                seen.append(int(got.payload))
                if got.qos:
                    receiver.send(puback(got.packet_id))
            equal(seen, list(range(20 * i, 20 * i + 20)), "each once, in order")
            for _ in range(20):
                equal(publisher.next().type, 4, "PUBACK")


def test_many_filters_are_many_subscriptions(broker):
    """In one SUBSCRIBE as in several: codes in order, good ones beside bad ones, the later of two
    equal ones holds [MQTT-3.8.4-5..7, 3.9.3-1]."""
    for version in VERSIONS:
        bad = 0x8F if version == 5 else 0x80
        client, publisher = broker.client("", version), broker.client("", version)
        client.exchange(subscribe(5, ("mf/a", 2), ("mf/#/x", 0), ("mf/b", 0), ("mf/+/", 1),
                                  ("mf/a", 0), ("$share/g/a/#b", 2), version=version),
                        suback(5, 2, bad, 0, 1, 0, bad, version=version))
        publisher.ask(publish("mf/a", "x", 1, 1, version))
        client.expect(publish("mf/a", "x", version=version))
        publisher.ask(publish("mf/q/", "y", 2, 2, version))
        publisher.ask(b"\x62\x02\x00\x02")
        got = client.next()
        equal((got.topic, got.qos), ("mf/q/", 1))
        client.send(puback(got.packet_id))
        client.exchange(unsubscribe(6, "mf/a", "mf/#/x", "mf/c", "mf/b", "mf/a", version=version),
                        unsuback(6, 0, 0x8F, 0x11, 0, 0x11, version=version))
        client.exchange(PINGREQ, PINGRESP)


def test_longest_names(broker):
    """65,535 bytes pass whole, in topic, filter, retained message and response topic
    [MQTT-4.7.3-3]."""
    longest = "l" * 65535
    for version in VERSIONS:
        client = broker.client("", version)
        client.exchange(subscribe(1, longest, version=version), suback(1, 0, version=version))
        out = publish(longest, "x", version=version)
        client.exchange(out, out)
        client.exchange(unsubscribe(2, longest, version=version), unsuback(2, 0, version=version))
    accented = "\u00e9" * 32767 + "x"
    client = broker.subscriber(accented)
    out = publish(accented, "y", properties=prop(0x08, accented) + user("k", accented))
    client.exchange(out, out)


def test_properties_go_through_unchanged(broker):
    """All that a receiver may see, byte for byte and in order, also of what is retained and of what
    waited in the queue [MQTT-3.3.2-4, 15..18, 20]."""
    sent = (prop(0x01, 1) + prop(0x03, "application/x;v=\u00e9") + user("b", "1") +
            prop(0x08, "answer/to/\u00e9") + user("a", "2") + prop(0x09, bytes(range(256))) +
            user("b", "1") + user("", ""))
    client = broker.client("props", 5, properties=prop(0x21, 1)).subscribe(("pr/+", 1))
    publisher = broker.client()
    for packet_id in (1, 2, 3):
        publisher.exchange(publish("pr/x", "x", 1, packet_id, properties=sent), puback(packet_id))
    for _ in range(3):
        got = client.next()
        equal(got.data, publish("pr/x", "x", 1, got.packet_id, properties=sent))
        client.send(puback(got.packet_id))
    retain(publisher, "pr/kept", "x", properties=sent)
    late = broker.subscriber("pr/kept")
    late.expect(publish("pr/kept", "x", retain=True, properties=sent))
    retain(publisher, "pr/kept", "")


if __name__ == "__main__":
    sys.exit(main(globals()))
