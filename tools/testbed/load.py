"""The base of loads that go on while nodes restart or die: clients on threads, which reconnect.
A subclass notes what was acknowledged, and looks for all of it with read()."""
import contextlib
import http.client
import math
import socket
import threading
import time

from . import packets
from .checks import PATIENCE, WireError, elapse, equal
from .client import Client

# Clients try again after these. Any other error, such as an AssertionError, fails the load.
BROKEN = (WireError, OSError, http.client.HTTPException)


class Load:
    """`address()` chooses a node, as a load balancer does. `login` goes into each CONNECT. The
    threads end when `running` becomes false."""

    dial_s = PATIENCE  # for a TCP connection
    silence_s = PATIENCE  # without a packet, after which a missing message counts as lost
    pause_s = 0.2  # between two attempts to connect
    expiry_s = 3600  # of persistent sessions

    def __init__(self, address, **login):
        self.address, self.running = address, True
        self._login, self._threads, self._failures = login, [], []

    def connect(self, name, version=5, clean=False, address=None, **options):
        """A client that the node has accepted; `connack` has the answer."""
        client = Client.of(socket.create_connection(address or self.address(), self.dial_s))
        client.version = version
        expiry = b"" if clean else packets.prop(packets.SESSION_EXPIRY, self.expiry_s)
        client.send(packets.connect(name, version, clean, properties=expiry, **self._login,
                                    **options))
        client.connack = client.next(self.silence_s)
        equal(client.connack.reason, 0, f"the CONNACK of {name}")
        return client

    def client(self, name, **options):
        """Like connect(), for a `with` that closes it."""
        return contextlib.closing(self.connect(name, **options))

    def repeat(self, step, client=contextlib.nullcontext):
        """Starts a thread that calls `step` again and again with what `with client()` gives. When
        either breaks, the thread pauses, and goes on with a new client."""
        def run():
            while self.running:
                try:
                    with client() as connected:
                        while self.running:
                            step(connected)
                except BROKEN:
                    elapse(self.pause_s)
                except Exception as failure:
                    self._failures.append(failure)
                    raise
        self._threads.append(threading.Thread(target=run))
        self._threads[-1].start()

    def stop(self):
        """Waits for the threads, and raises the first failure of a step."""
        self.running = False
        while self._threads:
            self._threads.pop().join()
        if self._failures:
            raise self._failures[0]

    def take(self, client, skipped=None):
        """Acknowledges and returns the next packet, which must be a message of QoS 1. Returns
        None for a packet of the type `skipped`."""
        message = client.next(self.silence_s)
        if message.type == skipped:
            return None
        equal(message.type, packets.PUBLISH, "the type of the packet")
        client.send(packets.puback(message.packet_id))
        return message

    def read(self, client, owed, covered, skipped=None, within_s=math.inf):
        """Takes messages until nothing of `owed` is missing or none comes, and returns the missing.
        `covered(message)` is the set that a message accounts for."""
        missing, deadline = set(owed), time.monotonic() + within_s
        while missing and time.monotonic() < deadline and (
                client.data or client.readable(self.silence_s)):
            if message := self.take(client, skipped):
                missing -= covered(message)
        return missing
