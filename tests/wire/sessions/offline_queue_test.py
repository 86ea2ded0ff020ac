"""What waits for clients that are away: how much of it, for how long, and at whose cost."""
import sys

from tests.wire.admin.monitored import Seen
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.messages import quiet, store
from tests.wire.sessions.helpers import leaves, stays
from tools.testbed import Node, check, equal, until
from tools.testbed.packets import puback, publish


def publish_all(client, topic, payload, count, window=1000):
    store(client, topic, [payload + str(n).encode() for n in range(count)], window=window)


def taken(client, count):
    """How many messages come, each acknowledged."""
    got = 0
    while got < count:
        client.send(puback(client.next().packet_id))
        got += 1
    quiet(client)
    return got


@slow
@OWN
def test_many_small_messages_wait_for_a_client():
    """What was acknowledged arrives: bytes are the limit of a queue, not messages."""
    count = 30_000
    with folder() as data, Node(2, {"node.data_dir": data}) as broker:
        leaves(broker, "away", "t")
        publish_all(broker.client(), "t", b"x", count)
        equal(taken(stays(broker, "away"), count), count)


@slow
@OWN
@memory(160)
def test_queues_of_clients_that_are_away_do_not_take_all_memory():
    """Without a data directory all queues together are bounded; a connected client goes on."""
    limit = 16 << 20
    with Seen(env={"node.queue_memory_bytes": limit}) as broker:
        for number in range(3):
            leaves(broker, f"away{number}", "away")
        here = stays(broker, "here").subscribe(("t", 1))
        sender, reasons = broker.client(), set()
        for number in range(1, 2001):  # 60 MB for those that are away
            sender.send(publish("away", b"x" * 10_000, 1, number))
            reasons.add(sender.next().reason)
            sender.send(publish("t", b"x" * 10_000, 1, number))
            here.send(puback(here.next().packet_id))
            equal(sender.next().reason, 0, "PUBACK")
        equal(reasons, {0, 0x97}, "what does not fit is refused")
        until(lambda: broker.metric("skald_queue_memory_bytes") > 0.7 * limit, "the metric")
        held = broker.metric("skald_queue_memory_bytes")
        check(held < 0.8 * limit, f"{held} bytes are held")
        for number in range(3):
            broker.client(f"away{number}").close()  # a clean start ends the session
        until(lambda: broker.metric("skald_queue_memory_bytes") < limit / 100, "the memory is back")


@OWN
def test_the_end_of_a_session_of_mqtt_3_is_logged():
    """A scanner's is subscribed to # and fills. It is told what ends."""
    with Node(1, {"mqtt.v3_session_expiry_s": 3}) as broker:
        for version in (3, 4):
            leaves(broker, f"scanner{version}", "#", version=version)
        broker.client().exchange(publish("t", b"x", 1, 1), puback(1))
        for version in (3, 4):
            broker.wait_for_log(f"Expiring client scanner{version} due to timeout: not seen for "
                                "3 s, 1 messages")


if __name__ == "__main__":
    sys.exit(main(globals()))
