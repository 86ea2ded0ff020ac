"""What a client sends just before it goes takes effect, in its order, though nobody is there for
the answer."""
import socket
import sys

from tests.wire.harness import brokers, main, slow
from tests.wire.messages import leave, waiting
from tests.wire.retained.helpers import retain
from tests.wire.sessions.helpers import clear, durable, keeps, send
from tools.testbed import Node, equal
from tools.testbed.packets import (connect, disconnect, publish, suback, subscribe, unsuback,
                                   unsubscribe)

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
    """In one write, also behind CONNECT, and then the socket is shut: the session has the
    subscription when it comes back, and newer messages wait in it [MQTT-4.1.0-1, 4.5.0-1]."""
    for version in VERSIONS:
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
            ENDS["end"](client, *packets)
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
                  ["one", "shared", "two"] if i % 3 else ["one", "shared"], f"turn {i}")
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


if __name__ == "__main__":
    sys.exit(main(globals()))
