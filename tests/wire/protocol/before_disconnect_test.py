"""What a client sends just before it goes takes effect, in its order, though nobody is there for
the answer; and subscriptions that change faster than their inboxes can answer."""
import socket
import sys

from tests.wire.harness import OWN, brokers, main, slow
from tests.wire.messages import leave, waiting
from tests.wire.retained.helpers import retain, retained_now
from tests.wire.sessions.helpers import clear, durable, keeps, send
from tests.wire.tenants.helpers import Lasting
from tools.testbed import Node, equal
from tools.testbed.packets import (connect, disconnect, puback, publish, suback, subscribe,
                                   unsuback, unsubscribe)

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)

# How a connection ends whose last words are `packets`, all in one write.
ENDS = {
    "DISCONNECT": lambda client, *packets: (client.send(*packets, disconnect(client.version)),
                                            drain(client)),
    "end": lambda client, *packets: (client.send(*packets),
                                     client.socket.shutdown(socket.SHUT_WR), drain(client)),
}


def drain(client):
    """To the end of the connection; answers may come or not."""
    while client.receive() is not None:
        pass


def settle(broker, name, version=5):
    """The session's last connection has ended for good: CONNACK of the next one tells."""
    leave(durable(broker, name, version))


@slow
@BOTH
def test_subscribe_and_disconnect(broker):
    """In one write, also behind CONNECT: the session has the subscription when it comes back, and
    what was published meanwhile waits in it [MQTT-4.1.0-1, 4.5.0-1]."""
    for version in VERSIONS:
        for how, end in ENDS.items():
            for i in range(6):
                topic = f"part/{version}/{i}"
                clear(broker, "parts")
                packets = [subscribe(1, (topic, 1), (f"$share/pg/{topic}/s", 1), version=version)]
                if i % 2:
                    client = durable(broker, "parts", version)
                else:
                    client = broker.socket(version)
                    packets.insert(0, connect("parts", version, clean=False,
                                              properties=keeps(version)))
                if i % 3:
                    packets.append(subscribe(2, (topic + "/2", 2), version=version))
                end(client, *packets)
                if i == 5:  # the next connection comes at once
                    client = durable(broker, "parts", version, present=1)
                    leave(client)
                else:
                    settle(broker, "parts", version)
                send(broker, topic, 1, "one")
                send(broker, topic + "/s", 1, "shared")
                send(broker, topic + "/2", 2, "two")
                client = durable(broker, "parts", version, present=1)
                equal(sorted(waiting(client, 3 if i % 3 else 2)),
                      ["one", "shared", "two"] if i % 3 else ["one", "shared"], f"{how} {i}")
                leave(client)


@BOTH
def test_unsubscribe_and_disconnect(broker):
    """In one write: nothing waits any more, and the same filter is a new subscription
    [MQTT-3.10.4-1, 3.3.1-10]."""
    retain(broker.client(), "unpart/kept", "retained")
    for version in VERSIONS:
        for how, end in ENDS.items():
            clear(broker, "unparts")
            client = durable(broker, "unparts", version)
            filters = ["unpart/+", "$share/ug/unparted", "unpart/kept"]
            client.exchange(subscribe(1, *((f, 1) for f in filters), version=version),
                            suback(1, 1, 1, 1, version=version))
            waiting(client)
            end(client, unsubscribe(2, *filters, version=version))
            settle(broker, "unparts", version)
            send(broker, "unpart/x", 1, "not wanted")
            send(broker, "unparted", 1, "not shared")
            client = durable(broker, "unparts", version, present=1)
            equal(waiting(client), [], how)
            send(broker, "unparted", 1, "not shared again")
            equal(waiting(client), [], how)
            if version == 5:
                client.exchange(subscribe(3, ("unpart/kept", 0x10)), suback(3, 0))
                equal(waiting(client), ["retained"], "a new subscription")
                client.exchange(unsubscribe(3, *filters), unsuback(3, 0x11, 0x11, 0))
            leave(client)
    retain(broker.client(), "unpart/kept", "")


@slow
@BOTH
def test_changes_of_one_filter_in_one_write(broker):
    """They are carried out in their order, whether the session is kept or not, and though the first
    is not acked when the last one comes [MQTT-3.8.4-3, 3.10.4-1]."""
    for version in VERSIONS:
        for kept in (True, False):
            for name in ("chain/f", "$share/cg/chain/f"):
                clear(broker, "chain")
                client = (durable if kept else Node.client)(broker, "chain", version)
                for turn in range(20):
                    client.send(subscribe(1, (name, 1), version=version),
                                unsubscribe(2, name, version=version))
                    acks = sorted((client.next() for _ in range(2)), key=lambda p: p.packet_id)
                    equal([p.type for p in acks], [9, 11])
                    equal(acks[1].codes, [0] if version == 5 else [], "UNSUBACK")
                    send(broker, "chain/f", 1, "not wanted")
                    equal(waiting(client) if turn < 3 else [], [], f"subscribed {turn}")
                    client.send(subscribe(3, (name, 1), version=version),
                                unsubscribe(4, name, version=version),
                                subscribe(5, (name, 1), version=version))
                    equal(sorted(client.next().packet_id for _ in range(3)), [3, 4, 5])
                    send(broker, "chain/f", 1, f"wanted {turn}")
                    got = client.next()
                    equal(got.payload, b"wanted %d" % turn)
                    client.send(puback(got.packet_id), unsubscribe(6, name, version=version))
                    equal(client.next().codes, [0] if version == 5 else [])
                equal(waiting(client), [])
                if kept:
                    client.send(subscribe(1, (name, 1), version=version),
                                unsubscribe(2, name, version=version),
                                subscribe(3, (name, 1), version=version), disconnect(version))
                    drain(client)
                    settle(broker, "chain", version)
                    send(broker, "chain/f", 1, "waits")
                    client = durable(broker, "chain", version, present=1)
                    equal(waiting(client, 1), ["waits"])
                leave(client)


@BOTH
def test_publish_and_disconnect(broker):
    """In one write, of each QoS, from sessions that stay and that do not, to receivers of both
    kinds: all of it, once, in order; the will does not come [MQTT-3.14.4-3]."""
    for version in VERSIONS:
        for how, end in ENDS.items():
            for kept in (True, False):
                clear(broker, "parted")
                clear(broker, "parted reader")
                reader = durable(broker, "parted reader", version).subscribe(("parted/#", 1))
                leave(reader)
                live = broker.subscriber(("parted/#", 0), version=version)
                will = ("parted/will", "will", 1, False, b"")
                client = (durable if kept else Node.client)(broker, "parted", version, will=will)
                wanted = [f"{i}" for i in range(30)]
                end(client, *(publish("parted/x", text, int(text) % 3, int(text) + 1, version,
                                      retain=text == "20") for text in wanted))
                if how == "end":
                    wanted.append("will")
                equal([live.next().payload.decode() for _ in wanted], wanted, how)
                equal(waiting(live), [])
                reader = durable(broker, "parted reader", version, present=1)
                equal(waiting(reader), [text for text in wanted
                                        if text == "will" or int(text) % 3], how)
                leave(reader)
                live.close()
                retain(broker.client(), "parted/x", "")


@OWN
def test_last_words_and_kill():
    """What the next CONNACK of the session has confirmed survives kill -9."""
    with Lasting("[mqtt]\nallow_anonymous = true\n") as broker:
        for version in VERSIONS:
            name = f"killed {version}"
            client = durable(broker, name, version).subscribe(("killed/old", 1))
            client.send(subscribe(1, ("killed/new", 1), ("$share/k/killed/s", 1), version=version),
                        unsubscribe(2, "killed/old", version=version),
                        publish("killed/kept", f"by {version}", 2, 3, version, retain=True),
                        disconnect(version))
            drain(client)
            settle(broker, name, version)
            broker.kill()
            for topic in ("killed/old", "killed/new", "killed/s"):
                send(broker, topic, 1, topic)
            client = durable(broker, name, version, present=1)
            equal(sorted(waiting(client, 2)), ["killed/new", "killed/s"])
            equal(retained_now(broker, "killed/kept"), {"killed/kept": b"by %d" % version})
            leave(client)
            clear(broker, name)


if __name__ == "__main__":
    sys.exit(main(globals()))
