"""A fleet that comes back at once: each client with a will, five filters and a retained "online".

All clients are connected, then their connections break, and all of them reconnect without waiting
for each other. Tells how long it takes until every client has CONNACK, SUBACK and PUBACK, and what
CPU time the broker needed for it. By hand:
python3 -m tests.bench fleet_returns [--clients 15000] [--runs 3] [--data]
"""
import select
import socket
import statistics
import struct
import time

from tests.bench import brokers
from tests.bench.options import option
from tools.testbed.packets import connect, puback, publish, suback, subscribe

PUBACK, SUBACK_HEAD = puback(2), suback(1, *[1] * 5, version=4)[:4]
AT_ONCE = 1000  # connects under way: the backlog of a listener is not endless
SOURCES = [f"127.0.0.{n}" for n in range(1, 9)]  # from one, free ports are hard to find


def greeting(number):
    """CONNECT, SUBSCRIBE and PUBLISH in one write."""
    name = f"device-{number}"
    filters = [*(f"{name}/{what}" for what in ("set", "get", "ota", "cfg")), "all/news"]
    return (connect(name, 4, keep_alive=300, will=(f"{name}/state", "off", 1, True, b""))
            + subscribe(1, *((one, 1) for one in filters), version=4)
            + publish(f"{name}/state", "online", 1, 2, version=4, retain=True))


class Fleet:
    def __init__(self, port, clients):
        self.port, self.greetings = port, [greeting(number) for number in range(clients)]
        self.sockets = []

    def connect(self):
        """Seconds until the last client is served."""
        epoll, waiting, next_one, left = select.epoll(), {}, 0, len(self.greetings)
        started = time.monotonic()
        while left:
            while next_one < len(self.greetings) and len(waiting) < AT_ONCE:
                client = self.begin(next_one)
                waiting[client.fileno()] = [client, self.greetings[next_one], b""]
                epoll.register(client.fileno(), select.EPOLLOUT)
                next_one += 1
            for descriptor, _ in epoll.poll(30):
                if self.go_on(epoll, waiting[descriptor]):
                    epoll.unregister(descriptor)
                    del waiting[descriptor]
                    left -= 1
        return time.monotonic() - started

    def begin(self, number):
        client = socket.socket()
        client.setblocking(False)
        client.setsockopt(socket.SOL_IP, 24, 1)  # IP_BIND_ADDRESS_NO_PORT
        client.bind((SOURCES[number % len(SOURCES)], 0))
        client.connect_ex(("127.0.0.1", self.port))
        self.sockets.append(client)
        return client

    @staticmethod
    def go_on(epoll, one):
        """True when the client has CONNACK, SUBACK and PUBACK: 4, 9 and 4 bytes."""
        client, to_send, got = one
        if to_send:
            client.send(to_send)
            one[1] = b""
            epoll.modify(client.fileno(), select.EPOLLIN)
            return False
        more = client.recv(4096)
        if not more:
            raise brokers.BrokerFailed(f"a client was put out after {got!r}")
        one[2] = got + more
        return PUBACK in one[2] and SUBACK_HEAD in one[2]

    def vanish(self):
        """Without DISCONNECT: every will is due."""
        for client in self.sockets:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            client.close()
        self.sockets = []


def storm(name, paths, options):
    """(seconds, CPU seconds of the broker)."""
    with brokers.serving(name, paths, disk=options.data) as broker:
        fleet = Fleet(broker.port, options.clients)
        fleet.connect()
        fleet.vanish()
        before = broker.cpu_seconds()
        took = fleet.connect()
        cpu = broker.cpu_seconds() - before
        fleet.vanish()
    return took, cpu


OPTIONS = [
    option("--brokers", "mosquitto,skald"),
    option("--clients", 15_000),
    option("--runs", 3),
    option("--data", False, "both keep what they must on disk"),
]


def main(options):
    brokers.raise_file_limit()
    paths = brokers.find_paths(options.skald)
    runs = {name: [] for name in options.brokers.split(",")}
    for _ in range(options.runs):
        for name, results in runs.items():
            results.append(storm(name, paths, options))
    for name, results in runs.items():
        took, cpu = (statistics.median(values) for values in zip(*results))
        print(f"{name:<10} {options.clients:,} clients served in {took:.2f} s, {cpu:.2f} s of CPU")
