"""`./dev bench streams [SCENE...]`: what streams cost. Exits with 1 if a figure misses its gate.

  cost      10 million JSON messages of 200 B from 10,000 devices, in a stream and in a declared
            queue: CPU to store and to read, one device's messages, memory and disk
  readers   a persistent bystander, while 20 readers replay everything
  passing   ten times max_bytes pass through a stream: the disk
  nats      a part of the work of `cost` on JetStream with synced writes; needs --nats

100 connections of MQTT 3.1.1 publish at QoS 1, each for 100 devices in turn.
"""
import concurrent.futures
import contextlib
import json
import os
import random
import socket
import statistics
import subprocess
import tempfile
import time

from tests.bench.inboxes import used_mb
from tests.bench.options import option
from tests.bench.queues import bystand
from tools.testbed import Client, Node, Server, check, elapse, equal, free_ports
from tools.testbed.node import NodeConfig
from tools.testbed.packets import connect, puback, publish, subscribe

DEVICES, GATEWAYS, SIZE = 10_000, 100, 200
TOPIC = "sensors/d%05d/env"
MESSAGE_BYTES = len(TOPIC % 0) + SIZE
REPLAY = "$replay/readings/earliest/"
QUEUE = f"[[queue]]\nname = 'readings'\nfilter = 'sensors/#'\nmax_bytes = {8 << 30}\n"


def stream(max_bytes=8 << 30):
    return f"[[stream]]\nname = 'readings'\nfilter = 'sensors/#'\nmax_bytes = {max_bytes}\n"


class Fleet:
    """Makes the readings. Their numbers are random, so they compress as real ones do."""

    HEAD = b'{"device":"d%05d","seq":%7d,"ts":%d,'

    def __init__(self):
        self.turn, self.random = 0, random.Random(1)
        self.tails = [self.tail() for _ in range(100_000)]

    def tail(self):
        draw = self.random.uniform
        text = (f'"celsius":{draw(15, 30):.2f},"humidity":{draw(20, 80):.1f},'
                f'"pressure":{draw(980, 1040):.2f},"volts":{draw(2, 4):.3f},'
                f'"rssi":{draw(-99, -30):.0f},"status":"ok","firmware":"1.4.2","trace":"')
        room = SIZE - len(self.HEAD % (0, 0, 10**12)) - 2
        return (text + self.random.randbytes(room).hex())[:room].encode() + b'"}'

    def readings(self):
        """One of each device."""
        self.turn += 1
        now_ms = int(time.time() * 1000)
        return [self.HEAD % (device, self.turn, now_ms) + tail
                for device, tail in enumerate(self.random.choices(self.tails, k=DEVICES))]

    def store(self, node, turns):
        """Returns the CPU seconds of the node."""
        share = DEVICES // GATEWAYS
        heads = [publish(TOPIC % device, bytes(SIZE), 1, device % share + 1, 4)[:-SIZE]
                 for device in range(DEVICES)]
        acks = b"".join(puback(at + 1) for at in range(share))
        gateways = [node.client(version=4).socket for _ in range(GATEWAYS)]
        began = node.cpu_seconds()
        for _ in range(turns):
            packets = list(map(bytes.__add__, heads, self.readings()))
            for at, gateway in enumerate(gateways):
                gateway.sendall(b"".join(packets[at * share:(at + 1) * share]))
            for gateway in gateways:
                got = b""
                while len(got) < len(acks):
                    got += gateway.recv(len(acks) - len(got)) or b"closed"
                equal(got, acks, "the acks")
        elapse(5)  # the tables are written later
        node.forget_clients()
        return node.cpu_seconds() - began


def read(port, pattern, prefix, count):
    """Takes and acknowledges `count` messages, which all have the same size."""
    client = Client(port, 4)
    client.ask(connect("", 4))
    equal(client.ask(subscribe(1, (pattern, 1), version=4)).codes, [1], "SUBACK")
    size = len(publish(prefix + TOPIC % 0, bytes(SIZE), 1, 1, 4))
    data = client.data
    while count > 0:
        if len(data) < size:
            data += (more := client.socket.recv(1 << 20))
            check(more, "the connection has ended")
        whole = len(data) // size
        equal(data[:whole * size:size], b"\x32" * whole, "the packets")
        acks = bytearray(puback(1) * whole)
        for byte in (0, 1):
            acks[2 + byte::4] = data[size - SIZE - 2 + byte:whole * size:size]
        client.socket.sendall(acks)
        del data[:whole * size]
        count -= whole
    client.close()


def timed(node, work, *arguments):
    """The node's CPU seconds, and the seconds."""
    cpu, began = node.cpu_seconds(), time.monotonic()
    work(*arguments)
    return node.cpu_seconds() - cpu, time.monotonic() - began


@contextlib.contextmanager
def configured(table):
    with tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        config = NodeConfig(folder, 1)
        config.write(preamble=table)
        yield config


def start(config):
    node = Node(arguments=("--config", config.path))
    node.client().close()
    return node


def search(config, pattern, count):
    lines = subprocess.check_output([Node.program, "ctl", "--data", config.data, "history", pattern,
                                     "--format", "jsonl"]).splitlines()
    equal([json.loads(json.loads(line)["payload"])["seq"] for line in lines],
          list(range(1, count + 1)), pattern)


def memory_at_rest(config):
    """After a start and a search. Tables that are mapped belong to the page cache."""
    with start(config) as node:
        subprocess.check_output([Node.program, "ctl", "--data", config.data, "history",
                                 "sensors/+/none", "--format", "jsonl"])
        elapse(8)
        return node.status("RssAnon")


def row(what, figure, must, aim, detail):
    return f"{what}: {figure:.3g} (must {must}, aim {aim}); {detail}", figure <= must


def cost(options):
    turns = round(1000 * options.scale)
    count, first = turns * DEVICES, turns // 4
    with configured(QUEUE) as config, start(config) as node:
        queued = Fleet().store(node, turns) * 1e6 / count
        drained = timed(node, read, node.port, "$queue/readings", "", count)[0] * 1e6 / count
    with configured(stream()) as config:
        fleet, stored, memory = Fleet(), 0, []
        for part in (first, turns - first):
            with start(config) as node:
                stored += fleet.store(node, part) * 1e6 / count
            memory.append(memory_at_rest(config))
        with start(config) as node:
            cpu, seconds = timed(node, read, node.port, REPLAY + "sensors/#", REPLAY, count)
            scan = timed(node, search, config, "sensors/+/none", 0)[1]
            one = max(timed(node, search, config, f"sensors/d{device:05}/#", turns)[1]
                      for device in (7, 4711, 9999))
        disk = used_mb(config.data)[0] * 1e6
    yield row("CPU to store", stored / queued, 1.5, 1.1, f"{stored:.2f} us, a queue {queued:.2f}")
    yield row("CPU to replay", cpu * 1e6 / count / drained, 1.0, 0.5,
              f"{cpu * 1e6 / count:.2f} us, a queue {drained:.2f}; {count / seconds:,.0f}/s")
    yield row("one device", one / scan, 0.1, 0.02, f"{one:.3f} s, a scan of all {scan:.2f} s")
    yield row("bytes of memory", (memory[1] - memory[0]) / (count - first * DEVICES), 2, 0.2,
              f"{memory[0] / 1e6:.1f} MB with a quarter, {memory[1] / 1e6:.1f} MB with all")
    yield row("disk", disk / count / MESSAGE_BYTES, 1.2, 0.5, f"{disk / 1e6:,.0f} MB")


def readers(options):
    turns = round(100 * options.scale)
    with (configured(stream()) as config, start(config) as node,
          concurrent.futures.ProcessPoolExecutor(20) as pool):
        Fleet().store(node, turns)
        began = time.monotonic()
        replays = [pool.submit(read, node.port, REPLAY + "sensors/#", REPLAY, turns * DEVICES)
                   for _ in range(20)]
        client = node.subscriber(("bystander", 1), version=4, name="bystander", clean=False)
        with concurrent.futures.ThreadPoolExecutor() as waiter:
            work = waiter.submit(lambda: [one.result() for one in replays])
            took = bystand(client, work)
        work.result()
    p99 = took[len(took) * 99 // 100]
    yield (f"20 readers took {turns * DEVICES:,} each in {time.monotonic() - began:.0f} s; the "
           f"bystander's p99 is {p99:.0f} ms (below 100), at most {took[-1]:.0f} ms"), p99 < 100


def passing(options):
    turns = round(100 * options.scale)
    max_bytes = turns * DEVICES * MESSAGE_BYTES
    with configured(stream(max_bytes)) as config, start(config) as node:
        fleet, sizes = Fleet(), []
        for _ in range(10):
            fleet.store(node, turns)
            sizes.append(used_mb(config.data)[0])
    # Single passes are higher, while erased blocks wait for a compaction.
    is_level = statistics.median(sizes[5:]) < 1.25 * statistics.median(sizes[:5])
    yield (f"max_bytes is {max_bytes / 1e6:.0f} MB; the disk after each pass: "
           f"{' '.join(f'{one:.0f}' for one in sizes)} MB",
           is_level and max(sizes) * 1e6 < max_bytes)


class Nats:
    """A client of the protocol of NATS."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=120)
        self.file = self.socket.makefile("rb")
        self.socket.sendall(b'CONNECT {"verbose":false}\r\nSUB answer 1\r\n')

    def send(self, messages):
        self.socket.sendall(b"".join(b"PUB %s answer %d\r\n%s\r\n" % (subject, len(body), body)
                                     for subject, body in messages))

    def next(self):
        """The subject for its ack, and its body."""
        while not (words := self.file.readline().split())[0] == b"MSG":
            self.socket.sendall(b"PONG\r\n" if words[0] == b"PING" else b"")
        return words[-2], self.file.read(int(words[-1]) + 2)

    def ask(self, messages):
        self.send(messages)
        for _ in messages:
            check(b'"error"' not in (answer := self.next()[1]), answer)

    def replay(self, name, subjects, count):
        settings = {"durable_name": name, "ack_policy": "explicit", "filter_subject": subjects}
        self.ask([(f"$JS.API.CONSUMER.DURABLE.CREATE.readings.{name}".encode(),
                   json.dumps({"stream_name": "readings", "config": settings}).encode())])
        for left in range(count, 0, -500):
            self.send([(f"$JS.API.CONSUMER.MSG.NEXT.readings.{name}".encode(),
                        b"%d" % min(left, 500))])
            self.socket.sendall(b"".join(b"PUB %s 0\r\n\r\n" % self.next()[0]
                                         for _ in range(min(left, 500))))


def nats(options):
    if not options.nats:
        yield "skipped: --nats names no program", None
        return
    turns, port = max(1, round(10 * options.scale)), free_ports(1)[0]
    count = turns * DEVICES
    with tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        with open(os.path.join(folder, "conf"), "w", encoding="utf-8") as file:
            file.write(f'listen: "127.0.0.1:{port}"\n'
                       f'jetstream {{ store_dir: "{folder}", sync_interval: always }}\n')
        with Server([options.nats, "-c", file.name], port) as server:
            server.wait_until_it_listens()
            client, fleet = Nats(port), Fleet()
            client.ask([(b"$JS.API.STREAM.CREATE.readings",
                         b'{"name":"readings","subjects":["sensors.>"]}')])
            subjects = [(TOPIC % one).replace("/", ".").encode() for one in range(DEVICES)]
            cpu, seconds = timed(server, lambda: [client.ask(list(zip(subjects, fleet.readings())))
                                                  for _ in range(turns)])
            yield (f"{count:,} stored at {count / seconds:,.0f}/s, "
                   f"{cpu * 1e6 / count:.1f} us each; "
                   f"disk {used_mb(folder)[0] * 1e6 / count / MESSAGE_BYTES:.2f}"), None
            cpu, seconds = timed(server, client.replay, "all", "sensors.>", count)
            yield f"replayed at {count / seconds:,.0f}/s, {cpu * 1e6 / count:.1f} us each", None


SCENES = {"cost": cost, "readers": readers, "passing": passing, "nats": nats}
OPTIONS = [option("--nats", None, "nats-server, 2.10 or newer", metavar="PROGRAM")]
