"""What a client sends without waiting for answers takes effect in its order."""
import sys

from tests.wire.harness import OWN, brokers, folder, main
from tests.wire.messages import leave
from tools.testbed import Node, equal
from tools.testbed.packets import (connect, disconnect, prop, puback, publish, subscribe, unsuback,
                                   unsubscribe)

BOTH = brokers(1, 2)
FILTERS = ("{}", "$share/g/{}")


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


@BOTH
def test_publish_behind_a_subscribe(broker):
    """It comes back to its client, also by a group and to a session that is kept."""
    for version in (4, 5):
        for options in ({}, kept(version)):
            for form in FILTERS:
                client = broker.client(f"asks{version}{len(options)}", version, **options)
                name = f"ask/{version}/{len(options)}/{len(form)}"
                client.send(subscribe(1, (form.format(name), 1), version=version),
                            publish(name, "answer", 1, 2, version))
                equal(others(client, 1)[0].payload, b"answer")


@BOTH
def test_subscribe_behind_a_retained_publish(broker):
    """It gets the message as a retained one [MQTT-3.3.1-8], none that was cleared, and none at all
    with Retain Handling 2."""
    for version in (4, 5):
        for qos in (0, 1):
            for present, handling in ((True, 0), (False, 0), (True, 2)):
                if handling and version == 4:
                    continue
                client = broker.client("", version)
                name = f"kept/{version}/{qos}/{present}/{handling}"
                client.send(publish(name, "old", qos, 1, version, retain=True),
                            publish(name, "new" if present else "", qos, 2, version, retain=True),
                            subscribe(3, (name, handling << 4), version=version),
                            publish(name, "live", 0, 0, version))
                first = others(client, 1)[0]
                wanted = (b"new", 1) if present and not handling else (b"live", 0)
                equal((first.payload, first.retain), wanted, name)


@BOTH
def test_unsubscribe_behind_a_retained_publish(broker):
    client = broker.client().subscribe("last")
    client.send(publish("last", "word", 0, retain=True), unsubscribe(2, "last"))
    equal(client.next().payload, b"word")
    client.expect(unsuback(2, 0))


@BOTH
def test_subscribing_again_brings_what_is_retained(broker):
    """Also what came live a moment ago [MQTT-3.8.4-4], and after UNSUBSCRIBE."""
    for version in (4, 5):
        for options in ({}, kept(version)):
            name = f"again/{version}/{len(options)}"
            client = broker.client(f"again{version}{len(options)}", version, **options)
            client.ask(subscribe(1, name, version=version))
            client.send(publish(name, "value", 0, 0, version, retain=True))
            equal(others(client, 1)[0].retain, 0)
            for _ in range(2):
                client.send(subscribe(2, name, version=version))
                got = others(client, 1)[0]
                equal((got.payload, got.retain), (b"value", 1))
                client.ask(unsubscribe(3, name, version=version))


@OWN
def test_clean_start_ends_subscriptions():
    """The next message of QoS 0 finds no session of before [MQTT-3.1.2-4]."""
    with Node(2) as broker:
        sender = broker.client("sender")
        for i in range(30):
            old = broker.client("same", **kept(5))
            old.ask(subscribe(1, "old"))
            leave(old)
            new = broker.socket()
            equal(new.ask(connect("same")).type, 2)
            sender.send(publish("old", str(i)))
            sender.exchange(publish("fence", "", 1, 1), puback(1, 0x10))
            new.ask(subscribe(2, "none"))
            new.exchange(publish("none", "end"), publish("none", "end"))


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


@BOTH
def test_a_publish_behind_an_unsubscribe_does_not_come_back(broker):
    for number, options in enumerate(({}, kept(5))):
        client = broker.client(f"no-echo-{number}", 5, **options)
        client.subscribe(("echo", 1), ("echo/end", 1))
        client.send(unsubscribe(2, "echo"), publish("echo", "", 1, 3),
                    publish("echo/end", "", 1, 4))
        equal(others(client, 1)[0].topic, "echo/end")
        client.send(disconnect(5, 0, prop(0x11, 0)))


@BOTH
def test_qos_0_stays_behind_qos_1(broker):
    in_order(broker, 50)


@OWN
def test_qos_0_stays_behind_qos_1_on_disk(rounds=50):
    with folder() as place, Node(2, env={"node.data_dir": place}) as broker:
        in_order(broker, rounds)


if __name__ == "__main__":
    sys.exit(main(globals()))
