"""What delayed messages cost, and whether they keep their time: ./dev bench delayed

memory   A million of 1 KB wait on one node. Each must take less than 100 B of memory.
kills    50,000 of QoS 2 fall due while the nodes of a cluster are killed in turn. A persistent
         subscriber must get each once, and none early.
time     Of 1,000 a second on three nodes, 99 % must come within a second of their time.

The exit code is 1 if a target is missed.
"""
import collections
import contextlib
import os
import select
import sys
import threading
import time

from tests.bench.options import option
from tools.testbed import Cluster, elapse, equal, until
from tools.testbed.packets import (PUBLISH, PUBREL, SESSION_EXPIRY, Packet, prop, pubcomp, publish,
                                   pubrec, pubrel, subscribe)

KEPT = prop(SESSION_EXPIRY, 3600)
BATCH = 50


def send_batches(writers, topic, payloads, qos):
    """Each writer sends a batch, and all wait until their messages are stored."""
    for writer in writers:
        writer.send(*(publish(topic, next(payloads), qos, at + 1) for at in range(BATCH)))
    for writer in writers:
        equal({writer.next(60).reason for _ in range(BATCH)}, {0}, "the acks")
        if qos == 2:
            writer.send(*(pubrel(at + 1) for at in range(BATCH)))
    for writer in writers * BATCH * (qos == 2):
        writer.next(60)


class Reader(threading.Thread):
    """A persistent subscriber that moves to any living node. A payload is a number and a time."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.unreleased, self.done = cluster, set(), threading.Event()
        self.counts, self.lateness = collections.Counter(), []
        self.client = cluster.nodes[0].client("reader", clean=False, properties=KEPT)
        self.client.ask(subscribe(1, ("due/#", 2)))
        self.start()

    def take(self, got):
        if got.type == PUBREL:
            self.unreleased.discard(got.packet_id)
            return pubcomp(got.packet_id)
        if got.type != PUBLISH:
            return b""
        if got.packet_id not in self.unreleased:
            number, due = got.payload.split()
            self.counts[number] += 1
            self.lateness.append(time.time() - float(due))
            self.unreleased.add(got.packet_id)
        return pubrec(got.packet_id)

    def read(self):
        if not self.client.data and not select.select([self.client.socket], [], [], 0.1)[0]:
            return
        self.client.send(b"".join(self.take(Packet(data, 5))
                                  for data in iter(self.client.take, None)))
        if select.select([self.client.socket], [], [], 0.1)[0]:
            if not (more := self.client.socket.recv(1 << 16)):
                raise ConnectionError
            self.client.data += more

    def run(self):
        turn = 0
        while not self.done.is_set():
            with contextlib.suppress(OSError, AssertionError):
                if self.client is None:
                    turn += 1
                    self.client = self.cluster.nodes[turn % 3].client("reader", clean=False,
                                                                      properties=KEPT)
                self.read()
                continue
            self.client = None
            self.done.wait(0.2)

    def finish(self, count):
        with contextlib.suppress(AssertionError):
            until(lambda: len(self.counts) == count, "all have come", 180)
        elapse(3)  # for repeats
        self.done.set()
        self.join()
        self.lateness.sort()
        twice = sum(self.counts.values()) - len(self.counts)
        early = sum(late < 0 for late in self.lateness)
        print(f"  {len(self.counts):,} of {count:,} came, {twice} twice, {early} early; late by "
              f"{self.late(50):.2f} s (median), {self.late(99):.2f} s (p99)")
        return len(self.counts) == count and twice == early == 0

    def late(self, percent):
        return self.lateness[len(self.lateness) * percent // 100]


def stamped(delay_s):
    for number in range(sys.maxsize):
        yield f"{number} {time.time() + delay_s:.3f}"


@contextlib.contextmanager
def three():
    with Cluster(3, loops=1) as cluster:
        until(lambda: cluster.has_voters(3), "three voters", 60)
        yield cluster, Reader(cluster), [node.client() for node in cluster.nodes]


def memory(options):
    count = round(1_000_000 * options.scale)
    with Cluster(1, loops=1, start=False) as cluster:
        cluster.configure(0, None)
        cluster.start_all()
        before, payload = cluster.nodes[0].memory(), os.urandom(1000)
        writers = [cluster.nodes[0].client() for _ in range(10)]
        for _ in range(count // BATCH // len(writers)):
            send_batches(writers, "$delayed/86400/due/a", iter(lambda: payload, None), 1)
        elapse(10)  # a quiet node flushes its log, and gives the memory back
        serving = (cluster.nodes[0].memory() - before) / count
        cluster.kill(0)
        cluster.start_all()
        restarted = (cluster.nodes[0].memory() - before) / count
    print(f"memory: {count:,} messages take {serving:.0f} B each; {restarted:.0f} B after a kill")
    return max(serving, restarted) < 100


def kills(options):
    count, delay_s = round(50_000 * options.scale), 45
    with three() as (cluster, reader, writers):
        payloads, began = stamped(delay_s), time.monotonic()
        for batch in range(count // BATCH // 2):
            send_batches(writers[1:], f"$delayed/{delay_s}/due/{batch % 10}", payloads, 2)
            elapse(max(0, began + 40 * batch * BATCH * 2 / count - time.monotonic()))
        elapse(max(0, began + delay_s - time.monotonic()))
        killed = 0
        while time.monotonic() < began + delay_s + 40:
            elapse(2)
            cluster.kill(killed % 3)
            elapse(1)
            cluster.start(killed % 3)
            cluster.wait(60)
            killed += 1
        print(f"kills: {killed} while they fell due")
        return reader.finish(count)


def timeliness(options):
    count = round(30_000 * options.scale)
    with three() as (_, reader, writers):
        payloads, began = stamped(5), time.monotonic()
        for batch in range(count // BATCH):
            elapse(max(0, began + batch * BATCH / 1000 - time.monotonic()))
            send_batches([writers[batch % 3]], f"$delayed/5/due/{batch % 10}", payloads, 2)
        print(f"time: {count / (time.monotonic() - began):,.0f} a second")
        return reader.finish(count) and reader.late(99) < 1


PARTS = {"memory": memory, "kills": kills, "time": timeliness}
OPTIONS = [
    option("--parts", [*PARTS], nargs="+", choices=PARTS),
    option("--scale", 1, "multiplies the numbers of messages", type=float),
]
