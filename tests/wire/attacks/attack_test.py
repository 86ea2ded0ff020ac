"""What the internet sends. Each case is a class of attack with a stated reply; the runner checks
after each that the node lives and that a client that has nothing to do with it is served.

The numbers are those of the project's list of attack classes.
"""
import struct
import sys
import threading
import time

from tests.wire import bounds
from tests.wire.harness import MB, OWN, Bystander, brokers, main, measured, memory, slow
from tools.testbed import Node, WireError, check, equal, until
from tools.testbed.packets import (KINDS, PINGREQ, PINGRESP, block, connect, disconnect, frame,
                                   prop, puback, pubcomp, publish, pubrec, pubrel, string, suback,
                                   subscribe, u16, unhex, unsubscribe, user, varint)

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)
MALFORMED, PROTOCOL_ERROR = 0x81, 0x82


def refused(broker, packet, reason=None, version=5):
    """A connected client sends `packet` and is put out: with `reason`, or any when None."""
    client = broker.client("", version)
    client.send(packet)
    if version == 5:
        last = client.next()
        equal(last.type, 14, f"DISCONNECT after {packet[:40].hex(' ')}")
        check(last.reason >= 0x80 and reason in (None, last.reason),
              f"reason {last.reason:02x} after {packet[:40].hex(' ')}")
    client.expect_end()
    client.close()


def refused_unconnected(broker, packet):
    """As the first bytes of a connection: the end, without a CONNACK that accepts."""
    client = broker.socket()
    client.send(packet)
    answer = client.receive()
    if answer is not None:
        check(answer[0] == 0x20 and answer[3] != 0, f"accepted: {packet[:40].hex(' ')}")
        client.expect_end()
    client.close()


# -- framing

@BOTH
def test_01_remaining_length(broker):
    for packet in ("10ffffffff01", "10ffffffff7f", "108000", "1080808000"):
        refused_unconnected(broker, unhex(packet))
    for version in VERSIONS:
        for packet in ("30ffffffff01", "c0808000", "c08000", "ffffffffffff", "30ffffff8001"):
            refused(broker, unhex(packet), MALFORMED, version)


@OWN
@measured
def test_02_huge_length_before_authentication():
    """1000 sockets announce 256 MB: each is closed at once, and costs nothing."""
    with Node(2) as broker:
        before = broker.memory()
        clients = [broker.socket() for _ in range(1000)]
        for client in clients:
            client.send(unhex("10ffffff7f") + b"\0" * 100)
        for client in clients:
            client.expect_end()
        bounds.memory(broker.memory() - before, 3 * MB, "memory for what was announced")
        Bystander(broker).well()


@OWN
@measured
def test_02_large_connects_that_never_end():
    """What may be sent before authentication is bounded a connection."""
    with Node(2) as broker:
        before = broker.memory()
        clients = [broker.socket() for _ in range(100)]
        head = unhex("10") + varint(250_000) + connect("x")[2:]
        for client in clients:
            client.send(head)
        bounds.memory(broker.memory() - before, 8 * MB, "memory for what was announced")
        Bystander(broker).well()


@BOTH
def test_03_first_packet_is_not_connect(broker):
    for first in range(0x100):
        if first >> 4 != 1:
            refused_unconnected(broker, frame(first, b"\0\x04MQTT\x04\x02\0\0\0\0"))
    for flags in range(1, 16):
        refused_unconnected(broker, bytes([0x10 | flags]) + connect("flags")[1:])


@BOTH
def test_03_packets_that_only_a_server_sends(broker):
    for version in VERSIONS:
        for packet in ("20020000", "20030000 00", "9003000100", "900400010000", "b0020001",
                       "b00400010000", "d000", "0000"):
            refused(broker, unhex(packet), None, version)
    for version in (3, 4):
        refused(broker, unhex("f000"), None, version)
    refused(broker, unhex("f000"), None)


@BOTH
def test_04_second_connect(broker):
    """The end with a protocol error; the will is published."""
    watcher = broker.subscriber("second/will")
    for version in VERSIONS:
        client = broker.client("second", version, will=("second/will", "x", 0, False, b""))
        client.send(connect("second", version))
        client.expect_end(PROTOCOL_ERROR)
        watcher.expect(publish("second/will", "x"))


@BOTH
def test_05_flags_of_the_fixed_header(broker):
    bodies = {0x40: u16(1), 0x50: u16(1), 0x62: u16(1), 0x70: u16(1), 0xC0: b"", 0xE0: b"",
              0x82: u16(1) + string("a") + b"\0", 0xA2: u16(1) + string("a")}
    for version in VERSIONS[1:]:
        for right, body in bodies.items():
            if version == 5 and right in (0x82, 0xA2):
                body = body[:2] + b"\0" + body[2:]
            for flags in range(16):
                if flags != right & 15:
                    refused(broker, frame(right & 0xF0 | flags, body), MALFORMED, version)
        properties = b"\0" if version == 5 else b""
        for first in (0x36, 0x37, 0x3E, 0x3F, 0x38, 0x39):  # QoS 3, DUP with QoS 0
            body = string("a") + (b"\0\1" if first & 6 else b"") + properties
            refused(broker, frame(first, body), MALFORMED, version)


def test_06_truncation_at_every_byte(broker):
    """Each packet cut short inside, with a length that fits: refused, or valid in itself."""
    properties = prop(0x01, 1) + prop(0x08, "answer") + user("k", "v")
    for version in (4, 5):
        five = version == 5
        whole = [publish("topic/name", "payload", 1, 9, version, properties=properties if five else
                         b""),
                 subscribe(3, ("a/b", 1), ("c/#", 2), version=version,
                           properties=prop(0x0B, 300) if five else b""),
                 unsubscribe(4, "a/b", "c/#", version=version),
                 puback(5, 0x10 if five else None), pubrel(6, 0x92 if five else None)]
        for packet in whole:
            body = packet[2:]
            for size in range(len(body)):
                client = broker.client("", version)
                client.send(frame(packet[0], body[:size]), PINGREQ)
                while True:  # an answer and PINGRESP, or the end
                    data = client.receive()
                    if data is None or data == PINGRESP:
                        break
                client.close()
        packet = connect("client", version, keep_alive=9, user_name="user", password="word",
                         properties=prop(0x21, 9) + user("a", "b") if five else b"",
                         will=("will/topic", "payload", 1, False, prop(0x18, 1) if five else b""))
        for size in range(len(packet) - 2):
            refused_unconnected(broker, frame(0x10, packet[2:2 + size]))


@BOTH
def test_07_inner_length_beyond_the_frame(broker):
    for version in (4, 5):
        for body in (u16(200) + b"topic", u16(0xFFFF) + b"t" * 60):
            refused(broker, frame(0x30, body), MALFORMED, version)
    refused(broker, frame(0x30, string("t") + b"\x7f" + b"\x01\x01"), MALFORMED)
    refused(broker, frame(0x30, string("t") + b"\xff\xff\xff\x7f"), MALFORMED)
    refused(broker, frame(0x30, string("t") + block(b"\x26" + u16(50) + b"k")), MALFORMED)
    refused(broker, frame(0x82, u16(1) + b"\0" + u16(90) + b"filter\0"), MALFORMED)
    refused(broker, frame(0xA2, u16(1) + b"\0" + u16(90) + b"filter"), MALFORMED)
    good = connect("client", 5, user_name="user")
    refused_unconnected(broker, frame(0x10, good[2:-6] + u16(300) + b"user"))


# -- properties and strings

def test_08_properties_out_of_place(broker):
    """Every identifier that a packet does not know, unknown ones, and pairs of singletons."""
    values = {"B": 1, "H": 1, "I": 1, "v": 1, "s": "s"}

    def encoded(identifier):
        if KINDS[identifier] == "p":
            return user("k", "v")
        return prop(identifier, values[KINDS[identifier]])
    known = {"publish": {0x01, 0x02, 0x03, 0x08, 0x09, 0x23, 0x26},
             "subscribe": {0x0B, 0x26}, "disconnect": {0x11, 0x1C, 0x1F, 0x26},
             "puback": {0x1F, 0x26}}
    packets = {"publish": lambda p: publish("t", properties=p),
               "subscribe": lambda p: subscribe(1, "t", properties=p),
               "disconnect": lambda p: frame(0xE0, b"\0" + block(p)),
               "puback": lambda p: frame(0x40, u16(1) + b"\0" + block(p))}
    for name, make in packets.items():
        for identifier in KINDS:
            if identifier not in known[name]:
                refused(broker, make(encoded(identifier)))
            elif identifier != 0x26 and name != "disconnect":
                refused(broker, make(encoded(identifier) * 2), PROTOCOL_ERROR)
        for unknown in (b"\x00\x01", b"\x04\x01", b"\x7f\x01", b"\xff\x7f\x01"):
            refused(broker, make(unknown), MALFORMED)


def test_08_values_of_properties(broker):
    for packet in (publish("t", properties=prop(0x01, 2)),
                   subscribe(1, "t", properties=b"\x0b\x00"),
                   publish("t", properties=prop(0x08, "a/#")),
                   publish("t", properties=prop(0x08, "")),
                   frame(0xE0, b"\0" + block(prop(0x11, 5)))):  # expiry raised from 0
        refused(broker, packet, PROTOCOL_ERROR)
    refused(broker, publish("t", properties=prop(0x23, 0)), 0x94)
    refused(broker, subscribe(1, "t", properties=b"\x0b\xff\xff\xff\xff\x01"), MALFORMED)
    refused(broker, publish("t", properties=prop(0x0B, 1)), PROTOCOL_ERROR)
    for bad in (prop(0x21, 0), prop(0x27, 0), prop(0x17, 2), prop(0x19, 2), prop(0x21, 5) * 2,
                prop(0x16, "data"), prop(0x23, 1), b"\x21\x00"):
        refused_unconnected(broker, connect("bad", 5, properties=bad))


@measured
def test_09_thousands_of_user_properties(broker):
    """1024 of them pass; more are refused with 0x97, in any packet, at no cost."""
    receiver = broker.subscriber("storm")
    many = user("", "") * 1024
    publisher = broker.client()
    publisher.send(publish("storm", properties=many))
    receiver.expect(publish("storm", properties=many))
    before = broker.memory()
    started = time.monotonic()
    for count in (1025, 60_000):
        many = user("", "") * count
        refused(broker, publish("storm", properties=many), 0x97)
        refused(broker, subscribe(1, "storm", properties=many), 0x97)
        refused(broker, frame(0xE0, b"\0" + block(many)), 0x97)
        for _ in range(20):
            client = broker.socket()
            client.send(connect("storm", 5, properties=many))
            client.expect_end(0x97 if count == 1025 else 0x95)  # the latter has 300 KB
    bounds.seconds(time.monotonic() - started, 2, "the refusals")
    equal(broker.client("storm", 5, properties=user("a", "b") * 1024).connack.reason, 0)
    bounds.memory(broker.memory() - before, 4 * MB)


ILL_FORMED = ["c0af", "e08080", "f0808080", "c1bf", "eda080", "edbfbf", "eda080edb080", "80", "bf",
              "c3", "e28c", "f09f98", "f4908080", "f8888080 80", "ff", "fe", "61ff62", "6100",
              "00", "0061"]
ACCEPTED = ["efbfbe", "efbbbf61", "c39f", "f09f9880", "7f", "1b5b33316d", "ee8080"]


@BOTH
def test_10_strings_that_are_not_utf_8(broker):
    for text in map(unhex, ILL_FORMED):
        refused(broker, publish(b"t" + text), None)
        refused(broker, publish("t", properties=b"\x08" + string(text)), None)
        refused(broker, publish("t", properties=prop(0x03, text)), MALFORMED)
        refused(broker, publish("t", properties=user("k", text)), MALFORMED)
        refused(broker, subscribe(1, b"a" + text), None)
        refused(broker, unsubscribe(1, b"a" + text), None)
        refused(broker, publish(b"t" + text, version=4), None, 4)
        refused(broker, subscribe(1, b"a" + text, version=4), None, 4)
        for version in VERSIONS[1:]:
            refused_unconnected(broker, connect(b"id" + text, version))
            refused_unconnected(broker, connect("a", version, user_name=b"u" + text))
            refused_unconnected(broker, connect("a", version, will=(b"w" + text, "", 0, False,
                                                                    b"")))


def test_10_odd_but_valid_strings_pass_unchanged(broker):
    for text in map(unhex, ACCEPTED):
        receiver = broker.subscriber(b"odd/" + text, version=4)
        five = broker.subscriber("odd/+")
        broker.client(b"id" + text, 5).send(publish(b"odd/" + text, properties=user(text, text)))
        receiver.expect(publish(b"odd/" + text, version=4))
        five.expect(publish(b"odd/" + text, properties=user(text, text)))
        five.close()


# -- topics and filters

def test_11_topic_aliases(broker):
    refused(broker, publish(""), PROTOCOL_ERROR)
    refused(broker, publish("", properties=prop(0x23, 5)), PROTOCOL_ERROR)
    refused(broker, publish("t", properties=prop(0x23, 11)), 0x94)
    refused(broker, publish("t", properties=prop(0x23, 0)), 0x94)
    refused(broker, publish("", version=4), None, 4)
    client = broker.client("alias")
    client.send(publish("secret/topic", properties=prop(0x23, 1)), disconnect())
    client.expect_end()
    again = broker.client("alias")
    again.send(publish("", properties=prop(0x23, 1)))
    again.expect_end(PROTOCOL_ERROR)


def test_12_wildcards_in_topic_names(broker):
    for name in ("a/#", "#", "+", "a/+/b", "a+", "a#b"):
        for version in VERSIONS:
            refused(broker, publish(name, version=version), None, version)
            refused_unconnected(broker, connect("w", version, will=(name, "", 0, False, b"")))
        refused(broker, publish("t", properties=prop(0x08, name)), PROTOCOL_ERROR)
        refused_unconnected(broker, connect("w", 5, will=("t", "", 0, False, prop(0x08, name))))


@BOTH
def test_13_malformed_filters(broker):
    """0x8F (0x80) for each, and nothing is subscribed; an empty one ends the connection."""
    client, old = broker.client(), broker.client("", 4)
    for name in ("a/#/b", "a+", "+a", "#/", "##", "++", "a/b#", "$share//x", "$share/", "$share/g",
                 "$share/+/x", "$share/#/x", "$share/g/", "$share/g/a/#/b", "$oshare/g",
                 "$share/g/a+", "$oshare//x", "$queue/", "$queue/+", "$queue/q/"):
        client.exchange(subscribe(1, name), suback(1, 0x8F))
        old.exchange(subscribe(1, name, version=4), suback(1, 0x80, version=4))
        equal(client.ask(unsubscribe(2, name)).codes, [0x8F], name)
    for version in VERSIONS:
        refused(broker, subscribe(1, "", version=version), None, version)
        refused(broker, unsubscribe(1, "", version=version), None, version)


@BOTH
def test_14_deep_topics(broker):
    deep = "/" * 65535
    client = broker.client()
    client.exchange(publish(deep, "", 1, 1), puback(1, 0x90))
    client.exchange(subscribe(1, deep), suback(1, 0x8F))
    client.exchange(subscribe(2, "+/" * 32767 + "+"), suback(2, 0x8F))
    equal(client.ask(unsubscribe(2, deep)).codes, [0x8F])
    old = broker.client("", 4)
    old.exchange(subscribe(1, deep, version=4), suback(1, 0x80, version=4))
    refused(broker, publish(deep, version=4), None, 4)
    watcher = broker.subscriber("#")
    for version in VERSIONS:
        client = broker.socket(version)
        client.send(connect("deep", version, will=(deep, "x", 0, False, b"")))
        if version == 5:
            client.expect_end(0x90)
        else:
            client.expect("20020003")
            client.expect_end()
    broker.client().send(publish("fence"))
    watcher.expect(publish("fence"))


# -- SUBSCRIBE

def test_15_subscribe_that_is_no_subscribe(broker):
    for version in VERSIONS:
        refused(broker, subscribe(1, version=version), None, version)
        refused(broker, unsubscribe(1, version=version), None, version)
        refused(broker, subscribe(0, "a", version=version), None, version)
        refused(broker, unsubscribe(0, "a", version=version), None, version)
        refused(broker, subscribe(1, ("a", 3), version=version), None, version)
    for bits in (0x40, 0x80, 0xC1):
        refused(broker, subscribe(1, ("a", bits)), MALFORMED)
    for bits in (0x04, 0x08, 0x10, 0x80):
        refused(broker, subscribe(1, ("a", bits), version=4), None, 4)
    refused(broker, subscribe(1, ("a", 0x30)), PROTOCOL_ERROR)
    refused(broker, subscribe(1, ("$share/g/a", 4)), PROTOCOL_ERROR)


@BOTH
@measured
def test_15_twenty_thousand_filters(broker):
    """More than the limit of one SUBSCRIBE: the first are served, the rest are refused."""
    client = broker.client()
    started = time.monotonic()
    client.send(subscribe(1, *(f"many/{i}" for i in range(20_000))))
    equal(client.next().codes, [0] * 10_000 + [0x97] * 10_000)
    bounds.seconds(time.monotonic() - started, 5, "the SUBACK")
    client.exchange(publish("many/10000", "", 1, 1), puback(1, 0x10))
    client.exchange(subscribe(1, "many/10000"), suback(1, 0x97))  # a session has a limit, too


# -- packet identifiers and flow control

@BOTH
@measured
def test_16_packet_ids(broker):
    for version in VERSIONS:
        for qos in (1, 2):
            refused(broker, publish("t", "", qos, 0, version), None, version)
        for make in (puback, pubrec, pubrel, pubcomp):
            refused(broker, make(0), None, version)
    client = broker.client()
    before = broker.memory()
    for packet_id in range(1, 2001):
        client.send(puback(packet_id) + pubcomp(packet_id) + puback(packet_id, 0x97))
        client.exchange(pubrel(packet_id), pubcomp(packet_id, 0x92))
        client.exchange(pubrec(packet_id), pubrel(packet_id, 0x92))
        client.send(pubrec(packet_id, 0x80))
    client.exchange(PINGREQ, PINGRESP)
    bounds.memory(broker.memory() - before, 2 * MB)
    old = broker.client("", 4)
    old.exchange(pubrel(77), pubcomp(77))


def test_17_one_id_published_for_ever_without_release(broker):
    receiver = broker.subscriber("never/released")
    client = broker.client()
    for _ in range(2000):
        client.exchange(publish("never/released", "x", 2, 5, dup=True), pubrec(5))
    receiver.expect(publish("never/released", "x"))
    receiver.exchange(PINGREQ, PINGRESP)


@slow
@OWN
@measured
def test_17_65535_open_flows():
    """3.x has no Receive Maximum: all ids may be open, at a bounded cost. v5: closed at the first
    over the maximum."""
    with Node(1) as broker:
        before = broker.memory()
        for _ in range(5):
            client = broker.client("", 4)
            for start in range(1, 65536, 1000):
                ids = range(start, min(start + 1000, 65536))
                client.send(*(publish("open", "", 2, i, 4) for i in ids))
                client.expect(*(pubrec(i) for i in ids))
            client.exchange(publish("open", "", 2, 9, 4), pubrec(9))
        bounds.memory(broker.memory() - before, 4 * MB)
        five = broker.client("", 5)
        ids = range(1, 10_001)
        five.send(*(publish("open", "", 2, i) for i in ids))
        five.expect(*(pubrec(i, 0x10) for i in ids))
        five.send(publish("open", "", 2, 10_001))
        five.expect_end(0x93)


@BOTH
def test_18_receive_maximum(broker):
    client = broker.client()
    maximum = client.connack.properties[0x21]
    for qos in (1, 2):
        flooder = broker.client()
        flooder.send(*(publish("rm", "", 2, i) for i in range(1, maximum + 1)))
        flooder.expect(*(pubrec(i, 0x10) for i in range(1, maximum + 1)))
        flooder.exchange(PINGREQ, PINGRESP)
        flooder.send(publish("rm", "", qos, maximum + 1))
        flooder.expect_end(0x93)


def test_19_dollar_topics(broker):
    """Refused where they are the broker's; harmless elsewhere, and not matched by wildcards."""
    watcher = broker.subscriber("#", "+/x", "+/g/x", "$SYS/x", "$share/g/$own/x")
    client = broker.client()
    for topic in ("$SYS/x", "$SYS/broker/version", "$SYS/broker/connection", "$share/g/x",
                  "$CONTROL/x"):
        client.exchange(publish(topic, "evil", 1, 1), puback(1, 0x87))
    client.exchange(publish("$foo/x", "x", 1, 1), puback(1, 0x10))
    client.exchange(publish("$own/x", "x", 1, 1), puback(1))
    equal(watcher.next().topic, "$own/x")
    old = broker.client("", 4)
    old.send(publish("$SYS/x", "evil", 1, 1, 4))
    old.expect_end()
    client.send(publish("fence"))
    watcher.expect(publish("fence"))


def not_sys(client):
    """The next message that is not the broker's own."""
    while (packet := client.next()).topic.startswith("$SYS/"):
        check(packet.payload != b"evil", "a client's value in $SYS")
    return packet


@BOTH
def test_20_wills(broker):
    watcher = broker.subscriber("#", "$SYS/#", "$CONTROL/#", "$share/g/x")
    for bad in (prop(0x21, 1), prop(0x23, 1), prop(0x01, 2), prop(0x18, 1) * 2, b"\x03\x00\x09a"):
        refused_unconnected(broker, connect("w", 5, will=("t", "", 0, False, bad)))
    refused_unconnected(broker, connect("w", 5, will=("", "", 0, False, b"")))
    flags_of_will_qos_3 = connect("w", 4, will=("t", "", 3, False, b""))
    refused_unconnected(broker, flags_of_will_qos_3)
    for topic in ("$SYS/broker/version", "$CONTROL/x", "$share/g/x"):
        client = broker.socket()
        client.send(connect("w", 5, will=(topic, "evil", 0, False, b"")))
        client.expect_end(0x87)
        old = broker.socket(4)
        old.exchange(connect("w", 4, will=(topic, "evil", 0, False, b"")), "20020005")
        old.expect_end()
    largest = broker.client("w", 5, will=("big/will", b"x" * 65535, 0, False,
                                          prop(0x18, 0xFFFFFFFF)))
    largest.send(disconnect(5, 0x04))
    equal(len(not_sys(watcher).payload), 65535)
    for i in range(200):  # a storm
        broker.client(f"storm{i}", 4, will=("storm", str(i), 0, False, b"")).reset()
    equal({not_sys(watcher).payload for _ in range(200)}, {str(i).encode() for i in range(200)})


@BOTH
def test_21_names_that_mean_something_elsewhere(broker):
    """Client ids and user names are bytes to be shown escaped, and nothing more."""
    names = ["#", "+", "a/b", ".*", "../../etc/passwd", "tenant/user", "%c%u", "${jndi:x}", "a b",
             "\n2026 warning forged line", "\x1b[31m", "'); DROP TABLE x;--", "default\x7f",
             "x" * 65535]
    for name in names:
        for version in (4, 5):
            client = broker.client(name, version, user_name=name)
            client.exchange(PINGREQ, PINGRESP)
            if name != names[-1]:
                client.exchange(publish("own/" + name.replace("#", "").replace("+", ""), "", 1, 1,
                                        version), puback(1, 0x10) if version == 5 else puback(1))
            client.close()
    until(lambda: len(broker.logged("x\\.\\.\\.")) >= 2, "long names are cut")
    for line in broker.log:
        check(not line.startswith("2026 warning forged"), "a forged line")
        check("\x1b" not in line and "\x7f" not in line, "a control character in the log")


# -- floods

@slow
@OWN
@measured
def test_29_slow_connects():
    """Thousands of half-open connections do not keep others out, and end by themselves."""
    with Node(2, {"mqtt.connect_timeout_ms": 1500}) as broker:
        before = broker.memory()
        half_open = [broker.socket() for _ in range(2000)]
        for client in half_open[::2]:
            client.send(connect("half", 5)[:7])
        bystander = Bystander(broker)
        bystander.well("a client that came after 2000 half-open ones", within_s=5)
        bounds.memory(broker.memory() - before, 16 * MB)
        for client in half_open:
            client.expect_end()
        bystander.well()
        until(lambda: broker.descriptors() < 100, "the sockets are closed")


@OWN
@measured
def test_30_slow_reader_with_a_closed_window():
    """QoS 1 without reading: the queue's limit holds, the publisher goes on, memory is bounded."""
    settings = {"mqtt.max_queued_bytes": 4 * MB, "mqtt.max_queued_messages": 100_000,
                "mqtt.slow_receiver_timeout_ms": 300}
    with Node(2, settings) as broker:
        bystander = Bystander(broker)
        stuck = broker.socket(4, receive_buffer=4096)
        stuck.exchange(connect("stuck", 4), "20 02 00 00")
        stuck.subscribe(("window", 1))
        publisher = broker.client("", 4)
        before = broker.memory()
        for i in range(1, 4001):
            publisher.exchange(publish("window", b"x" * 10_000, 1, i % 65535 + 1, 4),
                               puback(i % 65535 + 1))
            if i % 1000 == 0:
                bystander.well()
        bounds.memory(broker.memory() - before, 24 * MB)


@slow
@OWN
@measured
def test_31_connection_and_takeover_flood():
    """Two thousand connects of one id and of many: the others are served meanwhile."""
    with Node(2, {"log.level": "notice"}) as broker:
        bystander = Bystander(broker)
        before = broker.memory()

        def flood(name):
            for i in range(500):
                client = broker.socket(4)
                client.send(connect(name or f"f{i}", 4))
                if i % 2:
                    client.receive()
                client.close()
        threads = [threading.Thread(target=flood, args=(name,))
                   for name in ("same", "same", "", "")]
        for thread in threads:
            thread.start()
        while any(thread.is_alive() for thread in threads):
            bystander.well("during the flood", within_s=5)
        bystander.well()
        bounds.memory(broker.memory() - before, 24 * MB)
        until(lambda: broker.descriptors() < 100, "the sockets are closed")


@OWN
@measured
def test_31_publish_and_subscribe_flood():
    with Node(2, {"log.level": "notice"}) as broker:
        bystander = Bystander(broker)
        before = broker.memory()
        publisher, subscriber = broker.client("", 4), broker.client("", 4)
        burst = publish("flood", b"x" * 100, version=4) * 5000
        for i in range(20):
            publisher.send(burst)
            subscriber.send(*(subscribe(1, f"s/{i}/{k}", version=4) +
                              unsubscribe(2, f"s/{i}/{k}", version=4) for k in range(100)))
            bystander.well("during the flood", within_s=5)
            for _ in range(200):
                subscriber.receive()
        publisher.exchange(PINGREQ, PINGRESP)
        bounds.memory(broker.memory() - before, 16 * MB)


@OWN
@memory(64)
@measured
def test_32_subscription_bomb():
    """The limit of a session holds, what it took is given back, and matching stays quick."""
    with Node(2, {"mqtt.max_subscriptions": 20_000}) as broker:
        bystander = Bystander(broker)
        before = broker.memory()
        for turn in range(2):
            client = broker.client("bomb", 5)
            codes = []
            for start in range(0, 22_000, 500):
                client.send(subscribe(1, *(f"+/{i}/#" for i in range(start, start + 500))))
                codes += client.next().codes
            equal((codes.count(0), codes.count(0x97)), (20_000, 2000))
            bystander.well("while 20,000 filters are held", within_s=5)
            client.close()
        bounds.memory(broker.memory() - before, 48 * MB)


@slow
@OWN
@measured
def test_32_fan_out_of_a_large_payload():
    """One publish of 1 MB to 200 subscribers that do not read shares its payload."""
    with Node(2, {"mqtt.slow_receiver_timeout_ms": 300}) as broker:
        receivers = []
        for i in range(200):
            client = broker.socket(4, receive_buffer=4096)
            client.exchange(connect(f"fan{i}", 4), "20 02 00 00")
            client.subscribe("fan")
            receivers.append(client)
        bystander = Bystander(broker)
        publisher = broker.client("", 4)
        before = broker.memory()
        publisher.send(publish("fan", b"x" * 1_000_000, version=4))
        publisher.exchange(PINGREQ, PINGRESP)
        bystander.well()
        bounds.memory(broker.memory() - before, 16 * MB)
        for client in receivers:
            equal(len(client.next().payload), 1_000_000)


# -- resources of the process, configuration, leaks

@slow
@OWN
def test_42_file_descriptors_run_out():
    """At the limit newcomers are turned away; who is in is served; there is room again later."""
    with Node(2, descriptors=64) as broker:
        inside, outside = [], 0
        for i in range(120):
            client = broker.socket(4)
            client.send(connect(f"fd{i}", 4))
            try:
                answer = client.receive(3) if outside < 5 else None
            except WireError:
                answer = None
            if answer:
                equal(answer, unhex("20020000"))
                inside.append(client)
            else:
                outside += 1
                client.close()
            if outside >= 5:
                break
        check(len(inside) >= 20 and outside >= 5, f"{len(inside)} in, {outside} turned away")
        for client in inside:
            client.exchange(PINGREQ, PINGRESP)
        for client in inside[5:]:
            client.close()
        until(lambda: broker.descriptors() < 48, "descriptors are free")

        def comes_in():
            client = broker.socket(4)
            client.send(connect("later", 4))
            return client.receive() == unhex("20020000")
        until(comes_in, "a newcomer gets in")
        inside[0].exchange(PINGREQ, PINGRESP)


@OWN
def test_45_bridges_do_not_loop():
    """Two brokers bridged both ways by level 0x84: what came over a bridge does not go back."""
    with Node(2) as left, Node(2) as right:
        ends = []
        for broker in (left, right):
            end = broker.socket(4)
            end.exchange(connect("bridge", 4, level=0x84), "20 02 00 00")
            end.subscribe("#")
            ends.append(end)
        seen = right.subscriber("#", version=4)
        left.client("", 4).send(publish("loop", "x", version=4))
        ends[1].send(ends[0].receive())  # a bridge's pump: from left to right
        seen.expect(publish("loop", "x", version=4))
        for end in ends:
            end.exchange(PINGREQ, PINGRESP)


def test_46_nothing_private_in_log_and_reasons(broker):
    """Passwords and payloads are in no log line; a refusal names no other client."""
    broker.client("private", 5, user_name="someone", password="pass-canary")
    client = broker.client("leaky", 5)
    last = client.ask(publish("t", "payload-canary"), publish("a/#", "payload-canary"))
    equal(last.type, 14)
    reason = last.properties.get(0x1F, b"")
    check(b"canary" not in reason and b"private" not in reason, f"{reason}")
    broker.wait_for_log("Client leaky .*disconnected")
    for line in broker.log:
        check("canary" not in line, line)


@slow
def test_47_grammar_of_garbage(broker):
    """Seeded mutations of valid packets on a live connection; the fuzzers do this in earnest."""
    state = 12345

    def number(below):
        nonlocal state
        state = (state * 6364136223846793005 + 1442695040888963407) % (1 << 64)
        return (state >> 33) % below
    seeds = [publish("a/b", "p", 1, 3, properties=user("k", "v")), subscribe(1, ("a/+", 1)),
             unsubscribe(2, "a/+"), pubrel(3), puback(4, 0x10), PINGREQ, disconnect(5, 4),
             struct.pack(">BB", 0xF0, 0)]
    for _ in range(1500):
        client = broker.client("", 5)
        out = bytearray()
        for _ in range(1 + number(4)):
            packet = bytearray(seeds[number(len(seeds))])
            for _ in range(number(3)):
                packet[number(len(packet))] = number(256)
            out += packet
        client.send(bytes(out))
        client.close()


if __name__ == "__main__":
    sys.exit(main(globals()))
