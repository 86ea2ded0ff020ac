"""The clients of a tenant. A role is a function that runs on a thread of its own."""
import collections
import contextlib
import functools
import os
import random
import threading
import time

from tools.testbed import WireError, check
from tools.testbed.packets import (DISCONNECT, MESSAGE_EXPIRY, PUBACK, PUBLISH, PUBREL,
                                   SESSION_EXPIRY, connect, disconnect, prop, puback, pubcomp,
                                   publish, pubrec, subscribe)

DAY = 86_400  # sessions and messages last so long, which is less than a step of the clocks
NO_ROOM = 0x97
SHORTEST_TIMEOUT = 4.5  # a node gives up a publish after 5 s (docs/reference/waits.md)
BROKEN = (WireError, OSError)  # of a connection, as when its node is killed


def word():
    return os.urandom(6).hex()


def role(end, pause, step, *arguments):
    """Repeats the step until the event `end`."""
    def repeat():
        while not end.wait(pause):
            with contextlib.suppress(*BROKEN):
                step(*arguments)
    return repeat


class Clients:
    """Publishers end with `stopping`, and consumers with `drained`."""

    tenant = ""  # unless a call names another

    def __init__(self, machines, checker):
        self.machines, self.checker = machines, checker
        self.stopping, self.drained = threading.Event(), threading.Event()
        self.publisher = functools.partial(role, self.stopping)
        self.consumer = functools.partial(role, self.drained)
        self.counts, self.refusals = collections.Counter(), []
        self.unreleased = set()  # of QoS 2: (client id, packet id)

    def ask(self, client, request):
        since = time.monotonic()
        packet = client.ask(request)
        waited, reason = time.monotonic() - since, max([packet.reason, *packet.codes])
        if reason == NO_ROOM and packet.type == PUBACK and waited >= SHORTEST_TIMEOUT:
            self.counts["time-outs"] += 1  # unless a node says that it has refused the tenant
        else:
            self.note_refusal(client, packet)
        check(packet.type != DISCONNECT and reason < 0x80, f"refused: {packet.data}")
        return packet

    def note_refusal(self, client, packet):
        if NO_ROOM in (packet.reason, *packet.codes):
            self.refusals.append(f"{time.strftime('%X')} {client.tenant} got {packet.data}")

    @contextlib.contextmanager
    def login(self, name, expiry=0, host=None, tenant=None):
        with contextlib.closing(self.machines.socket(host)) as client:
            client.name, client.tenant = name, tenant or self.tenant
            client.present = self.ask(client, connect(
                name, clean=not expiry, properties=prop(SESSION_EXPIRY, expiry),
                user_name=f"{client.tenant}/u", password="sesame")).present
            yield client
            client.send(disconnect())

    def subscribe(self, name, filter_, qos=1, tenant=None):
        with self.login(name, DAY, tenant=tenant) as client:
            self.ask(client, subscribe(1, (filter_, qos)))

    @contextlib.contextmanager
    def resumed(self, name, host=None, tenant=None):
        with self.login(name, DAY, host, tenant) as client:
            if not client.present:
                self.checker.violation(f"{client.tenant} has lost the session {name}")
            yield client

    def write(self, topic, count, pause, host=None, backlog=float("inf")):
        """One connection that publishes at random moments, `pause` seconds apart on average."""
        with self.login(word(), host=host, tenant=topic.tenant) as client:
            for _ in range(count):
                if self.stopping.wait(pause * random.expovariate(1)) or topic.backlog() > backlog:
                    return
                self.ask(client, publish(topic.name, self.checker.payload(topic), 1, 1,
                                         properties=prop(MESSAGE_EXPIRY, DAY)))
                self.checker.acknowledged(topic)

    def take(self, client, receiver):
        """Answers the next packet."""
        packet = client.next()
        self.note_refusal(client, packet)
        check(packet.type in (PUBLISH, PUBREL), "disconnected")
        key = client.name, packet.packet_id
        if packet.type == PUBREL:
            self.unreleased.discard(key)
            client.send(pubcomp(packet.packet_id))
            return
        if key not in self.unreleased:
            self.checker.received(client.tenant, receiver, packet.payload)
        if packet.qos == 2:
            self.unreleased.add(key)
        client.send((pubrec if packet.qos == 2 else puback)(packet.packet_id))

    def read(self, name, receiver, seconds, host=None):
        """One connection of a session. It ends without regard to the messages under way."""
        with self.resumed(name, host) as client:
            end = time.monotonic() + seconds * random.uniform(0.5, 1.5)
            while time.monotonic() < end and not self.drained.is_set():
                if client.data or client.readable(0.5):
                    self.take(client, receiver)
