"""Sessions that outlive their connection: what waits for them, and in which order."""
import sys

from tests.wire.harness import OWN, brokers, main
from tests.wire.messages import leave, silent
from tests.wire.sessions.helpers import clear, durable
from tests.wire.tenants.helpers import Lasting
from tools.testbed import check, equal
from tools.testbed.packets import (prop, puback, pubcomp, publish, pubrec, pubrel, suback,
                                   subscribe, user)

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)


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


if __name__ == "__main__":
    sys.exit(main(globals()))
