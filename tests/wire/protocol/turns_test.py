"""Sources take turns at a client's window. tests/mqtt/broker/turns_test.cc has all pairs."""
from tests.wire.harness import OWN, folder, main
from tools.testbed import Node, check, ctl
from tools.testbed.packets import PUBLISH, prop, puback, publish, subscribe

WINDOW, BACKLOG, NEWER = 10, 200, 1500


def expect_turn(busy, other):
    with folder() as data, Node(arguments=("--port", "0", "--data", data)) as node:
        ctl(data, "stream", "add", "s", "stream/#")
        reader = node.client("reader", properties=prop(0x21, WINDOW))
        reader.ask(subscribe(1, ("own", 1), ("direct", 1), ("$stream/s", 1)))
        writer = node.client()
        writer.ask(publish("retained", b"x", 1, 1, retain=True))
        for _ in range(BACKLOG):
            writer.ask(publish(busy, b"x", 1, 1))
        if other == "direct":
            ctl(data, "send", "reader", "direct", "x")
        elif other == "retained":
            reader.send(subscribe(9, ("retained", 1)))
        else:
            writer.ask(publish(other, b"x", 1, 1))
        before = 0
        while (packet := reader.next()).type != PUBLISH or packet.topic != other:
            if packet.type == PUBLISH:
                before += 1
                if before <= NEWER:
                    writer.ask(publish(busy, b"x", 1, 1))
                reader.send(puback(packet.packet_id))
        print(f"   {other} came after {before} of {busy}")
        # On a busy machine, some more pass while the message is on its way to the session.
        check(before < BACKLOG, f"{other} has waited for {before} messages")


@OWN
def test_a_command_beside_a_busy_subscription():
    expect_turn("own", "direct")


@OWN
def test_a_stream_beside_a_busy_subscription():
    expect_turn("own", "stream")


@OWN
def test_a_command_beside_a_busy_stream():
    expect_turn("stream", "direct")


@OWN
def test_a_retained_message_beside_a_busy_stream():
    expect_turn("stream", "retained")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
