"""What a connection is told when it is refused or ended, and a will from end to end. The other
rules are in tests/scripts/protocol."""
import sys

from tests.wire.harness import OWN, brokers, main
from tests.wire.retained.helpers import retain, retained_now
from tools.testbed import Node, check, equal
from tools.testbed.packets import (PINGREQ, Packet, connect, disconnect, prop, publish, subscribe,
                                   unhex)

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)


def refusal(broker, packet, version=5):
    """(session present, reason) of the CONNACK that turns `packet` down; None when nothing is said.
    The connection is over in either case."""
    client = broker.socket(version)
    client.send(packet)
    data = client.receive()
    if data is None:
        return None
    connack = Packet(data, version)
    equal(connack.type, 2, "the only answer to a refused CONNECT")
    client.expect_end()
    return connack.present, connack.reason


def test_nobody_asks_for_authentication(broker):
    """No method in CONNECT: none in CONNACK, no AUTH from the broker, and one from the client ends
    the connection, as a method in CONNECT does with 0x8C [MQTT-4.12.0-1, 6, 7, 4.12.1-1]."""
    client = broker.client("plain", 5)
    check(not {0x15, 0x16} & set(client.connack.properties), "no method, no data")
    for auth, reason in [("f000", 0x8C), ("f0 02 18 00", 0x82),
                         ("f0 09 18 07 15 00 04 53 41 53 4c", 0x8C),
                         ("f0 09 19 07 15 00 04 53 41 53 4c", 0x8C)]:
        client = broker.client("plain", 5)
        client.send(unhex(auth))
        client.expect_end(reason)
    method = prop(0x15, "SCRAM-SHA-256")
    equal(refusal(broker, connect("m", 5, properties=method)), (0, 0x8C))
    equal(refusal(broker, connect("m", 5, properties=method + prop(0x16, b"data"))), (0, 0x8C))


@OWN
def test_no_disconnect_before_connack():
    """Clients that wait for the same session while the node stops get CONNACK first, or no word
    [MQTT-3.14.0-1]."""
    with Node(2) as broker:
        rivals = [broker.socket() for _ in range(30)]
        for rival in rivals:
            rival.send(connect("rival", 5, clean=False, properties=prop(0x11, 60)))
        broker.client("fence")
        broker.process.terminate()
        for rival in rivals:
            data = rival.receive()
            check(data is None or data[0] == 0x20, "CONNACK comes first, if anything comes")


@BOTH
def test_will_that_is_not_retained(broker):
    """It reaches who is there and leaves nothing behind, nor changes what is [MQTT-3.1.2-14]."""
    for version in VERSIONS:
        watcher = broker.subscriber("passing/will", version=version)
        broker.client("p", version, will=("passing/will", "x", 1, False, b"")).reset()
        watcher.expect(publish("passing/will", "x", version=version))
        watcher.close()
        equal(retained_now(broker, "passing/will"), {}, "nothing is stored")
    retain(broker.client(), "passing/will", "kept")
    watcher = broker.subscriber(("passing/will", 0x20))
    broker.client("p", 5, will=("passing/will", "x", 1, False, b"")).reset()
    watcher.expect(publish("passing/will", "x"))
    equal(retained_now(broker, "passing/will"), {"passing/will": b"kept"})
    retain(broker.client(), "passing/will", "")


def test_disconnect_of_the_broker_holds_no_expiry(broker):
    """Its properties are a reason string at most [MQTT-3.14.2-2]; nothing follows it
    [MQTT-3.14.4-1, 2]."""
    for packet in (publish(""), unhex("0000"), connect("again", 5), subscribe(1), unhex("f000"),
                   publish("t", properties=prop(0x23, 99)), disconnect(5, 0x8B)):
        client = broker.client("told", 5, properties=prop(0x11, 0))
        client.send(packet + PINGREQ * 5 + publish("t", "x", 1, 1))
        last = client.next()
        equal(last.type, 14)
        check(set(last.properties) <= {0x1F}, f"{last.properties}")
        client.expect_end()


if __name__ == "__main__":
    sys.exit(main(globals()))
