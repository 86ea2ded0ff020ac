"""Devices with wills that publish all the time, and two persistent sessions that must get it all:
one that is connected, and one that is away."""
import contextlib
import functools
import itertools
import time

from tools.testbed import check, elapse, equal, load, packets, until

DEVICES = 20
PAUSE = 0.2  # seconds between two messages of a device
NUMBERS = itertools.count()  # of messages; a restored cluster still has those of an earlier load


class Load(load.Load):
    """The user is called "load"."""
    dial_s = 2

    def __init__(self, address, password):
        super().__init__(address, user_name="load", password=password)
        self.password, self.kept = password, set()
        self.acknowledged, self.received, self.wills, self.lost_sessions = set(), set(), [], []
        self.last_ack, self.longest_wait = {}, 0
        for name in ("reader", "away"):
            with self.client(name) as client:
                if not client.connack.present:
                    client.exchange(packets.subscribe(1, ("#", 1)), packets.suback(1, 1))
        self.repeat(self._read, functools.partial(self.device, "reader", will=False))
        for number in range(DEVICES):
            name = f"device-{number}"
            self.last_ack[name] = time.monotonic()
            self.repeat(functools.partial(self._publish, name),
                        functools.partial(self.device, name, 4 + number % 2, number % 4 < 2))

    @contextlib.contextmanager
    def device(self, name, version=5, clean=False, will=True):
        """A client. If its session has been lost since its last connection, that is noted."""
        # A restart spares the will of a clean session only if it is retained.
        with self.client(name, version=version, clean=clean,
                         will=will and ("will", name, 1, clean, b"")) as client:
            if name in self.kept and not client.connack.present:
                self.lost_sessions.append(name)
            if not clean:
                self.kept.add(name)
            yield client

    def _publish(self, name, client):
        payload = b"%d" % next(NUMBERS)
        answer = client.ask(packets.publish("data", payload, 1, 1, client.version))
        equal(answer.type, packets.PUBACK)
        if answer.reason < 0x80:
            self.acknowledged.add(payload)
            self.longest_wait = max(self.longest_wait, time.monotonic() - self.last_ack[name])
            self.last_ack[name] = time.monotonic()
        elapse(PAUSE)

    def _read(self, client):
        message = self.take(client)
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
        with self.client("away") as client:
            check(client.connack.present, "the session that was away is lost")
            missing = self.read(client, owed, lambda message: {message.payload}, within_s=120)
        equal(len(missing), 0, "messages that the session has lost while it was away")
