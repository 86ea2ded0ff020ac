"""Much and large at once into ranges: no command may be more than a range takes, or everything
behind it would wait until the node is killed."""
import itertools
import sys
import threading

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import KEPT, leave
from tests.wire.sessions.helpers import away
from tools.testbed import Node, equal
from tools.testbed.packets import publish, suback, subscribe


def publish_at_once(broker, count, size, retain):
    """Each of them from its own client; the reason codes."""
    clients = [broker.client(f"publisher{i}", 5) for i in range(count)]
    packet = publish("large", b"x" * size, 1, 1, 5, retain=retain)
    threads = [threading.Thread(target=client.send, args=(packet,), daemon=True)
               for client in clients]
    for thread in threads:
        thread.start()
    reasons = {client.next(30).reason for client in clients}
    for thread in threads:
        thread.join()
    return reasons


@OWN
@memory(250)
def test_many_large_messages_at_once_to_a_queue():
    with Node(env={"mqtt.max_queued_bytes": 1 << 30}) as broker:
        away(broker)
        equal(publish_at_once(broker, 30, 900_000, False), {0})
        client = broker.client("away", 5, clean=False, properties=KEPT)
        for _ in range(30):
            equal(len(client.next(20).payload), 900_000)


@OWN
@memory(250)
def test_many_large_retained_messages_at_once():
    with Node() as broker:
        equal(publish_at_once(broker, 30, 900_000, True), {0x10})
        equal(publish_at_once(broker, 1, 10, True), {0x10})


def end_long_filters(*forms):
    """10 MB of filters end with their connection or session, and the node goes on."""
    with Node() as broker:
        for clean, form in itertools.product((True, False), forms):
            many = broker.client("many", 5, clean=clean)
            for first in range(0, 200, 10):
                filters = [(form % i + "x" * 50_000, 1) for i in range(first, first + 10)]
                many.exchange(subscribe(1, *filters), suback(1, *[1] * 10))
            leave(many)
            for other in ("a/b", "$share/g/a/b"):
                broker.client("other", 5).exchange(subscribe(1, (other, 0)), suback(1, 0))


@OWN
@memory(150)
def test_many_long_filters_end_at_once():
    end_long_filters("%d/")


@slow
@OWN
@memory(400)  # each record and each route of a group has the filter in its key
def test_many_long_filters_of_groups_end_at_once():
    end_long_filters("$share/g/%d/", "%d/")


if __name__ == "__main__":
    sys.exit(main(globals()))
