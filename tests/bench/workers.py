"""Ten workers of different speeds on three nodes, while workers and nodes are killed at random: the
scenes `qos1`, `qos2` and `ordered` of `./dev bench queues`. Each client is a thread."""
import collections
import random
import threading
import time

from tools.testbed import Client, Cluster, WireError, elapse, equal, until
from tools.testbed.packets import (PUBLISH, PUBREC, PUBREL, SUBACK, Packet, connect, prop, puback,
                                   pubcomp, publish, pubrec, pubrel, subscribe)

WORKERS = 10
WINDOW = 20          # Receive Maximum of a worker, and so its credit
IN_FLIGHT = 500      # of the publisher
TOPICS = 1000
SECONDS = 50         # in which the jobs are published, if the cluster keeps up
SILENCE_S = 20       # then missing jobs are lost


class Run:
    def __init__(self, cluster, jobs, qos, prefix):
        self.cluster, self.jobs, self.qos, self.prefix = cluster, jobs, qos, prefix
        self.done = []         # (job, worker), in the order in which workers got them
        self.were_open = []    # a job for each connection that may have ended with it open
        self.kills = collections.Counter()
        self.ends = False


class Peer(threading.Thread):
    """A client that connects again and again. With QoS 2 its session is persistent, and goes to any
    node. Otherwise it waits for its `home`, so that no node dies with the last member."""

    def __init__(self, run, name, home=None):
        super().__init__(name=name, daemon=True)
        self.shared, self.home, self.dies = run, home, False

    def run(self):
        shared = self.shared
        persistent = shared.qos == 2
        properties = prop(0x21, WINDOW) + prop(0x11, 3600 if persistent else 0)
        while not shared.ends:
            nodes, client = shared.cluster.nodes, None
            node = random.choice(nodes) if persistent or self.home is None else nodes[self.home]
            try:
                if node and node.port:
                    client = Client(node.port)
                    hello = connect(self.name, clean=not persistent, properties=properties)
                    equal(client.ask(hello).reason, 0, "CONNACK")
                    self.serve(client)
            except (WireError, OSError):
                pass  # its node has died, or does not serve yet
            if client:
                client.reset()
            elapse(0.05)

    def batches(self, client):
        while not self.shared.ends:
            has_input = client.data or client.readable(0.02)
            yield [Packet(data, 5) for data in client.receive_all()] if has_input else []


class Worker(Peer):
    def __init__(self, run, number):
        super().__init__(run, f"worker {number}", number % 3)
        self.number, self.subscribed, self.unreleased = number, False, set()

    def serve(self, client):
        shared = self.shared
        if shared.qos == 1 or not self.subscribed:
            client.send(subscribe(1, (f"{shared.prefix}/crew/job/#", shared.qos)))
        newest = collections.deque(maxlen=WINDOW)
        try:
            for packets in self.batches(client):
                acks = [self.take(packet, newest) for packet in packets]
                elapse(sum(one.type == PUBLISH for one in packets) * 0.0002 * (1 + self.number))
                if self.dies:
                    self.dies = False
                    shared.kills["workers"] += 1
                    return
                client.send(*acks)
        finally:
            if not shared.ends:
                shared.were_open.extend(newest)

    def take(self, packet, newest):
        """Returns the answer."""
        number = packet.packet_id
        self.subscribed |= packet.type == SUBACK and packet.codes == [self.shared.qos]
        if packet.type == PUBREL:
            self.unreleased.discard(number)
            return pubcomp(number)
        if packet.type != PUBLISH:
            return b""
        if number not in self.unreleased:
            newest.append(int(packet.payload))
            self.shared.done.append((newest[-1], self.number))
        if packet.qos == 1:
            return puback(number)
        self.unreleased.add(number)
        return pubrec(number)


class Publisher(Peer):
    def __init__(self, run):
        super().__init__(run, "publisher")
        self.open = {}  # by packet id: the job; None after PUBREC
        self.sent = self.acked = 0
        self.begun = time.monotonic()

    def packet(self, number, dup=False):
        if (job := self.open[number]) is None:
            return pubrel(number)
        return publish(f"job/{job % TOPICS}", str(job), self.shared.qos, number, dup=dup)

    def serve(self, client):
        shared = self.shared
        shared.were_open.extend(self.open.values())
        client.send(*(self.packet(number, dup=True) for number in self.open))
        for packets in self.batches(client):
            out = []
            for packet in packets:
                if packet.type == PUBREC:
                    self.open[packet.packet_id] = None
                    out.append(pubrel(packet.packet_id))
                elif packet.packet_id:
                    del self.open[packet.packet_id]
                    self.acked += 1
            due = shared.jobs * min(1, (time.monotonic() - self.begun) / SECONDS)
            while self.sent < due and len(self.open) < IN_FLIGHT:
                number = self.sent % 65535 + 1
                self.open[number] = self.sent
                self.sent += 1
                out.append(self.packet(number))
            client.send(*out)


def kill_at_random(run, workers):
    """One node at a time; it returns before or after the others have ended its liveness epoch."""
    def kill_workers(count):
        for _ in range(count):
            elapse(0.5)
            random.choice(workers).dies = True
    end = time.monotonic() + SECONDS - 8
    while time.monotonic() < end:
        kill_workers(6)
        index = random.randrange(3)
        run.cluster.kill(index)
        run.kills["nodes"] += 1
        kill_workers(random.randrange(12))
        run.cluster.start(index)
        run.cluster.wait_until_ready()


def play(jobs, qos, prefix):
    with Cluster(admin=True) as cluster:
        until(lambda: cluster.has_voters(3), "three voters", 60)
        run = Run(cluster, jobs, qos, prefix)
        workers = [Worker(run, number) for number in range(WORKERS)]
        try:
            for worker in workers:
                worker.start()
            until(lambda: all(worker.subscribed for worker in workers), "all have subscribed")
            publisher = Publisher(run)
            publisher.start()
            kill_at_random(run, workers)
            until(lambda: publisher.acked == jobs, "all jobs are acknowledged", 120)
            seen = -1
            while seen < len(run.done):  # second copies may come late
                seen = len(run.done)
                elapse(4 if len(dict(run.done)) == jobs else SILENCE_S)
        finally:
            run.ends = True
    return run


def scene(jobs, qos, prefix):
    """Yields (figure, whether it holds)."""
    run = play(jobs, qos, prefix)
    copies = collections.Counter(job for job, _ in run.done)  # in the order of first deliveries
    yield (f"{jobs:,} jobs; killed: {run.kills['workers']} workers, {run.kills['nodes']} nodes; "
           f"{jobs - len(copies)} lost"), len(copies) == jobs
    second = copies - collections.Counter(copies.keys())
    if qos == 2:
        yield f"{second.total()} twice", not second
    else:
        others = second - collections.Counter(run.were_open)
        yield f"{second.total()} second copies, {others.total()} not open at a death", not others
    if prefix == "$oshare":
        last, late = {}, 0
        for job in copies:
            late += job < last.get(job % TOPICS, 0)
            last[job % TOPICS] = job
        yield f"{late} out of their topic's order", not late
    shares = collections.Counter(worker for _, worker in run.done)
    counts = [shares[number] for number in range(WORKERS)]
    yield f"jobs of the workers, fastest first: {counts}", min(counts) >= jobs / WORKERS / 10
