"""What is sent again to a client that resumes its session."""
import sys

from tests.wire.harness import brokers, main
from tests.wire.messages import leave, silent
from tests.wire.sessions.helpers import clear, durable, send
from tools.testbed import equal
from tools.testbed.packets import PINGREQ, PINGRESP, puback, pubcomp, pubrec, pubrel

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)


@BOTH
def test_unfinished_messages_are_sent_again(broker):
    """With DUP, the same identifiers, in the order of the first sending; a PUBLISH whose PUBREC
    came is PUBREL from then on [MQTT-3.3.1-1, 4.3.3-6, 4.4.0-1, 4.6.0-1]."""
    for version in VERSIONS:
        clear(broker, "again")
        client = durable(broker, "again", version).subscribe(("ag", 2))
        for i in range(6):
            send(broker, "ag", 1 + i % 2, str(i))
        first = [client.next() for _ in range(6)]
        client.send(puback(first[0].packet_id))
        client.exchange(pubrec(first[1].packet_id), pubrel(first[1].packet_id))
        client.exchange(PINGREQ, PINGRESP)
        for end in (leave, lambda c: c.reset()):
            end(client)
            client = durable(broker, "again", version, present=1)
            repeated = [client.next() for _ in range(5)]
            released = [p.packet_id for p in repeated if p.type == 6]
            equal(released, [first[1].packet_id], "PUBREL again")
            equal([(p.packet_id, p.payload, p.qos, p.dup) for p in repeated if p.type == 3],
                  [(p.packet_id, p.payload, p.qos, 1) for p in first[2:]])
            silent(client)
        client.send(pubcomp(first[1].packet_id))
        for packet in first[2:]:
            client.send(puback(packet.packet_id) if packet.qos == 1 else pubrec(packet.packet_id))
        for _ in range(2):  # these leave when the inbox has committed PUBREC
            released = client.next()
            equal(released.type, 6, "PUBREL")
            client.send(pubcomp(released.packet_id))
        silent(client)
        leave(client)
        silent(durable(broker, "again", version, present=1))


if __name__ == "__main__":
    sys.exit(main(globals()))
