"""Bursts at persistent sessions that are connected: longer than their queues, and yet nothing is
lost, out of order, or waited for without end."""
import sys
import threading
import time

from tests.wire.admin.monitored import Seen
from tests.wire.harness import OWN, main, memory, slow
from tools.testbed import Node, check, equal, until
from tools.testbed.packets import (connect, prop, puback, pubcomp, publish, pubrec, pubrel, suback,
                                   subscribe)

LIMIT = {"mqtt.max_queued_messages": 200}
COUNT = 3000


class Publisher(threading.Thread):
    """Sends all at once from a thread of its own, and goes on with QoS 2."""

    def __init__(self, broker, number, qos, count, clean=True):
        super().__init__(daemon=True)
        self.client = broker.socket(4)
        self.client.send(connect(f"publisher{number}", 4, clean=clean))
        self.client.receive()
        self.number, self.qos, self.count = number, qos, count
        self.error, self.ended = None, 0

    def run(self):
        try:
            writer = threading.Thread(target=self.client.send, args=[
                publish("burst", f"{self.number} {i}", self.qos, i + 1, 4)
                for i in range(self.count)], daemon=True)
            writer.start()
            for i in range(self.count):
                wanted = puback(i + 1) if self.qos == 1 else pubrec(i + 1)
                equal(self.client.receive(), wanted)
            writer.join()
            if self.qos == 2:
                self.client.send(*(pubrel(i + 1) for i in range(self.count)))
                for i in range(self.count):
                    equal(self.client.receive(), pubcomp(i + 1))
            self.ended = time.monotonic()
        except Exception as error:  # noqa: BLE001: told by the case
            self.error = error

    def done(self):
        self.join(60)
        if self.error:
            raise self.error
        check(self.ended, "the publisher still waits")
        self.client.close()


def reader(broker, qos):
    client = broker.client("reader", 5, clean=False, properties=prop(0x11, 600) + prop(0x21, 50))
    client.subscribe(("burst", qos))
    return client


def take(client, count, qos):
    """Reads and acknowledges so many; their payloads by publisher, in their order."""
    got, seen = {}, 0
    while seen < count:
        packet = client.next(20)
        if packet.type == 6:
            client.send(pubcomp(packet.packet_id))
            continue
        equal((packet.type, packet.qos, packet.dup), (3, qos, 0))
        number, i = map(int, packet.payload.split())
        got.setdefault(number, []).append(i)
        seen += 1
        client.send(puback(packet.packet_id) if qos == 1 else pubrec(packet.packet_id))
    return got


def take_from_twenty(broker, client, qos):
    """What `client` gets of COUNT messages that twenty publishers send at once."""
    publishers = [Publisher(broker, i, qos, COUNT // 20) for i in range(20)]
    for one in publishers:
        one.start()
    got = take(client, COUNT, qos)
    for one in publishers:
        one.done()
    return got


def burst(loops, publishers, qos, clean=True):
    with Node(loops, env=LIMIT) as broker:
        client = reader(broker, qos)
        each = COUNT // publishers
        all_of_them = [Publisher(broker, i, qos, each, clean) for i in range(publishers)]
        for one in all_of_them:
            one.start()
        got = take(client, each * publishers, qos)
        for one in all_of_them:
            one.done()
        equal(got, {i: list(range(each)) for i in range(publishers)}, "what came")


@slow
@OWN
def test_burst_of_one_publisher():
    """Fifteen times the queue, QoS 1 [MQTT-4.6.0-6] and 2."""
    burst(1, 1, 1)
    burst(2, 1, 2)


@slow
@OWN
def test_burst_of_many_publishers():
    """Of more publishers than would fit if each sent a message."""
    burst(2, 300, 1)
    burst(2, 50, 2)


@slow
@OWN
def test_burst_of_publishers_that_are_persistent_themselves():
    """Their QoS 2 messages are accepted before they are handed out."""
    burst(2, 30, 2, clean=False)


@slow
@OWN
def test_burst_at_a_session_that_ends_with_its_connection():
    """From its own loop and from others."""
    for qos in (1, 2):
        with Node(3, env=LIMIT) as broker:
            client = broker.client("reader", 5, properties=prop(0x21, 50)).subscribe(("burst", qos))
            got = take_from_twenty(broker, client, qos)
            equal(got, {i: list(range(COUNT // 20)) for i in range(20)}, "what came")


@OWN
def test_burst_at_groups_of_sessions_that_end_with_their_connection():
    """On loops of their own and their publishers': each message to one of them, none lost."""
    for members in (1, 3):
        with Node(3, env=LIMIT) as broker:
            readers = [broker.client(f"reader{i}", 5, properties=prop(0x21, 50))
                       for i in range(members)]
            got = []

            def read(client, got=got):
                try:
                    while True:
                        packet = client.next(60)
                        got.append(packet.payload)
                        client.send(puback(packet.packet_id))
                except OSError:  # the case is over
                    return
            for client in readers:
                client.subscribe(("$share/g/burst", 1))
                threading.Thread(target=read, args=[client], daemon=True).start()
            publishers = [Publisher(broker, i, 1, COUNT // 20) for i in range(20)]
            for one in publishers:
                one.start()
            for one in publishers:
                one.done()
            until(lambda got=got: len(got) >= COUNT, "all of them")
            equal(len(set(got)), COUNT)


@OWN
def test_clients_that_publish_to_themselves():
    """Their acks come behind publishes that have to wait for them."""
    for loops, options in ((1, {}), (2, {"clean": False, "properties": prop(0x11, 600)})):
        with Node(loops, env=LIMIT) as broker:
            clients = [broker.client(f"echo{i}", 5, **options) for i in range(2)]
            for client in clients:
                client.subscribe(("echo", 1))
            problems = []

            def talk(client, problems=problems):
                try:
                    client.send(*(publish("echo", b"x" * 200, 1, i + 1) for i in range(500)))
                    seen = acked = 0
                    while seen < 1000 or acked < 500:
                        packet = client.next(4)  # not only when slow receivers are given up
                        if packet.type == 3:
                            seen += 1
                            client.send(puback(packet.packet_id))
                        else:
                            acked += 1
                except Exception as error:  # noqa: BLE001: told by the case
                    problems.append(error)
            talks = [threading.Thread(target=talk, args=[client]) for client in clients]
            for one in talks:
                one.start()
            for one in talks:
                one.join()
            equal(problems, [])


@OWN
def test_a_paused_publisher_gets_messages():
    """It owed no ack when the node stopped reading it."""
    with Seen(loops=1, env={**LIMIT, "mqtt.slow_receiver_timeout_ms": 60_000}) as broker:
        broker.client("stalled", 5, properties=prop(0x21, 1)).exchange(
            subscribe(1, ("burst", 1)), suback(1, 1))
        paused = broker.client("paused", 5, properties=prop(0x21, 1)).subscribe(("commands", 1))
        paused.send(*(publish("burst", b"x" * 200, 1, i + 1) for i in range(600)))
        until(lambda: broker.metric('skald_received_bytes_total{tenant="default"}') > 100_000,
              "its input waits")
        broker.client("backend").send(*(publish("commands", b"go", 1, i + 1) for i in range(3)))
        for _ in range(3):
            paused.send(puback(next(one for one in iter(paused.next, None)
                                    if one.type == 3).packet_id))


@OWN
@memory(64)
def test_one_write_to_stalled_readers_stays_within_the_share():
    """The node reads many messages at once, which a node of the simulator never does."""
    budget, count = 16 << 20, 200
    with Seen(loops=1, env={"node.queue_memory_bytes": budget}) as broker:
        for number in range(300):
            stalled = broker.socket(receive_buffer=2048)
            stalled.ask(connect(f"stalled{number}"))
            stalled.subscribe(("burst", 0))
        broker.client("sender").send(*[publish("burst", bytes(1500))] * count)
        until(lambda: broker.metric('skald_received_bytes_total{tenant="default"}') >= 1500 * count,
              "all has come")
        held = broker.metric('skald_budget_held{budget="delivery_memory",tenant="default"}')
        check(0 < held <= 0.8 * budget, f"the tenant holds {held} of {budget} bytes")


@OWN
def test_burst_of_large_messages():
    """The queue's limit of bytes is met long before that of messages."""
    with Node(2, env={"mqtt.max_queued_bytes": 1 << 20}) as broker:
        client = reader(broker, 1)
        sender = broker.client("sender")
        threading.Thread(target=sender.send, daemon=True, args=[
            publish("burst", f"0 {i}".ljust(20_000), 1, i + 1) for i in range(300)]).start()
        equal(take(client, 300, 1), {0: list(range(300))})


@slow
@OWN
def test_burst_at_a_group():
    """Far more than the queue of the group holds: its publishers wait."""
    for qos in (1, 2):
        with Node(2, env={**LIMIT, "mqtt.max_group_bytes": 16_384}) as broker:
            client = broker.client("reader", 5, clean=False,
                                   properties=prop(0x11, 600) + prop(0x21, 50))
            client.subscribe(("$share/g/burst", qos))
            got = take_from_twenty(broker, client, qos)
            equal({i: sorted(those) for i, those in got.items()},
                  {i: list(range(COUNT // 20)) for i in range(20)}, "what came")


@slow
@OWN
@memory(24)
def test_reader_that_stands_still_holds_publishers_up_once():
    """What the queue holds waits for it in order; what is over is dropped, not refused."""
    wait_s = 4  # far more than a burst takes that is not held up
    with Seen(loops=1, env={**LIMIT, "mqtt.slow_receiver_timeout_ms": wait_s * 1000}) as broker:
        client = reader(broker, 1)
        began = time.monotonic()
        first = Publisher(broker, 0, 1, COUNT)
        first.start()
        first.done()
        check(wait_s - 0.1 < first.ended - began < 10, f"it took {first.ended - began:.1f} s")
        broker.until_metric("skald_slow_receivers_total", 1)
        second = Publisher(broker, 1, 1, COUNT)
        began = time.monotonic()
        second.start()
        second.done()
        check(second.ended - began < wait_s - 0.1, f"held up again: {second.ended - began:.1f} s")
        equal(broker.metric("skald_slow_receivers_total"), 1, "times that it was waited for")
        got = take(client, 200, 1)
        equal(list(got), [0])
        equal(got[0][:150], list(range(150)))
        equal(got[0], sorted(got[0]))
        third = Publisher(broker, 2, 1, COUNT)  # it reads again
        third.start()
        equal(take(client, COUNT, 1), {2: list(range(COUNT))})
        third.done()


@OWN
def test_sessions_that_are_away_hold_nobody_up():
    with Node(1, env=LIMIT) as broker:
        client = reader(broker, 1)
        client.reset()
        began = time.monotonic()
        publisher = Publisher(broker, 0, 1, COUNT)
        publisher.start()
        publisher.done()
        check(publisher.ended - began < 3, f"it took {publisher.ended - began:.1f} s")


if __name__ == "__main__":
    sys.exit(main(globals()))
