"""A message of 40 MB. The node refuses a publish that takes 5 s, so this test runs alone."""
import os
import sys

from tests.wire import bounds
from tests.wire.harness import MB, OWN, main, measured, memory
from tests.wire.messages import KEPT
from tests.wire.sessions.helpers import away
from tools.testbed import Node, check, equal
from tools.testbed.packets import publish


@OWN
@memory(900)
def test_one_message_of_any_size_that_is_configured():
    size = 40 * MB
    with Node(env={"mqtt.max_packet_size": size + MB, "mqtt.max_queued_bytes": 1 << 30}) as broker:
        away(broker)
        publisher = broker.client("publisher", 5)
        payload = os.urandom(MB) * (size // MB)
        for retain in (False, True):
            publisher.send(publish("large", payload, 1, 1, 5, retain=retain))
            equal(publisher.next(30).reason, 0)
        publisher.send(publish("large", "small", 1, 2, 5))
        equal(publisher.next(20).reason, 0)
        client = broker.client("away", 5, clean=False, properties=KEPT)
        check(client.next(30).payload == payload, "the first message is another")
        check(client.next(30).payload == payload, "the second message is another")
        equal(client.next(20).payload, b"small")


@OWN
@memory(400)
@measured
def test_its_memory_goes_back_to_the_system():
    with Node(env={"mqtt.max_packet_size": 41 * MB}) as broker:
        publisher, before = broker.client("publisher", 5), broker.memory()
        publisher.send(publish("nobody", bytes(40 * MB), 1, 1, 5))
        equal(publisher.next(30).reason, 0x10)
        bounds.memory_returns(lambda: broker.memory() - before, 20 * MB, "memory that stays", 30)


if __name__ == "__main__":
    sys.exit(main(globals()))
