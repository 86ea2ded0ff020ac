"""Messages in flight: the broker's packet identifiers, and acks of the wrong kind. The other rules
are in tests/scripts/protocol."""
import sys

from tests.wire.harness import brokers, main
from tools.testbed import check, equal
from tools.testbed.packets import PINGREQ, PINGRESP, prop, puback, pubcomp, publish, pubrec, pubrel

BOTH = brokers(1, 4)


def take(client, count):
    return [client.next() for _ in range(count)]


@BOTH
def test_identifiers_of_the_broker_are_free_ones(broker):
    """While 60 are open, none is 0 and none is given twice [MQTT-2.2.1-4, 4.3.2-1, 4.3.3-1];
    those that are done may come again, those that are not do not."""
    receiver = broker.subscriber(("ids", 2), version=4)
    publisher = broker.client("", 4)
    open_now, held = {}, None
    for turn in range(4):
        publisher.send(*(publish("ids", str(i), 1 + i % 2, i, 4) for i in range(1, 61)))
        publisher.expect(*(puback(i) if i % 2 == 0 else pubrec(i) for i in range(1, 61)))
        publisher.send(*(pubrel(i) for i in range(1, 61, 2)))
        publisher.expect(*(pubcomp(i) for i in range(1, 61, 2)))
        for got in take(receiver, 60):
            check(got.packet_id and got.packet_id not in open_now, f"{got.packet_id} is in use")
            equal(got.dup, 0, "sent for the first time")
            open_now[got.packet_id] = got.qos
        held = held or min(open_now)
        for packet_id in sorted(open_now):
            if packet_id == held:
                continue  # the oldest stays open through all turns, which are less than a window
            if open_now.pop(packet_id) == 1:
                receiver.send(puback(packet_id))
            else:
                receiver.exchange(pubrec(packet_id), pubrel(packet_id))
                receiver.send(pubcomp(packet_id))
    equal(list(open_now), [held], f"after {turn + 1} turns")


def test_acks_of_the_wrong_kind_change_nothing(broker):
    """PUBACK for a QoS 2 message, PUBREC for a QoS 1 one, PUBCOMP too early: the flow goes on as
    its QoS wants [MQTT-4.3.2-3, 4.3.3-3, 5]."""
    receiver = broker.client("kinds", 5, properties=prop(0x21, 2)).subscribe(("kinds", 2))
    publisher = broker.client()
    for qos, packet_id in ((1, 1), (2, 2), (1, 3)):
        publisher.ask(publish("kinds", str(packet_id), qos, packet_id))
        if qos == 2:
            publisher.exchange(pubrel(packet_id), pubcomp(packet_id))
    one, two = receiver.next(), receiver.next()
    receiver.send(puback(two.packet_id), pubcomp(two.packet_id), pubcomp(one.packet_id))
    receiver.exchange(PINGREQ, PINGRESP)  # the window is still full: no third message
    receiver.exchange(pubrec(two.packet_id), pubrel(two.packet_id))
    receiver.exchange(PINGREQ, PINGRESP)  # PUBREL is not acked: still full
    equal(receiver.ask(pubcomp(two.packet_id)).payload, b"3")
    receiver.send(puback(one.packet_id))
    receiver.exchange(PINGREQ, PINGRESP)


if __name__ == "__main__":
    sys.exit(main(globals()))
