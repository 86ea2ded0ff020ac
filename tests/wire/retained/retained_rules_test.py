"""Retained messages: an ack is a promise, the limits, and packets that come in one write. The other
rules are in tests/scripts/retained."""
import sys

from tests.wire.harness import OWN, brokers, main
from tests.wire.messages import silent
from tests.wire.retained.helpers import retain, retained_now
from tools.testbed import Node, equal
from tools.testbed.packets import puback, pubcomp, publish, pubrec, pubrel

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)


@BOTH
def test_stored_before_the_ack(broker):
    """An ack is a promise: who subscribes after it gets the message, on whatever loop."""
    publisher = broker.client("p", 5)
    for i in range(50):
        qos = 1 + i % 2
        retain(publisher, "promise", str(i), qos)
        client = broker.subscriber("promise")
        client.expect(publish("promise", str(i), retain=True))
        client.close()
    retain(publisher, "promise", "")


@OWN
def test_quota():
    with Node(2, {"mqtt.max_retained_messages": 3}) as broker:
        watcher = broker.subscriber(("q/#", 0))
        publisher = broker.client("p", 5)
        for i in range(3):
            retain(publisher, f"q/{i}", "x", reason=0)
            watcher.expect(publish(f"q/{i}", "x"))
        for qos in (1, 2):
            retain(publisher, "q/more", "x", qos, reason=0x97)
        retain(publisher, "q/1", "replaced", 2, reason=0)
        watcher.expect(publish("q/1", "replaced"))
        silent(watcher)  # what was refused went to nobody
        equal(len(retained_now(broker, "q/#")), 3)
        for version in (3, 4):
            for qos in (1, 2):
                old = broker.client("old", version)
                old.send(publish("q/more", "x", qos, 1, version, retain=True))
                old.expect_end()  # not acked
        retain(publisher, "q/0", "", reason=0)
        retain(publisher, "q/more", "x", reason=0)
        # Without RETAIN nothing is refused, and QoS 0 does not end a v5 connection.
        publisher.exchange(publish("q/none", "x", 1, 9), puback(9))
        retain(publisher, "q/none", "x", 0)


@OWN
def test_quota_of_bytes():
    with Node(1, {"mqtt.max_retained_bytes": 4096}) as broker:
        publisher = broker.client("p", 5)
        retain(publisher, "big", "x" * 4096, reason=0x97)
        retain(publisher, "a", "x" * 3000, reason=0x10)
        retain(publisher, "b", "x" * 1500, reason=0x97)
        retain(publisher, "a", "x", reason=0x10)
        retain(publisher, "b", "x" * 1500, reason=0x10)


@OWN
def test_levels_beyond_what_can_be_stored():
    """The most levels that can be configured: one more than that is refused for what it is."""
    with Node(1, {"mqtt.max_topic_levels": 200}) as broker:
        client = broker.client("deep", 5)
        retain(client, "/".join("a" * 5000), "x", reason=0x90)
        retain(client, "/".join("a" * 200), "x", reason=0x10)
        silent(client)


@BOTH
def test_qos2_sent_again_while_it_is_stored(broker):
    """One PUBREC for both, and a PUBREL that comes too early does no harm."""
    for version in VERSIONS:
        publisher = broker.client("p", version)
        for _ in range(3):
            publisher.send(publish("twice", "x", 2, 1, version, retain=True),
                           publish("twice", "x", 2, 1, version, retain=True, dup=True))
            publisher.expect(pubrec(1, 0x10 if version == 5 else None))
            publisher.exchange(pubrel(1), pubcomp(1))
        publisher.close()
    retain(broker.client("p", 5), "twice", "")


@OWN
def test_hasty_pubrel_of_a_refused_publish():
    with Node(1, {"mqtt.max_retained_messages": 1, "mqtt.receive_maximum": 2}) as broker:
        publisher = broker.client("p", 5)
        retain(publisher, "one", "x")
        for _ in range(5):
            publisher.send(publish("two", "x", 2, 1, retain=True), pubrel(1))
            equal([publisher.next().type, publisher.next().type], [7, 5], "PUBCOMP, PUBREC")
        retain(publisher, "one", "y", 2, reason=0x10)


@BOTH
def test_publisher_that_ends_at_once(broker):
    """All that came before the end of the connection is published, the will last."""
    watcher = broker.subscriber(("ends/#", 0))
    for version in VERSIONS:
        for kept_will in (False, True):
            client = broker.client("ends", version,
                                   will=("ends/it", "will", 1, kept_will, b""))
            client.send(*[publish("ends/it", str(i), 0, 0, version, retain=True)
                          for i in range(100)],
                        publish("ends/it", "plain", 0, 0, version))
            client.close()
            for payload in [str(i) for i in range(100)] + ["plain", "will"]:
                watcher.expect(publish("ends/it", payload))
            equal(retained_now(broker, "ends/it"),
                  {"ends/it": b"will" if kept_will else b"99"}, "stored")
    retain(broker.client("p"), "ends/it", "")


if __name__ == "__main__":
    sys.exit(main(globals()))
