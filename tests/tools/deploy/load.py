"""Devices with wills that publish all the time, and two persistent sessions that must get it all:
one that is connected, and one that is away."""
import contextlib
import itertools
import socket
import threading
import time

from tools.testbed import Client, WireError, check, elapse, equal, packets, until

DEVICES = 20
PAUSE = 0.2  # seconds between two messages of a device, and between two attempts to connect
KEPT = packets.prop(packets.SESSION_EXPIRY, 3600)
NUMBERS = itertools.count()  # of messages; a restored cluster still has those of an earlier load


class Load:
    """`address()` chooses a node, as a load balancer does. The user is called "load"."""

    def __init__(self, address, password):
        self.address, self.password, self.running = address, password, True
        self.acknowledged, self.received, self.wills, self.lost_sessions = set(), set(), [], []
        self.last_ack, self.longest_wait = {}, 0
        for name in ("reader", "away"):
            client, present = self.connect(name)
            if not present:
                client.exchange(packets.subscribe(1, ("#", 1)), packets.suback(1, 1))
            client.close()
        threading.Thread(target=self._stay, args=["reader", self._read]).start()
        for number in range(DEVICES):
            name = f"device-{number}"
            self.last_ack[name] = time.monotonic()
            threading.Thread(target=self._stay, args=[name, self._publish], kwargs={
                "version": 4 + number % 2, "clean": number % 4 < 2, "will": True}).start()

    def connect(self, name, version=5, clean=False, will=False):
        """The client, and whether its session was present."""
        client = Client.of(socket.create_connection(self.address(), 2))
        client.version = version
        # A restart spares the will of a clean session only if it is retained.
        answer = client.ask(packets.connect(
            name, version, clean, properties=b"" if clean else KEPT, user_name="load",
            password=self.password, will=will and ("will", name, 1, clean, b"")))
        equal(answer.reason, 0, f"the CONNACK of {name}")
        return client, answer.present

    def _stay(self, name, work, **options):
        has_session = False
        while self.running:
            with contextlib.suppress(OSError, WireError):
                client, present = self.connect(name, **options)
                if has_session and not present:
                    self.lost_sessions.append(name)
                has_session = not options.get("clean")
                with contextlib.closing(client):
                    while self.running:
                        work(name, client)
            elapse(PAUSE)

    def _publish(self, name, client):
        payload = b"%d" % next(NUMBERS)
        answer = client.ask(packets.publish("data", payload, 1, 1, client.version))
        equal(answer.type, packets.PUBACK)
        if answer.reason < 0x80:
            self.acknowledged.add(payload)
            self.longest_wait = max(self.longest_wait, time.monotonic() - self.last_ack[name])
            self.last_ack[name] = time.monotonic()
        elapse(PAUSE)

    @staticmethod
    def _take(client):
        message = client.next()
        equal(message.type, packets.PUBLISH)
        client.send(packets.puback(message.packet_id))
        return message

    def _read(self, _, client):
        message = self._take(client)
        (self.wills.append if message.topic == "will" else self.received.add)(message.payload)

    def verify(self):
        """All devices are served, and nothing is lost. Returns a line about it."""
        now = time.monotonic()
        until(lambda: min(self.last_ack.values()) > now, "every device gets an ack", 60)
        owed = set(self.acknowledged)
        until(lambda: owed <= self.received, "the reader has all that was acknowledged", 60)
        equal(self.lost_sessions, [], "lost sessions")
        longest, self.longest_wait = self.longest_wait, 0
        return (f"{len(owed)} acknowledged, none lost, {len(self.wills)} wills, "
                f"longest pause of a device {longest:.1f} s")

    def verify_away(self, owed):
        """Empties the session that was away."""
        client, present = self.connect("away")
        check(present, "the session that was away is lost")
        missing = set(owed)
        deadline = time.monotonic() + 120
        with contextlib.suppress(WireError), contextlib.closing(client):
            while missing and time.monotonic() < deadline:
                missing.discard(self._take(client).payload)
        equal(len(missing), 0, "messages that the session has lost while it was away")
