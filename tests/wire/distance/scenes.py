"""Loads and measurements that the tests of this folder share with tests/bench/distance.py."""
import contextlib
import socket
import threading
import time

from tests.wire import messages
from tests.wire.messages import take_one
from tools.testbed import READY, WireError, ask, check, elapse, equal, run, until
from tools.testbed.network import Network
from tools.testbed.packets import PINGREQ, PINGRESP, SESSION_EXPIRY, prop, publish
from tools.testbed.sites import HostedCluster, LoneNode

PERSISTENT = {"clean": False, "properties": prop(SESSION_EXPIRY, 3600)}
ALARMS_PER_S = 20


def numbered(count, size):
    return [b"%0*d" % (size, number) for number in range(count)]


def store(client, topic, payloads):
    messages.store(client, topic, payloads, patience=READY)


def is_served(client):
    return client.send(PINGREQ) and client.receive() == PINGRESP


@contextlib.contextmanager
def in_background(client, work):
    """Runs work() on a thread. Afterwards, ends the client's connection and so the thread."""
    def run():
        with contextlib.suppress(WireError, OSError):
            work()

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    try:
        yield thread
    finally:
        with contextlib.suppress(OSError):
            client.socket.shutdown(socket.SHUT_RDWR)
        thread.join()


@contextlib.contextmanager
def viewing(node):
    """A client reads `#` at QoS 0. Yields a growing list of (time of arrival, bytes)."""
    def read():
        while packet := viewer.receive(READY):
            seen.append((time.monotonic(), len(packet)))

    viewer, seen = node.subscriber("#", name="viewer"), []
    with in_background(viewer, read):
        yield seen


def alarm_delays(source, target, readings_per_s, seconds, grace_s=5):
    """A gateway at the node `source` publishes readings of 1 KB at QoS 0, and alarms at QoS 1.
    Returns how many seconds after its due time each alarm reached a client of `target`. An alarm
    that is missing `grace_s` after the end counts as if it came then."""
    def send():
        for number, at in enumerate(due, 1):
            elapse(max(0, at - time.monotonic()))
            gateway.send(readings, publish("alarm", str(number), 1, number % 65_535 + 1))

    def listen():
        while len(came) < len(due):
            number = int(take_one(listener, READY))
            came[number] = time.monotonic()

    gateway, listener = source.client("gateway"), target.subscriber(("alarm", 1), name="listener")
    readings = publish("reading", bytes(1000)) * (readings_per_s // ALARMS_PER_S)
    began, came = time.monotonic(), {}
    due = [began + number / ALARMS_PER_S for number in range(seconds * ALARMS_PER_S)]
    with in_background(gateway, send), in_background(listener, listen) as listening:
        listening.join(seconds + grace_s)
    return [came.get(number, began + seconds + grace_s) - at for number, at in enumerate(due, 1)]


def beside_a_slow_viewer(readings_per_s, seconds, grace_s=5):
    """The delays of the alarms, and the bytes that a viewer behind 1 Mbit/s got."""
    with Network(2) as network, LoneNode(network.hosts[0]) as node:
        network.all().set(round_trip_ms=30, rate_kbit=1000)
        with viewing(node.seen_from(network.hosts[1])) as seen:
            delays = alarm_delays(node, node, readings_per_s, seconds, grace_s)
        return delays, sum(size for _, size in seen)


@contextlib.contextmanager
def bridged(round_trip_ms, rate_kbit, keys=""):
    """Yields a node whose bridge forwards the topic `out`, and a subscriber at the other broker."""
    with Network(2) as network, LoneNode(network.hosts[1]) as far:
        network.all().set(round_trip_ms=round_trip_ms, rate_kbit=rate_kbit)
        table = (f'[[bridge]]\nname = "far"\naddresses = ["{far.host.address}:{far.port}"]\n'
                 f'topics = ["out out 1"]\n{keys}\n')
        with LoneNode(network.hosts[0], table) as near:
            near.wait_for_log("Bridge far: connected to")
            yield near, far.subscriber(("out", 1))


def bridge_backlog_per_s(seconds):
    """Messages of 200 bytes that a bridge with its defaults passes over 600 ms and 1 Mbit/s."""
    with bridged(600, 1000) as (near, receiver):
        payloads, publisher = numbered(600 * seconds, 200), near.client()
        with in_background(publisher, lambda: store(publisher, "out", payloads)):
            got, began = [take_one(receiver)], time.monotonic()
            while time.monotonic() - began < seconds and len(got) < len(payloads):
                got.append(take_one(receiver))
            check(got == payloads[:len(got)], "the messages came once and in order")
            return len(got) / (time.monotonic() - began)


def leaders(cluster, asked=0):
    """The index of each range's leader; None for a range without one."""
    status = ask(cluster.data(asked), "status")
    names = [config.name for config in cluster.configs]
    indexes = {node["id"]: names.index(node["name"]) for node in status["nodes"]
               if node["name"] in names}
    return [indexes.get(one["leader"]) for one in status["ranges"]]


@contextlib.contextmanager
def three_nodes(hosts=3, **options):
    """Three voters with perfect links. The first one has founded the cluster, and so leads."""
    with Network(hosts) as network, HostedCluster(network, **options) as cluster:
        cluster.add(range(3))
        until(lambda: ask(cluster.data(0), "status")["may_fail"] == 1, "a node may fail", READY)
        yield cluster


def closed_links(cluster):
    """Counts a link at both of its ends."""
    return sum(len(node.logged("cluster: lost ")) for node in cluster.nodes if node)


def until_answered(condition, what):
    """A node whose liveness epoch has ended restarts itself, and has no `ctl` for a moment."""
    def holds():
        try:
            return condition()
        except WireError:
            return False
    until(holds, what, READY)


def recover(cluster, lost, asked):
    """One call must be enough."""
    def misses_them(index):
        return len(lost) == sum(node["silent_ms"] > 4000 and not node["connected"]
                                for node in ask(cluster.data(index), "nodes"))

    for index in lost:
        cluster.kill(index)
    until_answered(lambda: all(map(misses_them, cluster.live())), "they are taken for dead")
    code, out, error = run("ctl", "--data", cluster.data(asked), "recover", "--yes")
    equal(code, 0, f"exit code of `recover`: {out}{error}")
    until_answered(lambda: set(leaders(cluster, asked)) <= set(cluster.live()),
                   f"each range has a leader, after `recover` said: {out}")
    until_answered(lambda: not any(ask(cluster.data(index), "status")["waits"]
                                   for index in cluster.live()), "the survivors serve")
