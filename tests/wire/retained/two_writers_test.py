"""Two clients on different loops retain values on one topic at the same moment. The rules are
tested in virtual time, by tests/mqtt/broker/retained_races_test.cc."""
import sys

from tests.wire.harness import brokers, main
from tools.testbed import Node, equal, until
from tools.testbed.packets import prop, puback, publish, suback, subscribe

TOPICS = 60


def read_last_values(client, last):
    """Adds what has arrived to `last`, and returns that."""
    while client.data or client.readable(0):
        got = client.next()
        if got.qos:
            client.send(puback(got.packet_id))
        last[got.topic] = got.payload.rstrip()
    return last


@brokers(None)
def test_subscribers_end_with_the_value_that_was_kept():
    with Node(3) as node:
        # Each client goes to the loop with the fewest, so each writer has subscribers on its own.
        readers = [node.subscriber(("race/#", 1)) for _ in range(3)]
        for i in range(3):
            readers.append(node.client(f"persistent{i}", properties=prop(0x11, 1000)))
            readers[-1].exchange(subscribe(1, ("race/#", 1)), suback(1, 1))
        writers = [node.client("a"), node.client("b")]
        for i in range(TOPICS):
            size = 2000 if i % 2 else 1  # large payloads are read from disk for their repeat
            for writer in writers:
                writer.send(publish(f"race/{i}", writer.name.ljust(size), 1, 1, retain=True))
            for writer in writers:
                equal(writer.next().type, 4, "PUBACK")
        late = node.subscriber(("race/#", 0))
        kept = {got.topic: got.payload.rstrip() for got in (late.next() for _ in range(TOPICS))}
        for reader in readers:
            last = {}
            until(lambda: read_last_values(reader, last) == kept,
                  "a subscriber has the kept value of each topic")


if __name__ == "__main__":
    sys.exit(main(globals()))
