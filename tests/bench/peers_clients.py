"""The clients of `./dev bench peers`, and the count of their messages. All speak MQTT 3.1.1."""
import contextlib
import itertools
import random
import select
import time

from tools.testbed import Client, check
from tools.testbed.packets import (CONNACK, PUBACK, PUBLISH, SUBACK, Packet, connect, disconnect,
                                   puback, publish, subscribe)

VERSION = 4
PAYLOAD_BYTES = 200
NOISE = random.Random(1).randbytes(1 << 20)  # payloads that no broker can compress
ANSWER_S = 10  # a client that gets no answer for so long connects to the next node
RETRY_S = 0.1  # between its attempts
AT_ONCE = 20  # clients that begin or end a session together
SET_UP_S = 120
BACKLOG = 1000  # at full speed, acknowledgements may be ahead of deliveries by so many


class Ledger:
    """What became of each message. Its payload begins with its number, and it is meant for the
    session `number % sessions`. `acked` and `delivered` have the delays, by number."""

    def __init__(self, sessions):
        self.sessions, self.sent, self.acked, self.delivered = sessions, [], {}, {}
        self.duplicates = self.wrong = self.last_delivery = 0

    @staticmethod
    def payload(number):
        at = number * PAYLOAD_BYTES % (len(NOISE) - PAYLOAD_BYTES)
        return number.to_bytes(8) + NOISE[at:at + PAYLOAD_BYTES - 8]

    def send(self, now):
        self.sent.append(now)
        return len(self.sent) - 1

    def ack(self, number, now):
        self.acked[number] = now - self.sent[number]

    def deliver(self, session, payload, now):
        number = int.from_bytes(payload[:8])
        if (number >= len(self.sent) or number % self.sessions != session
                or payload != self.payload(number)):
            self.wrong += 1
        elif number in self.delivered:
            self.duplicates += 1
        else:
            self.delivered[number], self.last_delivery = now - self.sent[number], now

    def complete(self):
        return len(self.sent) == len(self.acked) == len(self.delivered)

    def counts(self):
        """Only an acknowledged message can be missing."""
        return {"sent": len(self.sent), "missing": len(self.acked.keys() - self.delivered.keys()),
                "unacked": len(self.sent) - len(self.acked), "duplicates": self.duplicates,
                "wrong": self.wrong}


class Device:
    """One client. With a `topic_filter` it has a persistent session. `pending` has the numbers of
    its unacknowledged messages, by packet id."""

    def __init__(self, name, node, index, topic_filter=None):
        self.name, self.node, self.index, self.topic_filter = name, node, index, topic_filter
        self.client, self.ready, self.heard = None, False, 0
        self.pending, self.ids, self.output = {}, itertools.cycle(range(1, 65536)), []


class Traffic:
    """The clients of one load, spread over the nodes. Message n goes from the publisher
    `n % publishers` to the session `n % sessions`. A client that loses its connection goes to the
    next node, and repeats its unacknowledged messages there."""

    def __init__(self, ports, name, publishers, sessions):
        self.ports, self.name, self.ledger = ports, name, Ledger(sessions)
        self.topics = max(publishers, sessions)
        self.publishers = [Device(f"{name}-p{index}", index, index) for index in range(publishers)]
        self.sessions = [Device(f"{name}-s{index}", index + 1, index,
                                f"{name}/{index if sessions > 1 else '+'}")
                         for index in range(sessions)]
        self.poll, self.by_socket, self.active, self.writers = select.epoll(), {}, [], set()
        self.random, self.next_check, self.reconnects = random.Random(1), 0, 0

    # -- connections

    def connect(self, device):
        device.heard = time.monotonic()
        with contextlib.suppress(ConnectionError):
            device.client = Client(self.ports[device.node % len(self.ports)], VERSION)
            self.by_socket[device.client.socket.fileno()] = device
            self.poll.register(device.client.socket, select.EPOLLIN)
            self.write(device, connect(device.name, VERSION, clean=not device.topic_filter))

    def hang_up(self, device):
        if device.client:
            device.client.close()
        device.client, device.ready, device.output = None, False, []

    def reconnect_the_lost(self, now):
        self.next_check = now + RETRY_S
        for device in self.active:
            waits = device.pending or not device.ready
            if not device.client or (waits and now - device.heard > ANSWER_S):
                self.hang_up(device)
                device.node += 1
                self.reconnects += 1
                self.connect(device)

    def connect_all(self, devices):
        deadline = time.monotonic() + SET_UP_S
        for first in range(0, len(devices), AT_ONCE):
            for device in devices[first:first + AT_ONCE]:
                self.active.append(device)
                self.connect(device)
            while not all(device.ready for device in self.active):
                check(time.monotonic() < deadline, f"the clients of {self.name} get no answer")
                self.turn(RETRY_S)

    def disconnect_all(self):
        while self.active:
            device = self.active.pop()
            if device.client:
                device.client.send(disconnect(VERSION))
            self.hang_up(device)

    def begin(self):
        self.connect_all(self.sessions + self.publishers)
        self.reconnects = 0

    def end_sessions(self):
        """By a clean start. Otherwise they would burden the broker during later loads."""
        self.disconnect_all()
        for device in self.sessions:
            device.topic_filter = None
        self.connect_all(self.sessions)
        self.disconnect_all()

    # -- packets

    def write(self, device, packet):
        device.output.append(packet)
        self.writers.add(device)

    def write_message(self, device, packet_id):
        number = device.pending[packet_id]
        self.write(device, publish(f"{self.name}/{number % self.topics}", Ledger.payload(number), 1,
                                   packet_id, VERSION))

    def publish_next(self, now):
        number = self.ledger.send(now)
        device = self.publishers[number % len(self.publishers)]
        if not device.pending and device.ready:
            device.heard = now
        packet_id = next(device.ids)
        device.pending[packet_id] = number
        if device.ready:
            self.write_message(device, packet_id)

    def on_connack(self, device, got):
        if got.reason:
            self.hang_up(device)
        elif device.topic_filter and not got.present:
            self.write(device, subscribe(1, (device.topic_filter, 1), version=VERSION))
        else:
            device.ready = True
            for packet_id in device.pending:
                self.write_message(device, packet_id)

    def read(self, device):
        client, data = device.client, b""
        with contextlib.suppress(ConnectionError):
            data = client.socket.recv(1 << 16)
        if not data:
            self.hang_up(device)
            return
        client.data += data
        device.heard = now = time.monotonic()
        for packet in iter(client.take, None):
            got = Packet(packet, VERSION)
            if got.type == PUBLISH:
                check(got.qos == 1, "a delivery has QoS 1")
                self.ledger.deliver(device.index, got.payload, now)
                self.write(device, puback(got.packet_id))
            elif got.type == PUBACK:
                self.ledger.ack(device.pending.pop(got.packet_id), now)
            elif got.type == CONNACK:
                self.on_connack(device, got)
            elif got.type == SUBACK:
                check(got.codes == [1], f"SUBACK has {got.codes}")
                device.ready = True

    def flush(self):
        while self.writers:
            device = self.writers.pop()
            if device.output:
                device.client.send(*device.output)
                device.output = []

    def turn(self, timeout):
        self.flush()
        # epoll's own timeout has whole milliseconds, which would bunch the messages.
        select.select([self.poll], [], [], min(max(0, timeout), RETRY_S))
        for descriptor, _ in self.poll.poll(0):
            self.read(self.by_socket[descriptor])
        if (now := time.monotonic()) > self.next_check:
            self.reconnect_the_lost(now)
        self.flush()

    # -- loads

    def paced(self, seconds, rate):
        """At random moments (a Poisson process), whether or not the broker keeps up."""
        due = time.monotonic()
        end = due + seconds
        while (now := time.monotonic()) < end:
            while due <= now:
                self.publish_next(now)
                due += self.random.expovariate(rate)
            self.turn(due - time.monotonic())

    def at_full_speed(self, seconds, window):
        """`window`: the unacknowledged messages of all publishers together."""
        ledger, end = self.ledger, time.monotonic() + seconds
        while (now := time.monotonic()) < end:
            done = min(len(ledger.acked), len(ledger.delivered) + BACKLOG)
            for _ in range(done + window - len(ledger.sent)):
                self.publish_next(now)
            self.turn(end - now)

    def drain(self, seconds):
        end = time.monotonic() + seconds
        while not self.ledger.complete() and (now := time.monotonic()) < end:
            self.turn(end - now)

    def listen(self, seconds):
        end = time.monotonic() + seconds
        while (now := time.monotonic()) < end:
            self.turn(end - now)
