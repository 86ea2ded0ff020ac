"""The clients of the two tenants. Each role is a function that runs on a thread of its own."""
import collections
import contextlib
import itertools
import os
import random
import threading
import time

from tools.testbed import Client, WireError, check
from tools.testbed.packets import (DISCONNECT, MESSAGE_EXPIRY, PUBACK, PUBLISH, SESSION_EXPIRY,
                                   SUBACK, connect, disconnect, prop, puback, publish, subscribe)

DAY = 86_400
NO_ROOM = 0x97
BROKEN = (WireError, OSError)  # of a connection, as when its node is killed


def word():
    return os.urandom(6).hex()


class Tenant:
    name = ""

    def __init__(self, machines):
        self.machines, self.stopping = machines, threading.Event()
        self.counts = collections.Counter()

    def note(self, packet, waited):
        """Called with each packet of the broker, and the seconds since its request."""

    def next(self, client, since):
        packet = client.next()
        self.note(packet, time.monotonic() - since)
        check(packet.type != DISCONNECT, "disconnected")
        return packet

    def ask(self, client, request):
        since = time.monotonic()
        client.send(request)
        packet = self.next(client, since)
        check(max([packet.reason, *packet.codes]) < 0x80, "refused")
        return packet

    @contextlib.contextmanager
    def login(self, name, expiry=0):
        """A connection to any node that has opened its port."""
        port = random.choice([node.port for node in self.machines.nodes if node and node.port])
        with contextlib.closing(Client(port)) as client:
            client.present = self.ask(client, connect(
                name, clean=not expiry, properties=prop(SESSION_EXPIRY, expiry),
                user_name=f"{self.name}/u", password="sesame")).present
            yield client
            client.send(disconnect())

    @staticmethod
    def repeat(step, stopping, pause):
        while not stopping.wait(pause):
            with contextlib.suppress(*BROKEN):
                step()


class Modest(Tenant):
    """Publishes to a persistent session and a group, whose consumers come and go. Everything lasts
    for a day, which is less than a step of the clocks."""

    name = "modest"
    BACKLOG, PAYLOAD = 500, 2000
    FILTERS = {"reader": "data", "worker": "$share/workers/data"}
    SHORTEST_TIMEOUT = 4.5  # a node gives up a publish after 5 s (docs/reference/waits.md)

    def __init__(self, machines):
        super().__init__(machines)
        self.drained = threading.Event()
        self.losses, self.refusals = [], []
        self.acknowledged = 0  # the messages are numbered from 0
        self.unread = {name: {} for name in self.FILTERS}  # payloads by number
        self.sending = None
        self.acknowledged_at, self.longest_wait = time.monotonic(), 0
        for name, topic in self.FILTERS.items():
            with self.login(name, DAY) as client:
                self.ask(client, subscribe(1, (topic, 1)))

    def roles(self):
        return [lambda: self.repeat(self.write, self.stopping, 0.1),
                lambda: self.repeat(self.visit, self.stopping, 1),
                *(lambda name=name: self.repeat(lambda: self.read(name), self.drained, 4)
                  for name in self.FILTERS)]

    def note(self, packet, waited):
        if NO_ROOM not in (packet.reason, *packet.codes):
            return
        if packet.type == PUBACK and waited >= self.SHORTEST_TIMEOUT:
            self.counts["time-outs"] += 1  # unless a node says that it has refused the tenant
        else:
            self.refusals.append(f"0x97 in a packet of type {packet.type} after {waited:.2f} s")

    def missing(self):
        return [(name, number) for name, unread in self.unread.items() for number in list(unread)
                if number < self.acknowledged]

    def write(self):
        with self.login(word()) as client:
            for _ in range(100):
                self.stopping.wait(0.05)
                if self.stopping.is_set() or max(map(len, self.unread.values())) > self.BACKLOG:
                    return
                if not self.sending:
                    self.sending = self.acknowledged.to_bytes(8, "big") + os.urandom(self.PAYLOAD)
                    for unread in self.unread.values():
                        unread[self.acknowledged] = self.sending
                self.ask(client, publish("data", self.sending, 1, 1,
                                         properties=prop(MESSAGE_EXPIRY, DAY)))
                self.acknowledged, self.sending = self.acknowledged + 1, None
                self.end_wait()

    def end_wait(self):
        self.longest_wait = max(self.longest_wait, time.monotonic() - self.acknowledged_at)
        self.acknowledged_at = time.monotonic()

    def read(self, name):
        with self.login(name, DAY) as client:
            if not client.present:
                self.losses.append(f"the session {name}")
            began = time.monotonic()
            while time.monotonic() - began < 8 and not self.drained.is_set():
                if client.data or client.readable(0.5):
                    message = self.next(client, began)
                    number = int.from_bytes(message.payload[:8], "big")
                    if self.unread[name].pop(number, message.payload) != message.payload:
                        self.losses.append(f"the content of message {number}")
                    client.send(puback(message.packet_id))

    def visit(self):
        """A new device needs room for a session, a retained message and a subscription."""
        topic = f"state/{word()}"
        with self.login(word(), 10) as client:
            self.ask(client, publish(topic, os.urandom(200), 1, 1, retain=True,
                                     properties=prop(MESSAGE_EXPIRY, 60)))
            first = self.ask(client, subscribe(2, (topic, 1)))
            if {first.type, self.next(client, time.monotonic()).type} == {SUBACK, PUBLISH}:
                self.counts["new devices"] += 1


class Greedy(Tenant):
    """Fills its share of disk and of memory in turn, and keeps pushing. Then an operator makes
    room, or its messages expire."""

    name = "greedy"
    BUDGETS = ("disk", "stored_memory")
    EXPIRY, PUSH, LONGEST_FILL = 90, 8, 150  # seconds

    def __init__(self, machines, say):
        super().__init__(machines)
        self.say, self.topics = say, collections.deque(["nobody"], maxlen=40)

    def roles(self):
        return [self.rounds, lambda: self.repeat(self.abandon, self.stopping, 0.1)]

    def abandon(self):
        topic = f"feed/{word()}"
        with self.login(f"app_{word()}", random.choice([20, 30 * DAY, 30 * DAY])) as client:
            group = f"$share/{word()}/" if random.random() < 0.3 else ""
            self.ask(client, subscribe(1, (group + topic, 1)))
        self.topics.append(topic)
        self.counts["abandoned groups" if group else "abandoned sessions"] += 1

    def message(self, budget, number, expires):
        expiry = prop(MESSAGE_EXPIRY, self.EXPIRY) if expires or number % 4 == 0 else b""
        if budget == "disk":
            return publish(random.choice(self.topics), os.urandom(32_000), 1, number,
                           properties=expiry)
        # The levels of a topic cost memory, but next to no disk.
        return publish(f"kept/{word()}" + "/x" * 14, os.urandom(1500), 1, number, retain=True,
                       properties=expiry)

    def flood(self, budget, expires):
        """Publishes for two seconds, or until a refusal. Returns whether there was one."""
        count = 32 if budget == "disk" else 200
        with contextlib.suppress(*BROKEN), self.login(word()) as client:
            for _ in range(10):
                began = time.monotonic()
                client.send(*(self.message(budget, number + 1, expires) for number in range(count)))
                refused = sum(self.next(client, began).reason == NO_ROOM for _ in range(count))
                self.counts.update({"publishes": count, "refused": refused})
                if refused or self.stopping.wait(max(0, began + 0.2 - time.monotonic())):
                    return refused > 0
        return False

    def fill(self, budget, expires):
        end, is_full = time.monotonic() + self.LONGEST_FILL, False
        # The pause keeps the refusals below the rate at which a node leaves lines out of its log.
        while time.monotonic() < end and not self.stopping.wait(0.3):
            if self.flood(budget, expires) and not is_full:
                share = self.machines.shares(self.name).get(budget, {})
                if is_full := share.get("full"):
                    self.counts[budget] += 1
                    self.say(f"greedy has its share of {budget}: {share['held'] >> 20} MiB")
                    end = time.monotonic() + self.PUSH

    def rounds(self):
        for budget, relief in zip(itertools.cycle(self.BUDGETS),
                                  itertools.cycle(("end", "purge", "purge", "end", "expiry"))):
            self.fill(budget, relief == "expiry")
            if self.stopping.is_set():
                return
            self.say(f"room is made by {relief}")
            if relief == "expiry":
                self.stopping.wait(self.EXPIRY)
            elif relief == "purge":
                self.machines.ctl("tenant", "purge", self.name, "--yes")
            else:
                self.machines.ctl("end", "--prefix", "app_", "--tenant", self.name, "--yes")
                self.machines.ctl("clear", "kept/#", "--tenant", self.name, "--yes")
