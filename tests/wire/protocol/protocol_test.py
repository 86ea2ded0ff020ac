"""Packets of each version byte by byte, however they are cut, on one loop and across several."""
import sys

from tests.wire.harness import brokers, main, memory
from tools.testbed import WireError, check, equal
from tools.testbed.packets import (PINGREQ, PINGRESP, Packet, connect, prop, puback, pubcomp,
                                   publish, pubrec, pubrel, suback, subscribe, unhex, unsuback,
                                   unsubscribe, user)

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)


# -- CONNECT

def test_connect_of_31_ping_disconnect(broker):
    client = broker.socket(3)
    client.exchange("10 10 00 06 4d 51 49 73 64 70 03 02 00 3c 00 02 76 33", "20 02 00 00")
    client.exchange("c0 00", "d0 00")
    client.send(unhex("e0 00"))
    client.expect_end()


def test_connect_of_311_ping_disconnect(broker):
    client = broker.socket(4)
    client.exchange("10 0e 00 04 4d 51 54 54 04 02 00 3c 00 02 76 34", "20 02 00 00")
    client.exchange("c0 00", "d0 00")
    client.send(unhex("e0 00"))
    client.expect_end()


def test_connect_of_5_ping_disconnect(broker):
    client = broker.socket(5)
    connack = client.ask(unhex("10 0f 00 04 4d 51 54 54 05 02 00 3c 00 00 02 76 35"))
    equal((connack.type, connack.flags, connack.present, connack.reason), (2, 0, 0, 0))
    equal(connack.properties[0x21], 10_000, "receive maximum")
    equal(connack.properties[0x27], 16 << 20, "maximum packet size")
    equal(connack.properties[0x22], 10, "topic alias maximum")
    for absent in (0x12, 0x13, 0x24, 0x28, 0x29, 0x2A):
        check(absent not in connack.properties, f"property {absent:02x} goes without saying")
    client.exchange("c0 00", "d0 00")
    client.send(unhex("e0 00"))
    client.expect_end()


def test_connect_and_all_that_follows_in_one_write(broker):
    for version in VERSIONS:
        client = broker.socket(version)
        client.send(connect("at once", version), subscribe(7, ("at/once", 1), version=version),
                    publish("at/once", "x", version=version), PINGREQ)
        equal(client.next().type, 2, "CONNACK first")
        rest = sorted(client.receive() for _ in range(3))
        equal(rest, sorted([suback(7, 1, version=version), PINGRESP,
                            publish("at/once", "x", version=version)]))


def test_connect_byte_by_byte(broker):
    client = broker.socket(4)
    for byte in connect("slowly", 4) + subscribe(1, "slow", version=4) + PINGREQ:
        client.send(bytes([byte]))
    client.expect("20 02 00 00")
    equal(sorted([client.receive(), client.receive()]),
          sorted([suback(1, 0, version=4), PINGRESP]))


# -- PUBLISH

@BOTH
def test_qos_of_message_and_subscription(broker):
    """Each version, each QoS in, each QoS granted: the lower one is delivered, all acked."""
    for version in VERSIONS:
        receivers = [broker.subscriber((f"qos/{version}", granted), version=version)
                     for granted in range(3)]
        publisher = broker.client("", version)
        for qos in range(3):
            publisher.send(publish(f"qos/{version}", f"m{qos}", qos, 40 + qos, version))
            if qos == 1:
                publisher.expect(puback(41))
            elif qos == 2:
                publisher.expect(pubrec(42))
                publisher.exchange(pubrel(42), pubcomp(42))
            for granted, receiver in enumerate(receivers):
                got, lower = receiver.next(), min(qos, granted)
                equal((got.qos, got.payload, got.dup, got.retain),
                      (lower, f"m{qos}".encode(), 0, 0), f"v{version} {qos} for {granted}")
                equal(got.data, publish(f"qos/{version}", f"m{qos}", lower, got.packet_id, version))
                check((got.packet_id != 0) == (lower > 0), "a packet id where one belongs")
                if lower == 1:
                    receiver.send(puback(got.packet_id))
                elif lower == 2:
                    receiver.exchange(pubrec(got.packet_id), pubrel(got.packet_id))
                    receiver.send(pubcomp(got.packet_id))


def test_acks_come_in_the_order_of_publishes(broker):
    receiver = broker.subscriber(("order", 0))
    publisher = broker.client()
    out, back = [], []
    for packet_id in range(1, 301):
        qos = packet_id % 2 + 1
        out.append(publish("order", str(packet_id), qos, packet_id))
        back.append(puback(packet_id) if qos == 1 else pubrec(packet_id))
    publisher.send(*out)
    publisher.expect(*back)
    receiver.expect(*(publish("order", str(packet_id)) for packet_id in range(1, 301)))


@BOTH
def test_user_properties_keep_their_order(broker):
    before, after = (b"".join(user(f"k{i % 3}", f"{part}{i}") for i in range(20))
                     for part in "ab")
    rest = (prop(0x01, 1) + prop(0x03, "text/plain") + prop(0x08, "answer/here") +
            prop(0x09, b"\x00\xff\x01"))
    receiver = broker.subscriber(("props", 1))
    broker.client().send(publish("props", "body", 0, properties=before + rest + after))
    receiver.expect(publish("props", "body", 0, properties=before + rest + after))


@BOTH
def test_payload_sizes(broker):
    receiver = broker.subscriber(("size", 1), version=4)
    publisher = broker.client("", 4)
    for size in (0, 1, 120, 127, 128, 2047, 2048, 16383, 16384, 65535, 65536, 300_000,
                 (1 << 20) - 20):
        payload = bytes([size % 251]) * size
        publisher.send(publish("size", payload, 1, 3, 4))
        got = receiver.next()
        equal((len(got.payload), got.payload == payload), (size, True))
        receiver.send(puback(got.packet_id))
        publisher.expect(puback(3))


@BOTH
def test_small_packets_after_a_large_one(broker):
    """A packet that was larger than the read buffer leaves nothing behind."""
    for version in VERSIONS:
        client = broker.client("", version)
        client.exchange(publish("large", b"x" * 900_000, 1, 3, version),
                        puback(3, 0x10) if version == 5 else puback(3))
        client.exchange(PINGREQ, PINGRESP)
        for byte in PINGREQ:
            client.send(bytes([byte]))
        client.expect(PINGRESP)


# -- SUBSCRIBE

def test_suback_grants_what_was_asked(broker):
    for version in VERSIONS:
        client = broker.client("", version)
        client.exchange(subscribe(9, ("a", 0), ("b", 1), ("c/+/#", 2), version=version),
                        suback(9, 0, 1, 2, version=version))
        client.exchange(unsubscribe(10, "a", "none", version=version),
                        unsuback(10, 0x00, 0x11, version=version))


# -- limits

@memory(160)  # it is with the receiver, too
def test_maximum_packet_size_of_the_broker(broker):
    largest = (16 << 20) - 5 - len(string_and_properties("mine"))
    receiver = broker.subscriber("mine")
    publisher = broker.client()
    publisher.send(publish("mine", b"x" * largest))
    equal(len(receiver.next().payload), largest)
    publisher.send(publish("mine", b"x" * (largest + 1))[:5])
    publisher.expect_end(0x95)
    old = broker.client("", 4)
    old.send(publish("mine", b"x" * (17 << 20), version=4)[:5])
    old.expect_end()


def string_and_properties(topic):
    return publish(topic)[2:]


def test_ping_of_packet_class(broker):
    """The client's own reader: what it takes apart is what was put together."""
    packet = Packet(publish("t", "p", 1, 5, properties=user("a", "b") + prop(0x0B, 300)), 5)
    equal((packet.topic, packet.payload, packet.properties),
          ("t", b"p", {0x26: [(b"a", b"b")], 0x0B: [300]}))
    client = broker.client()
    try:
        client.exchange(PINGREQ, "d0 01")
    except WireError:
        return
    raise WireError("a wrong packet must be seen")


if __name__ == "__main__":
    sys.exit(main(globals()))
