"""Clients that need somebody's help: one that cannot take a message, and one that has stalled."""
import sys

from tests.wire.admin.monitored import Seen
from tests.wire.harness import OWN, main, slow
from tests.wire.sessions.helpers import leaves, stays
from tools.testbed import equal, until
from tools.testbed.packets import puback, publish

LARGE = b"x" * 20_000


def comes_back(broker, acknowledges=None):
    """A client whose buffer takes 10 KB: it ends its connection at a larger message, and sometimes
    before the acknowledgements of what came in the same read have left. What it took."""
    one = stays(broker, "small")
    got = []
    while (data := one.receive()) is not None:
        one.data = bytearray(data) + one.data
        message = one.next()
        if len(message.payload) > 10_000:
            break
        got.append(message.payload)
        if acknowledges is None or len(got) <= acknowledges:
            one.send(puback(message.packet_id))
        if message.payload == b"last":
            break
    one.reset()
    return got


@OWN
def test_a_message_that_a_client_cannot_take_is_told():
    """With client, topic and size, and the others wait behind it: an ack is a promise."""
    with Seen() as broker:
        leaves(broker, "small", "t/#")
        sender = broker.client()
        for number, payload in enumerate((b"1", LARGE, b"last"), 1):
            sender.exchange(publish("t/large", payload, 1, number), puback(number))
        for _ in range(8):
            comes_back(broker)
        broker.wait_for_log("3 connections of client small have ended without an acknowledgement "
                            "for one message .topic 't/large', 20000 bytes.: all later ones wait")
        until(lambda: broker.metric('skald_events_total{kind="MESSAGE_STUCK"}') >= 2, "the metric")
        equal(comes_back(broker), [], "nothing gets past it")


@OWN
def test_a_message_that_a_client_cannot_take_is_set_aside():
    """mqtt.set_aside_after: that one alone, though its neighbours were not acknowledged, either."""
    with Seen(env={"mqtt.set_aside_after": 3}) as broker:
        leaves(broker, "small", "t")
        sender = broker.client()
        for number, payload in enumerate((b"1", b"2", LARGE, b"last"), 1):
            sender.exchange(publish("t", payload, 1, number), puback(number))
        got = set()
        for _ in range(12):
            if b"last" in got:
                break
            got.update(comes_back(broker, acknowledges=0 if not got else None))
        equal(got, {b"1", b"2", b"last"}, "all but the large one")
        broker.wait_for_log("client small .* it is dropped, as mqtt.set_aside_after says")
        until(lambda: broker.metric('skald_messages_dropped_total{tenant="default",'
                                    'reason="set_aside"}') == 1, "the metric")


@slow
@OWN
def test_a_client_that_has_stalled_is_told():
    """It answers pings and drops what is too large for it, without a PUBACK; a minute after its
    window has filled the log names it, once. So it does a member of a group that withholds
    one ack."""
    with Seen(env={"mqtt.max_inflight": 20}) as broker:
        kept, passing = stays(broker, "kept"), broker.client("passing")
        for one in (kept, passing):
            one.subscribe(("t/+", 1))
        member = broker.client("member").subscribe(("$share/g/t/1", 1))
        sender = broker.client()
        for number in range(1, 31):
            sender.exchange(publish(f"t/{number}", LARGE, 1, number), puback(number))
        until(lambda: broker.metric("skald_clients_stalled") == 3, "all are counted", 100)
        broker.wait_for_log("Client member .* holds 1 messages of its queues")
        broker.wait_for_log("Client kept .* its window is full .topic 't/1', 20000 bytes")
        broker.wait_for_log("Client passing .* its window is full .topic 't/21', 20000 bytes")
        equal(len(broker.logged("its window is full")), 2)
        member.send(puback(member.next().packet_id))
        for one in (kept, passing):
            for _ in range(30):
                one.send(puback(one.next().packet_id))
        until(lambda: broker.metric("skald_clients_stalled") == 0, "they hear again", 30)


if __name__ == "__main__":
    sys.exit(main(globals()))
