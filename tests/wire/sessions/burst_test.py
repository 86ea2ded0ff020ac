"""Bursts that a node takes in few reads. The other rules are in tests/scripts/sessions."""
import sys
import threading

from tests.wire.admin.monitored import Seen
from tests.wire.harness import OWN, main, memory
from tools.testbed import Node, check, equal, until
from tools.testbed.packets import connect, prop, puback, publish, suback, subscribe

LIMIT = {"mqtt.max_queued_messages": 200}


@OWN
def test_clients_that_publish_to_themselves():
    """Their acks come behind publishes that have to wait for them."""
    # The acks must flow long before a slow receiver is given up.
    settings = {**LIMIT, "mqtt.slow_receiver_timeout_ms": 600_000}
    for loops, options in ((1, {}), (2, {"clean": False, "properties": prop(0x11, 600)})):
        with Node(loops, env=settings) as broker:
            clients = [broker.client(f"echo{i}", 5, **options) for i in range(2)]
            for client in clients:
                client.subscribe(("echo", 1))
            problems = []

            def talk(client, problems=problems):
                try:
                    client.send(*(publish("echo", b"x" * 200, 1, i + 1) for i in range(500)))
                    seen = acked = 0
                    while seen < 1000 or acked < 500:
                        packet = client.next()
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
    budget, count, readers = 16 << 20, 200, 300
    with Seen(loops=1, env={"node.queue_memory_bytes": budget}) as broker:
        for number in range(readers):
            stalled = broker.socket(receive_buffer=2048)
            stalled.ask(connect(f"stalled{number}"))
            stalled.subscribe(("burst", 0))
        broker.client("sender").send(*[publish("burst", bytes(1500))] * count)
        # The node counts the bytes that it has read before it routes their messages.
        fates = ("skald_publishes_sent_total", "skald_deliveries_queued_total",
                 "skald_messages_dropped_total")
        until(lambda: sum(broker.samples(fates)) >= readers * count, "all is routed")
        held = broker.metric('skald_budget_held{budget="delivery_memory",tenant="default"}')
        check(0 < held <= 0.8 * budget, f"the tenant holds {held} of {budget} bytes")


if __name__ == "__main__":
    sys.exit(main(globals()))
