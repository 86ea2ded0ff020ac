"""Bad days without a death. Each scene returns what it has seen: weather_test.py checks that, and
tests/bench/weather.py plays them at full size, with a stopwatch."""
import contextlib
import shutil
import signal
import threading
import time

from tests.wire.messages import leave
from tools.testbed import PATIENCE, Client, WireError, check, elapse, free_ports
from tools.testbed.packets import (PINGREQ, PINGRESP, PUBACK, PUBLISH, SESSION_EXPIRY, connect,
                                   disconnect, prop, puback, publish, subscribe)
from tools.testbed.processes import freeze

KEEPS = prop(SESSION_EXPIRY, 3600)


@contextlib.contextmanager
def meanwhile(step):
    """Calls `step` again and again, on a thread. What it raises is raised at the end."""
    ends, errors = threading.Event(), []

    def repeat():
        try:
            while not ends.is_set():
                step()
        except Exception as error:  # noqa: BLE001: it is raised below
            errors.append(error)
    thread = threading.Thread(target=repeat, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ends.set()
        thread.join()
    if errors:
        raise errors[0]


def publish_all(client, topic, payload, count, window=100):
    for number in range(count + window):
        if number >= window:
            answer = client.next()
            check((answer.type, answer.reason) == (PUBACK, 0), f"got {answer.data.hex()}")
        if number < count:
            client.send(publish(topic, payload, 1, number % 65535 + 1))


def take_all(client, last, patience=5):
    """The payloads up to `last`, or until nothing comes any more."""
    with contextlib.suppress(WireError):
        while (packet := client.next(patience)).payload != last:
            client.send(puback(packet.packet_id))
            yield packet.payload


def slow_reader(near, far, count=3000, pause_s=3, rest_s=0):
    """A clean subscriber at `far` pauses while a client of `near` publishes 50 KB at a time, then
    rests after each message. Returns how many messages it has missed."""
    reader, writer = far.subscriber(("slow", 1)), near.client()

    def write():
        publish_all(writer, "slow", b"x" * 50_000, count)
        publish_all(writer, "slow", b"last", 1)
    thread = threading.Thread(target=write, daemon=True)
    thread.start()
    elapse(pause_s)
    got = 0
    for _ in take_all(reader, b"last"):
        got += 1
        elapse(rest_s)
    thread.join()
    reader.close()
    return count - got


def pings_without_a_majority(cluster, answer_s=1.5):
    """Two nodes stand still for 6 s. Returns how many of ten clients of the third are closed, which
    have a keep-alive of 2 s; half of them publish, too. Each waits `answer_s` for a ping."""
    clients = [cluster.nodes[2].client(f"pings{number}", keep_alive=2) for number in range(10)]
    closed = set()

    def ping_for(seconds, *before):
        for _ in range(seconds):
            elapse(1)
            for number, client in enumerate(clients):
                try:
                    client.send(*(before if number % 2 else ()), PINGREQ)
                    while (packet := client.next(answer_s)).data != PINGRESP:
                        check(packet.type == PUBACK, "closed")
                except WireError:
                    closed.add(number)
            before = ()
    for node in cluster.nodes[:2]:
        freeze(node.process.pid)
    try:
        ping_for(2)
        ping_for(4, publish("pings", b"", 1, 1))
    finally:
        for node in cluster.nodes[:2]:
            node.process.send_signal(signal.SIGCONT)
    ping_for(6)
    return len(closed)


def subscribe_while_values_count_up(cluster, tries):
    """A client of the first node publishes retained 1, 2, 3 ... Returns the subscribers whose
    values did not go up one by one, with what they saw."""
    writer, sent, wrong = cluster.nodes[0].client(), [0], []

    def count_up():
        writer.send(*(publish("count", str(sent[0] + step), 1, step, retain=True)
                      for step in range(1, 21)))
        sent[0] += 20
        for _ in range(20):
            check(writer.next().reason in (0, 0x10), "PUBACK")
    count_up()
    with meanwhile(count_up):
        for number in range(tries):
            node = cluster.nodes[number % 3]
            reader = node.client(f"count{number}", properties=KEEPS if number % 2 else b"")
            reader.send(subscribe(1, ("count", number // 6 % 2)))
            seen = []
            while len(seen) < 40:
                if (packet := reader.next()).type == PUBLISH:
                    seen.append(int(packet.payload))
                    reader.send(puback(packet.packet_id) if packet.qos else b"")
            reader.send(disconnect(5, 0, prop(SESSION_EXPIRY, 0)))
            node.clients.remove(reader)
            reader.close()
            if seen != list(range(seen[0], seen[0] + 40)):
                wrong.append((number, seen))
    return wrong


class Ledger:
    """Publishes to 16 sessions that are away, by whichever node takes it, and remembers what was
    acked, and the longest time in which no node took a client."""

    SESSIONS = 16

    def __init__(self, cluster):
        self.cluster, self.acked, self.sent, self.longest_s = cluster, set(), 0, 0.0
        self.served_at = time.monotonic()
        for number in range(self.SESSIONS):
            client = cluster.nodes[0].subscriber((f"ledger/{number}", 1), name=f"ledger{number}",
                                                 properties=b"", version=4, clean=False)
            leave(client)

    def write(self):
        self.sent += 1
        self.longest_s = max(self.longest_s, time.monotonic() - self.served_at)
        node = self.cluster.nodes[self.sent % len(self.cluster.nodes)]
        if not node or not node.port:
            return
        with contextlib.suppress(WireError, OSError), contextlib.closing(Client(node.port)) as one:
            one.send(connect(f"writer{self.sent}"),
                     publish(f"ledger/{self.sent % self.SESSIONS}", str(self.sent), 1, 1))
            if one.next(2).reason == 0 and one.next(2).data == puback(1):
                self.acked.add(str(self.sent).encode())
                self.longest_s = max(self.longest_s, time.monotonic() - self.served_at)
                self.served_at = time.monotonic()
        elapse(0.02)

    def lost(self):
        node, missing = self.cluster.nodes[0], set(self.acked)
        for number in range(self.SESSIONS):
            publish_all(node.client(), f"ledger/{number}", b"last", 1)
            missing -= set(take_all(node.client(f"ledger{number}", 4, clean=False), b"last"))
        return len(missing)


def replace(cluster, index, patience=3 * PATIENCE):
    """By an empty node with another name and address. Returns when that says that it is ready."""
    old, config = cluster.data(index), cluster.configs[index]
    cluster.kill(index)
    shutil.rmtree(old)
    port = free_ports(1)[0]
    cluster.seeds = [f"127.0.0.1:{one.peer_port}" for one in cluster.configs if one is not config]
    config.write(number=max(one.number for one in cluster.configs) + 1, peer_port=port,
                 seeds=cluster.seeds)
    cluster.start(index)
    cluster.wait_until_ready(patience)
