"""`./dev bench large [SCENE...]`: gigabytes. Exits with 1 if a figure misses its gate.

  stream    10 GB of 4,000 B pass through a stream of 3 GB; then kill -9, and a start
  small     1 GB of 200 B, 32 at a time, pass through a stream of 200 MB
  queue     5 GB pass through a queue with a standing backlog of 1 GB
  cluster   3 GB pass through a stream of 500 MB on three nodes, while one is replaced
  retained  200,000 retained messages of 2,000 B, and of 100 B: memory, and reading all
  session   one session with a backlog of 2 GB of 4,000 B, and one of 20 GB (--backlogs); it ends

One connection publishes random bytes to 1,000 topics, as fast as it gets acks. A bystander with a
persistent session sends itself a message every 10 ms. Each row has the worst values of its part.
"""
import collections
import concurrent.futures
import itertools
import random
import shutil
import time

from tests.bench.inboxes import used_mb
from tests.bench.options import old_build, option
from tests.bench.queues import bystand
from tests.bench.streams import QUEUE, TOPIC, configured, row, stream
from tools.testbed import Node, ask, check, ctl, elapse, equal
from tools.testbed.cluster import Cluster
from tools.testbed.packets import Packet, puback, publish, subscribe

Part = collections.namedtuple("Part", "gb seconds written cpu disk memory wait refused")
HEAD = "    GB      s  written  CPU s/GB  disk MB  memory MB  bystander s  refused"
LINE = "%6.1f %6.1f %8.2f %9.1f %8.0f %10.0f %12.2f %8d"


class Publisher:
    """Keeps two batches under way."""

    def __init__(self, node, size, batch=100, topics=1000, retain=False):
        self.client, self.size, self.batch, self.sent = node.client(), size, batch, 0
        self.heads = itertools.cycle([
            publish(TOPIC % at, bytes(size), 1, at % 1000 + 1, retain=retain)[:-size]
            for at in range(topics)])
        self.payloads = itertools.cycle([random.randbytes(size) for _ in range(20_011)])

    def send(self, count, after_batch=lambda: None):
        """Returns how many were refused."""
        refused, batches = 0, count // self.batch
        for at in range(batches + 1):
            if at < batches:
                self.client.socket.sendall(b"".join(
                    next(self.heads) + next(self.payloads) for _ in range(self.batch)))
            if at > 0:
                acks = [self.client.receive(120) for _ in range(self.batch)]
                refused += sum(len(ack) > 4 and ack[4] >= 0x80 for ack in acks)
                self.sent += self.batch * self.size
                after_batch()
        return refused


def start(config, program=None):
    node = Node(arguments=("--config", config.path), program=program, wait=False)
    node.wait_until_it_serves(600)
    return node


def written(node):
    with open(f"/proc/{node.process.pid}/io") as file:
        return int(dict(line.split(": ") for line in file)["write_bytes"])


def measure(nodes, publisher, gigabytes, after_batch=lambda: None):
    """One row. `nodes` maps each to its directory; bytes and CPU are those of the first."""
    node = next(iter(nodes))
    bystander = node.subscriber(("bystander", 1), version=4, name="bystander", clean=False)
    began, cpu, wrote, disk, memory = time.monotonic(), node.cpu_seconds(), written(node), 0, 0
    with concurrent.futures.ThreadPoolExecutor() as pool:
        work = pool.submit(publisher.send, int(gigabytes * 1e9 / publisher.size), after_batch)
        waits = pool.submit(bystand, bystander, work)
        while concurrent.futures.wait([work], 0.2).not_done:
            disk = max(disk, *(used_mb(data)[0] for data in nodes.values()))
            memory = max(memory, *(one.memory() / 1e6 for one in nodes))
    bystander.close()
    part = Part(publisher.sent / 1e9, time.monotonic() - began,
                (written(node) - wrote) / gigabytes / 1e9, (node.cpu_seconds() - cpu) / gigabytes,
                disk, memory, float("inf") if waits.exception() else waits.result()[-1] / 1000,
                work.result())
    print(LINE % part, flush=True)
    return part


def worst(parts):
    return Part(*map(max, zip(*parts)))


def is_level(parts):
    """The last third needs little more than the time before."""
    early, late = worst(parts[:-(len(parts) // 3)]), worst(parts[-(len(parts) // 3):])
    for what in ("disk", "memory"):
        yield row(f"{what} in the last third, beside the rest",
                  getattr(late, what) / getattr(early, what), 1.2, 1,
                  f"at most {getattr(worst(parts), what):.0f} MB")
    yield row("refusals", sum(part.refused for part in parts), 0, 0,
              f"the bystander's longest wait is {worst(parts).wait:.2f} s")


def through_stream(program, limit, rows, gigabytes, *shape):
    """The rows, and the seconds of a start after kill -9."""
    print(HEAD)
    with configured(stream(int(limit))) as config:
        node = start(config, program)
        try:
            publisher = Publisher(node, *shape)
            parts = [measure({node: config.data}, publisher, gigabytes) for _ in range(rows)]
        finally:
            node.kill()
        began = time.monotonic()
        start(config, program).kill()
        return parts, time.monotonic() - began


def large_stream(options):
    limit, step = 3e9 * options.scale, 0.5 * options.scale
    parts, start_s = through_stream(options.skald, limit, 20, step, 4000)
    most = worst(parts)
    yield row("bytes written for each byte", most.written, 4, 2.2, "in the worst row")
    yield row("disk, of max_bytes", most.disk * 1e6 / limit, 1.3, 1.1, "with the log")
    yield row("memory, MB", most.memory, 300, 150, "resident")
    yield row("the bystander's longest wait, s", most.wait, 1, 0.1, f"start in {start_s:.1f} s")
    yield from is_level(parts)
    if options.against:
        old, old_start_s = through_stream(options.against, limit, 10, step, 4000)
        cpu = sum(part.cpu for part in old[:6]) / 6
        yield row("CPU", most.cpu / cpu, 0.6, 0.25, f"the old build before its limit: {cpu:.1f}")
        yield row("start", start_s / old_start_s, 0.2, 0.05, f"the old build: {old_start_s:.1f} s")


def small(options):
    yield from is_level(through_stream(options.skald, 2e8 * options.scale, 10,
                                       0.1 * options.scale, 200, 16)[0])


def queue(options):
    print(HEAD)
    with configured(QUEUE) as config, start(config) as node:
        publisher, step = Publisher(node, 4000), 0.5 * options.scale
        parts = [measure({node: config.data}, publisher, step) for _ in range(2)]
        worker = node.subscriber(("$queue/readings", 1), version=4)

        def work():
            for _ in range(publisher.batch):
                worker.socket.sendall(puback(worker.next(60).packet_id))

        parts += [measure({node: config.data}, publisher, step, work) for _ in range(8)]
    yield from is_level(parts)


def cluster(options):
    print(HEAD)
    with Cluster(start=False, admin=True) as three:
        for config in three.configs:
            config.write(preamble=stream(int(5e8 * options.scale)))
        three.start_all()
        three.wait_until_ready()
        publisher, parts = Publisher(three.nodes[0], 4000), []
        for at in range(12):
            if at == 3:
                three.kill(2)
                shutil.rmtree(three.data(2))
                three.start(2)
            nodes = {three.nodes[index]: three.data(index) for index in range(3)}
            parts.append(measure(nodes, publisher, 0.25 * options.scale))
        yield "the new node has become ready under load", three.readyz(2)[0] == 200
    yield from is_level(parts)


def read_retained(node, count, size):
    """The seconds for all, to a client that only counts the bytes."""
    client, buffer = node.client(version=4), bytearray(1 << 20)
    left = 5 + sum(len(TOPIC % at) for at in range(count))
    left += count * (len(publish(TOPIC % 0, bytes(size), version=4)) - len(TOPIC % 0))
    began = time.monotonic()
    client.send(subscribe(1, ("#", 0), version=4))
    while left > 0:
        left -= (more := client.socket.recv_into(buffer))
        check(more, "the connection has ended")
    client.close()
    return time.monotonic() - began


def retain_many(program, count, size):
    """Memory at rest and after a start, bytes written, and the median seconds to read all."""
    with configured("") as config:
        with start(config, program) as node:
            equal(Publisher(node, size, topics=count, retain=True).send(count), 0, "refusals")
            elapse(10)
            memory, wrote = node.memory(), written(node)
        with start(config, program) as node:
            elapse(8)
            return (memory / 1e6, node.memory() / 1e6, wrote / 1e6,
                    sorted(read_retained(node, count, size) for _ in range(5))[2])


def retained(options):
    count = int(200_000 * options.scale)
    text = "%.0f MB of memory, %.0f after a start; %.0f MB written; read in %.2f s"
    for size in (2000, 100):
        new = retain_many(options.skald, count, size)
        yield f"{size} B: " + text % new, None
        if options.against:
            old = retain_many(options.against, count, size)
            yield row("time to read", new[3] / old[3], 2 if size == 2000 else 1, 1,
                      "the old build: " + text % old)
            if size == 2000:
                yield row("memory", max(new[0] / old[0], new[1] / old[1]), 0.25, 0.12, "the worse")


def drain_sample(node, count):
    """Microseconds of CPU for each of the collector's next messages."""
    client, cpu, got = node.client("collector", version=4, clean=False), node.cpu_seconds(), 0
    while got < count:
        more = client.receive_all(120)
        client.send(*(puback(Packet(one, 4).packet_id) for one in more))
        got += len(more)
    client.close()
    return (node.cpu_seconds() - cpu) * 1e6 / got


def end_collector(node, data):
    """Seconds until its messages are erased. The time after that covers the first compactions."""
    began = time.monotonic()
    ctl(data, "end", "collector", "--yes")
    node.client("collector", version=4, clean=False).close()
    while ask(data, "stats")["nodes"][0]["queued"] > 100:  # the bystander has a few
        check(time.monotonic() - began < 3600, "the messages are erased")
        elapse(0.5)
    seconds = time.monotonic() - began
    elapse(20)
    return seconds


Backlog = collections.namedtuple("Backlog", "memory fill drain")


def one_backlog(gigabytes):
    """Yields the rows of one size, and returns its costs for a message."""
    print(HEAD)
    with configured("") as config, start(config) as node:
        node.subscriber(("sensors/#", 1), version=4, name="collector", clean=False).close()
        publisher, empty = Publisher(node, 4000), node.memory()
        parts = [measure({node: config.data}, publisher, gigabytes / 4) for _ in range(4)]
        count = publisher.sent // 4000
        elapse(10)
        costs = Backlog((node.memory() - empty) / count, parts[-1].cpu * 4,
                        drain_sample(node, min(count // 4, 100_000)))
        yield row(f"{gigabytes:g} GB: refusals", sum(part.refused for part in parts), 0, 0,
                  "for a message: %.0f B of memory, %.0f us to fill, %.0f us to drain" % costs)
        bystander = node.subscriber(("bystander", 1), version=4, name="bystander", clean=False)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            work = pool.submit(end_collector, node, config.data)
            waits = bystand(bystander, work)
        yield row(f"{gigabytes:g} GB: a bystander's wait while it ends, ms", waits[-1], 250, 50,
                  f"erased in {work.result():.0f} s; {used_mb(config.data)[0]:.0f} MB are left")
    return costs


def session(options):
    costs = []
    for gigabytes in options.backlogs:
        costs.append((yield from one_backlog(gigabytes * options.scale)))
    for what, first, last in zip(Backlog._fields, costs[0], costs[-1]) if costs[1:] else ():
        yield row(f"{what} for a message, beside the first backlog", last / first, 1.5, 1,
                  f"{first:.0f} and {last:.0f}")


SCENES = {"stream": large_stream, "small": small, "queue": queue, "cluster": cluster,
          "retained": retained, "session": session}
OPTIONS = [old_build("for the ratios"),
           option("--backlogs", [2, 20], "of `session`", type=float, nargs="+", metavar="GB")]
