"""What a client sends without waiting for answers takes effect in its order, also on a disk."""
import sys

from tests.wire.harness import OWN, folder, main
from tools.testbed import Node, equal
from tools.testbed.packets import prop, puback, publish


def kept(version):
    """What makes a session outlive its connection."""
    return {"clean": False, "properties": prop(0x11, 600) if version == 5 else b""}


def others(client, count):
    """So many packets but SUBACK and PUBACK, which may come among them."""
    got = []
    while len(got) < count:
        packet = client.next()
        if packet.type == 3:
            got.append(packet)
    return got


def in_order(broker, rounds):
    """A lamp whose session is kept is switched on at QoS 1 and off at QoS 0."""
    lamp, switch = broker.client("lamp", **kept(5)), broker.client("switch")
    lamp.subscribe(("lamp", 1))
    for burst in (1, 20):
        for i in range(rounds):
            wanted = [f"{how} {i}.{k}" for k in range(burst) for how in ("on", "off")]
            switch.send(*[publish("lamp", text, text[1] == "n", at + 1)
                          for at, text in enumerate(wanted)])
            got = others(lamp, len(wanted))
            equal([packet.payload.decode() for packet in got], wanted)
            lamp.send(*[puback(packet.packet_id) for packet in got if packet.qos])
            for _ in range(burst):
                equal(switch.next().type, 4)


@OWN
def test_qos_0_stays_behind_qos_1_on_disk(rounds=50):
    with folder() as place, Node(2, env={"node.data_dir": place}) as broker:
        in_order(broker, rounds)


@OWN
def test_a_close_for_a_refusal_resets_nothing_before_the_earlier_acks():
    with Node() as broker:
        away = broker.subscriber(("a", 1), version=4, name="away", clean=False)
        away.close()
        device = broker.client("device", 4)
        device.send(*(publish("a", "early", 1, number, version=4) for number in range(1, 21)),
                    publish("$SYS/x", "denied", 1, 21, version=4),
                    *(publish("a", "." * 50_000, 1, number, version=4) for number in range(22, 42)))
        equal([device.receive() for _ in range(20)], [puback(number) for number in range(1, 21)])
        equal(device.socket.recv(1), b"", "an orderly end")


if __name__ == "__main__":
    sys.exit(main(globals()))
