"""Idle v5 clients that connect again whenever they lose their connection, on a thread of their own.
Each has a retained will, so a false will stays visible. Every second one has a persistent session.
"""
import itertools
import selectors
import socket
import threading
import time

from .checks import PATIENCE, until
from .packets import CONNACK, Packet, connect

SERVER_REFERENCE = 0x1C
EXPIRES_IN_AN_HOUR = b"\x11" + (3600).to_bytes(4, "big")


class Roamers:
    """They take `ports` in turn, as behind a load balancer. `first`: the port at which all begin.
    `follow`: they obey a Server Reference."""

    def __init__(self, count, ports, first=None, follow=True):
        self.told = []  # (time, reason) of each DISCONNECT
        self._ports, self._turns, self._follow = ports, itertools.cycle(ports), follow
        self._at = [None] * count  # the port that has accepted each client
        self._due = [(number, first) for number in range(count)]
        self._selector, self._ends = selectors.DefaultSelector(), False
        self._thread = threading.Thread(target=self._run, daemon=True)

    def counts(self):
        return [self._at.count(port) for port in self._ports]

    def wait(self):
        until(lambda: all(self._at), "all clients are connected", 3 * PATIENCE)

    def _run(self):
        while not self._ends:
            for _ in range(min(len(self._due), 50)):
                self._connect(*self._due.pop(0))
            for key, _ in self._selector.select(0.02):
                self._read(key.fileobj, *key.data)

    def _connect(self, number, port):
        port, link = port or next(self._turns), socket.socket()
        try:
            link.connect(("127.0.0.1", port))
            link.sendall(connect(f"roamer{number}", clean=number % 2 == 0,
                                 properties=EXPIRES_IN_AN_HOUR * (number % 2),
                                 will=(f"will/{number}", "gone", 1, True, b"")))
            self._selector.register(link, selectors.EVENT_READ, (number, port))
        except OSError:
            link.close()
            self._due.append((number, None))

    def _read(self, link, number, port):
        referred = None
        try:
            head = link.recv(2, socket.MSG_WAITALL)  # both kinds of packets are short
            packet = Packet(head + link.recv(head[1], socket.MSG_WAITALL), 5)
        except (OSError, IndexError):
            packet = None
        if packet and packet.type == CONNACK and packet.reason == 0:
            self._at[number] = port
            return
        if packet and packet.type != CONNACK:
            self.told.append((time.monotonic(), packet.reason))
            if self._follow and SERVER_REFERENCE in packet.properties:
                referred = int(packet.properties[SERVER_REFERENCE][len("127.0.0.1:"):])
        self._at[number] = None
        self._selector.unregister(link)
        link.close()
        self._due.append((number, referred))

    def __enter__(self):
        self._thread.start()
        self.wait()
        return self

    def __exit__(self, kind, error, trace):
        self._ends = True
        self._thread.join()
        for key in list(self._selector.get_map().values()):
            key.fileobj.close()
        self._selector.close()
