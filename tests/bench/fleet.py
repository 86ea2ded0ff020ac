"""`./dev bench fleet`: persistent sessions that are away, on three nodes. Measures their memory,
the start after kill -9, and one message to all. Exits with 1 when a bound does not hold; the bounds
are meant for 300,000 sessions and more."""
import contextlib
import json
import os
import random
import re
import subprocess
import threading
import time
import urllib.request
from concurrent import futures

from tests.bench import across, brokers, split, stalls
from tests.bench.inboxes import used_mb
from tests.bench.options import BadOptions, old_build, option
from tools.testbed import Cluster, Node, check, elapse, equal, fleet, until
from tools.testbed.packets import PUBLISH, prop, puback, pubcomp, publish, pubrec, pubrel

PATIENCE = 600
PAYLOAD_BYTES = 4000
LEAST_SESSIONS = 30_000
DRAWN = 1000
RATE = 2000
MOST_OF_OLD = {"bytes a session in service": 0.45, "bytes a session after a restart": 0.45,
               "seconds until it serves after kill -9": 0.4}
PERSISTENT = {"clean": False, "properties": prop(0x11, 3600)}
missed = []


def show(what, value, most=None):
    is_missed = most is not None and value > most
    bound = "" if most is None else f"  at most {most}{': MISSED' if is_missed else ''}"
    print(f"  {what:<58}{value:>12,.{0 if value >= 100 else 2}f}{bound}", flush=True)
    if is_missed:
        missed.append(what)
    return value


@contextlib.contextmanager
def timed(what):
    began = time.monotonic()
    yield
    show("seconds " + what, time.monotonic() - began)


@contextlib.contextmanager
def repeated(step):
    """Calls step(number) in a thread until the block ends. Gives the list of its results."""
    results, ends = [], threading.Event()

    def run():
        while not ends.wait(0.005):
            results.append(step(len(results)))

    with futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(run)
        try:
            yield results
        finally:
            ends.set()
        running.result()


class Scene:
    def __init__(self, cluster, sessions):
        self.cluster, self.nodes, self.sessions = cluster, cluster.nodes, sessions
        self.announced, self.peak = [], 0
        cluster.wait_until_ready(PATIENCE)
        self.empty = self.memory()

    def memory(self):
        return max(node.memory() for node in self.nodes)

    @contextlib.contextmanager
    def counted(self):
        ports = [config.admin_port for config in self.cluster.configs]
        before = across.counters(self.nodes, ports)
        yield
        used = across.counters(self.nodes, ports) - before
        show("us of CPU a session, all nodes", used["cpu_s"] * 1e6 / self.sessions)
        for key in ("wakes", *across.METRICS):
            show(f"{key} for 1,000 sessions, all nodes", used[key] * 1000 / self.sessions)

    def highest_memory(self):
        self.peak = max(self.peak, *(node.status("VmHWM") for node in self.nodes))
        return self.peak

    def kill(self, index):
        self.highest_memory()
        self.cluster.kill(index)

    def disk(self, part):
        """Bytes a session on one node."""
        return used_mb(f"{self.cluster.data(1)}/{part}")[0] * 2**20 / self.sessions

    def metric(self, index, name):
        """The highest of its values."""
        url = f"http://127.0.0.1:{self.cluster.configs[index].admin_port}/metrics"
        with urllib.request.urlopen(url, timeout=20) as got:
            return max(map(float, re.findall(rf"^{name}\b\S* (\S+)", got.read().decode(), re.M)),
                       default=0)

    def settle(self):
        """Logs are cut, and memory is given back, some seconds after the last command."""
        self.cluster.wait_until_ready(PATIENCE)
        elapse(15)

    def fill(self):
        """Returns the bytes of a session."""
        with self.counted(), timed("to connect, subscribe and leave"):
            fleet.enrol([node.port for node in self.nodes], range(self.sessions))
        show("MB of the largest node right afterwards", self.memory() / 1e6)
        self.settle()
        show("bytes a session on disk, without the log", self.disk("stores"))
        return (self.memory() - self.empty) / self.sessions

    def start(self, index):
        began = time.monotonic()
        self.cluster.start(index).wait_until_it_serves(PATIENCE)
        self.nodes[index].subscriber("probe").close()
        return time.monotonic() - began

    def costs(self):
        """In the order of MOST_OF_OLD. Memory is resident, beyond that of an empty node."""
        in_service = self.fill()
        self.kill(2)
        seconds = self.start(2)
        show("seconds of CPU for that start", self.nodes[2].cpu_seconds())
        self.settle()
        found = in_service, (self.nodes[2].memory() - self.empty) / self.sessions, seconds
        return [show(*one) for one in zip(MOST_OF_OLD, found)]

    def announce(self):
        """QoS 1, while a bystander on the publisher's loop sends messages to itself."""
        bystander = self.nodes[0].subscriber(("own", 1), name="bystander", version=4, clean=False)

        def round_trip(_):
            began = time.monotonic()
            for packet in (bystander.ask(publish("own", "x", 1, 1, 4)), bystander.next()):
                equal(packet.reason, 0, "the bystander's answer")
                if packet.type == PUBLISH:
                    bystander.send(puback(packet.packet_id))
            return time.monotonic() - began

        publisher = self.nodes[0].client()
        self.announced.append(os.urandom(PAYLOAD_BYTES))
        with repeated(round_trip) as waits:
            with self.counted(), timed(f"until {PAYLOAD_BYTES} B to all are acknowledged"):
                publisher.send(publish(fleet.TOPIC, self.announced[-1], 1, 1))
                equal(publisher.receive(PATIENCE), puback(1), "PUBACK")
            elapse(1)  # a follower may still be applying it
        show("ms of a bystander's longest wait", 1000 * max(waits), 250)

    def announce_and_weigh(self):
        disk, memory = {part: self.disk(part) for part in ("stores", "log")}, self.nodes[2].memory()
        self.announce()
        self.settle()
        show("bytes a session more on disk",
             sum(max(0, self.disk(part) - before) for part, before in disk.items()), 150)
        show("bytes a session more in memory", (self.nodes[2].memory() - memory) / self.sessions)

    def announce_through_a_kill(self, victim):
        """QoS 2; the publisher's node dies when the first of some devices has the message. Node 0
        is the leader of the ranges."""
        watchers = [self.nodes[1].subscriber((fleet.TOPIC, 1), name=f"watcher{number}",
                                             version=4, clean=False) for number in range(4)]
        self.announced.append(os.urandom(PAYLOAD_BYTES))
        publisher = self.nodes[victim].client("publisher", **PERSISTENT)
        publisher.send(publish(fleet.TOPIC, self.announced[-1], 2, 1))
        until(lambda: any(one.readable(0) for one in watchers), "a device has it", PATIENCE)
        check(not publisher.readable(0), "too few sessions for a kill in the middle")
        self.kill(victim)
        with timed("from a kill in the middle to PUBCOMP of the repeat"):
            publisher = self.nodes[1].client("publisher", **PERSISTENT)
            publisher.send(publish(fleet.TOPIC, self.announced[-1], 2, 1, dup=True))
            equal(publisher.receive(PATIENCE), pubrec(1), "PUBREC")
            publisher.exchange(pubrel(1), pubcomp(1))
        show("seconds until the killed node serves", self.start(victim))

    def draw(self, first=0):
        drawn = random.sample(range(first, self.sessions), min(DRAWN, self.sessions - first))
        with futures.ThreadPoolExecutor(10) as pool:
            got = pool.map(lambda number: fleet.queued(self.nodes[number % 3], number), drawn)
            show(f"of {len(drawn)} sessions that have not each message once",
                 sum(one != self.announced for one in got), 0)

    def connect(self, numbers, nodes):
        with futures.ThreadPoolExecutor(50) as pool:
            return list(pool.map(lambda number: self.nodes[number % nodes].client(
                fleet.name_of(number), 4, clean=False), numbers))

    def load(self, number):
        """Some seconds of messages between persistent sessions. Returns the generator's report."""
        out = f"{self.cluster.folder.name}/load{number}"
        code = split.load(self.nodes[0].port, RATE, f"load{number}", out).wait(PATIENCE)
        with open(out, encoding="utf-8") as file:
            return {**json.load(file), "failed": code != 0}

    def tick_delay_ms(self):
        return 1000 * max(self.metric(index, "skald_store_tick_delay_max_seconds")
                          for index in range(3))

    def under_load(self, connected):
        devices = self.connect(range(connected), 3)
        with repeated(self.load) as loads:
            self.announce()
            for device in devices:
                packet = device.next()
                check(packet.payload == self.announced[-1], "a connected device has the message")
                device.send(puback(packet.packet_id))
            with timed("for a split"):
                stalls.split_a_range(self.cluster.data(0))
            show("ms of a tick's longest delay so far", self.tick_delay_ms(), 250)
            self.nodes[2].forget_clients()
            self.announce_through_a_kill(2)
            self.connect(range(2, connected, 3), 3)
            with timed("more until all nodes are ready"):
                self.cluster.wait_until_ready(PATIENCE)
            with timed("for a backup"):
                subprocess.run([Node.program, "ctl", "--data", self.cluster.data(0), "backup",
                                self.cluster.folder.name + "/backup"], check=True,
                               stdout=subprocess.DEVNULL)
        show("messages of the load that were lost", sum(one["lost"] for one in loads), 0)
        show("runs of the load that failed", sum(one["failed"] for one in loads), 0)
        show("ms of the load's longest wait",
             max(one["delivery"]["max_us"] for one in loads) / 1000)

    def finish(self):
        show("liveness epochs of running nodes that ended",
             sum(len(node.logged("ended this.* liveness epoch")) for node in self.nodes), 0)
        show("ms of a tick's longest delay", self.tick_delay_ms(), 250)
        show("MB of the largest node at its peak", self.highest_memory() / 1e6)


@contextlib.contextmanager
def scene_of(program, sessions):
    Node.program = program
    print(f"{program}, {sessions:,} sessions", flush=True)
    with Cluster(loops=1, admin=True) as cluster:
        yield Scene(cluster, sessions)


OPTIONS = [
    old_build("compares memory and the start with it", "OLD"),
    option("--sessions", 300_000, f"at least {LEAST_SESSIONS}; default %(default)s"),
    option("--connected", 0,
           f"so many of them stay connected; adds {RATE} messages a second, a split and a backup"),
]


def main(options):
    if options.sessions < LEAST_SESSIONS:
        raise BadOptions(
            f"a kill in the middle of a message needs {LEAST_SESSIONS} sessions or more")
    if not 0 <= options.connected < options.sessions:
        raise BadOptions("--connected must be from 0 to below --sessions")
    brokers.raise_file_limit()
    old = []
    if options.against:
        with scene_of(options.against, options.sessions) as scene:
            old = scene.costs()
    with scene_of(options.skald, options.sessions) as scene:
        for now, before, (what, most) in zip(scene.costs(), old, MOST_OF_OLD.items()):
            show("new/old: " + what, now / before, most)
        if options.connected:
            scene.under_load(options.connected)
        else:
            scene.announce_and_weigh()
            scene.announce_through_a_kill(0)
        scene.draw(options.connected)
        scene.finish()
    return 1 if missed else 0
