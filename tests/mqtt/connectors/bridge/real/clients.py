"""Ordinary MQTT 3.1.1 clients at the two ends of a bridge."""
import collections
import contextlib
import threading

from tools.testbed import Client, WireError, check, elapse, until
from tools.testbed.packets import connect, puback, pubcomp, publish, pubrec, pubrel, subscribe

ANSWER_S = 60


def connected(port, name, clean=True):
    """A broker that has just started may listen before it serves."""
    made = []

    def connects():
        with contextlib.suppress(WireError, OSError):
            client = Client(port, 4)
            client.send(connect(name, 4, clean))
            client.connack = client.next(ANSWER_S)
            if client.connack.reason == 0:
                made.append(client)
        if not made:
            elapse(0.2)
        return made
    until(connects, f"a connection to port {port}", ANSWER_S)
    return made[0]


def publish_all(port, messages):
    """`messages`: (topic, payload, QoS, retain). Returns when the broker has taken all."""
    client = connected(port, "publisher")
    for number, (topic, payload, qos, retain) in enumerate(messages, 1):
        client.send(publish(topic, payload, qos, number, 4, retain))
        if qos and client.next(ANSWER_S).type == 5:
            client.send(pubrel(number))
            client.next(ANSWER_S)
    client.send(b"\xc0\0")
    check(client.next(ANSWER_S).type == 13, "PINGRESP")
    client.close()


def retained(port, topic):
    """The payload, or None."""
    client = connected(port, "reader")
    client.send(subscribe(1, topic, version=4))
    try:
        while (got := client.next(1)).type != 3:
            pass
        return got.payload.decode()
    except WireError:
        return None
    finally:
        client.close()


class Subscriber(threading.Thread):
    """Has a persistent session, and returns whenever its connection ends."""

    def __init__(self, port, topic):
        super().__init__(daemon=True)
        self.port, self.topic = port, topic
        self.got, self.held = collections.Counter(), set()
        self.ready, self.done = threading.Event(), False
        self.start()

    def run(self):
        while not self.done:
            with contextlib.suppress(WireError, OSError):
                self.receive(connected(self.port, "subscriber", clean=False))
            self.ready.clear()

    def receive(self, client):
        if client.connack.present:
            self.ready.set()
        else:
            self.held.clear()
            client.send(subscribe(1, (self.topic, 2), version=4))
        while True:
            got = client.next(3600)
            if got.type == 9:
                self.ready.set()
            elif got.type == 6:
                self.held.discard(got.packet_id)
                client.send(pubcomp(got.packet_id))
            elif got.type == 3:
                if got.qos < 2 or got.packet_id not in self.held:
                    self.got[got.payload.decode()] += 1
                if got.qos == 2:
                    self.held.add(got.packet_id)
                if got.qos:
                    client.send((puback if got.qos == 1 else pubrec)(got.packet_id))
