"""Clients outside the machine. They store numbered things, and know which were acknowledged.

Each flow has set_up(), write() for one more operation, and lost(), the numbers that the node lacks.
"""
import collections
import concurrent.futures
import contextlib
import random

from tools.testbed import check, elapse, equal, load, until
from tools.testbed import packets as mqtt

from .machine import PATIENCE

SILENCE = 60  # seconds without a packet, after which a missing message counts as lost
SMALL, MIXED, LARGE = (20, 200), (20, 200, 3000), (20, 3000, 100_000, 400_000)  # bytes


def patiently(action):
    """A node that lacks CPU turns clients away as "server busy"."""
    for _ in range(4):
        try:
            return action()
        except load.BROKEN as error:
            print(f"{action.__qualname__} tries again: {error}")
    return action()


class Flow:
    def __init__(self, whole, name, sizes=SMALL, qos=1):
        """`whole` is the Load that the flow is a part of."""
        self.whole, self.service = whole, whole.service
        self.name, self.sizes, self.qos = name, sizes, qos
        self.number, self.acknowledged = 0, set()

    def connect(self, role="writer", persistent=True):
        return self.whole.client(f"{self.name}-{role}", clean=not persistent)

    def subscribe(self, client, topic_filter):
        client.send(mqtt.subscribe(1, (topic_filter, self.qos)))
        equal(client.next(SILENCE).codes, [self.qos], "SUBACK")

    def payload(self, number):
        """It cannot be compressed, and a reader can check every byte."""
        rng = random.Random(f"{self.name} {number}")
        return b"%d " % number + rng.randbytes(rng.choice(self.sizes))

    def number_of(self, message):
        number = int(message.payload.partition(b" ")[0])
        assert message.payload == self.payload(number), f"{self.name}: {number} is changed"
        return number

    def packet(self, number):
        return mqtt.publish(f"{self.name}/x", self.payload(number), 1, 1)

    def set_up(self):
        pass

    def write(self, client):
        self.number += 1
        client.send(self.packet(self.number))
        ack = client.next(SILENCE)
        check(ack.type == mqtt.PUBACK and ack.reason < 0x80, f"{self.name}: {ack.data}")
        self.acknowledged.add(self.number)

    def read(self, topic_filter, covered=lambda number: {number}):
        """The acknowledged numbers that a new subscriber does not get."""
        with self.connect("reader", persistent=False) as client:
            client.send(mqtt.subscribe(1, (topic_filter, 1)))
            return self.whole.read(client, self.acknowledged,
                                   lambda message: covered(self.number_of(message)), mqtt.SUBACK)


class Session(Flow):
    """Messages for a persistent session, which subscribes only once."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.received, self.unreleased = collections.Counter(), set()

    def set_up(self):
        with self.reader() as client:
            self.subscribe(client, f"{self.name}/#")

    def reader(self):
        return self.connect("reader")

    def consume(self, client):
        packet = client.next(SILENCE)
        if packet.type == mqtt.PUBREL:
            self.unreleased.discard(packet.packet_id)
            client.send(mqtt.pubcomp(packet.packet_id))
        elif packet.type == mqtt.PUBLISH:
            if packet.packet_id not in self.unreleased:
                self.received[number := self.number_of(packet)] += 1
                assert self.qos == 1 or self.received[number] == 1, f"{number} has come twice"
            if self.qos == 2:
                self.unreleased.add(packet.packet_id)
            client.send((mqtt.pubrec if self.qos == 2 else mqtt.puback)(packet.packet_id))

    def lost(self):
        with self.reader() as client:
            while (missing := self.acknowledged - self.received.keys()) and (
                    client.data or client.readable(SILENCE)):
                self.consume(client)
        return missing


class ExactlyOnce(Session):
    """After a cut, the publisher finishes its last exchange, as the standard demands."""
    unfinished = False

    def write(self, client):
        again, self.unfinished = self.unfinished, True
        self.number += not again
        packet_id = self.number % 65535 + 1
        if self.number not in self.acknowledged:
            client.send(mqtt.publish(f"{self.name}/x", self.payload(self.number), 2, packet_id,
                                     dup=again))
            equal(client.next(SILENCE).data, mqtt.pubrec(packet_id), "PUBREC")
            self.acknowledged.add(self.number)
        client.send(mqtt.pubrel(packet_id))
        equal(client.next(SILENCE).type, mqtt.PUBCOMP, "PUBCOMP")
        self.unfinished = False


class Delayed(Session):
    """Some are due before the cut, and some after it."""

    def packet(self, number):
        return mqtt.publish(f"$delayed/{1 + number % 15}/{self.name}/x", self.payload(number), 1, 1)


class Queue(Session):
    def set_up(self):
        self.service.machine.run(f"skald ctl declare {self.name} '{self.name}/#'")

    @contextlib.contextmanager
    def reader(self):
        with self.connect("worker", persistent=False) as client:
            client.send(mqtt.subscribe(1, (f"$queue/{self.name}", 1)))
            yield client


class Stream(Flow):
    def set_up(self):
        self.service.machine.run(f"skald ctl stream add {self.name} '{self.name}/#'")

    def lost(self):
        return self.read(f"$replay/{self.name}/earliest/{self.name}/#")


class Retained(Flow):
    """Each topic must have its last acknowledged message, or a later one."""
    TOPICS = 200

    def packet(self, number):
        return mqtt.publish(f"{self.name}/{number % self.TOPICS}", self.payload(number), 1, 1,
                            retain=True)

    def lost(self):
        return self.read(f"{self.name}/#", lambda number: set(range(number, 0, -self.TOPICS)))


class Subscriptions(Flow):
    """Each must deliver a message that is published after the cut."""

    def write(self, client):
        self.number += 1
        client.send(mqtt.subscribe(1, f"{self.name}/{self.number}"))
        while (packet := client.next(SILENCE)).type == mqtt.PUBLISH:
            pass
        equal(packet.codes, [0], "SUBACK")
        self.acknowledged.add(self.number)
        elapse(0.1)  # limits their number, because each check tries them all

    def lost(self):
        missing, probe = set(self.acknowledged), random.randbytes(8)
        with self.connect() as client:
            client.send(*(mqtt.publish(f"{self.name}/{number}", probe) for number in missing))
            while missing and (client.data or client.readable(SILENCE)):
                if (packet := client.next(SILENCE)).payload == probe:
                    missing.discard(int(packet.topic.partition("/")[2]))
        return missing


class Commands(Flow):
    """An operator adds roles."""

    def write(self, _):
        self.number += 1
        self.service.api("role-set", name=f"role{self.number}", rules="allow publish a")
        self.acknowledged.add(self.number)
        elapse(0.2)  # limits their number

    def lost(self):
        pages = [self.service.api("roles")]
        while pages[-1]["more"]:
            pages.append(self.service.api("roles?after=" + pages[-1]["roles"][-1]["name"]))
        found = {role["name"] for page in pages for role in page["roles"]}
        return {number for number in self.acknowledged if f"role{number}" not in found}


class Load(load.Load):
    dial_s, silence_s, pause_s, expiry_s = SILENCE, SILENCE, 0.5, 86400

    def __init__(self, service):
        super().__init__(lambda: ("127.0.0.1", service.machine.port))
        self.service = service
        self.flows = [Session(self, "qos1", LARGE), ExactlyOnce(self, "qos2", MIXED, 2),
                      Queue(self, "queue", LARGE), Stream(self, "stream", MIXED),
                      Delayed(self, "delayed", MIXED), Retained(self, "retained", MIXED),
                      Subscriptions(self, "subscriptions"), Commands(self, "commands")]
        for flow in self.flows:
            patiently(flow.set_up)

    def run(self, count, interruption, consume=False):
        """Calls `interruption` amid the load, when the first flow has got `count` more acks, and
        every other flow one. With `consume`, the sessions and the queue are read meanwhile."""
        goals = {flow: len(flow.acknowledged) + 1 for flow in self.flows}
        goals[self.flows[0]] += count - 1
        self.running = True
        try:
            for flow in self.flows:
                self.repeat(flow.write, flow.connect)
                if consume and isinstance(flow, Session):
                    self.repeat(flow.consume, flow.reader)
            until(lambda: all(len(flow.acknowledged) >= goal for flow, goal in goals.items()),
                  "every flow gets its acks", PATIENCE)
            interruption()
        finally:
            self.stop()

    def acknowledged(self):
        return {flow.name: len(flow.acknowledged) for flow in self.flows}

    def lost(self):
        """How many acknowledged operations are missing, for each flow that misses any."""
        with concurrent.futures.ThreadPoolExecutor(len(self.flows)) as pool:
            found = pool.map(lambda flow: (flow.name, len(patiently(flow.lost))), self.flows)
            return {name: count for name, count in found if count}
