"""`./dev bench shapes`: what fleets really do. Devices sit on all nodes, and publish 200 bytes of
JSON rarely, at random moments. For each message it prints the CPU and the bytes written to disk of
all nodes together, and the time to delivery. It also counts the sleeps of threads, the calls of
operator new, the frames, the messages of RPC that carry them, and the syncs. The shapes `qos1`,
`qos2`, `worker` and `request` are clients that await each answer; `--beside` runs them beside the
telemetry. With --against, an older build takes turns with this one, and `ratio` compares them."""
import collections
import contextlib
import itertools
import json
import os
import random
import select
import struct
import time

from tests.bench.across import counters, each, median, show_threads, until_idle
from tests.bench.brokers import raise_file_limit
from tests.bench.options import BadOptions, old_build, option
from tools.testbed import Cluster, Node, check, until
from tools.testbed.packets import (PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, RECEIVE_MAXIMUM,
                                   SESSION_EXPIRY, Packet, connect, prop, puback, pubcomp, publish,
                                   pubrec, pubrel, subscribe)

DEVICES = 3000
WARM_UP_S = 1
COUNTING_S = 1
KEPT = prop(SESSION_EXPIRY, 600)
# The title of each column, and its decimal places.
COLUMNS = {"a second": 0, "p50 ms": 2, "p99 ms": 2, "CPU us": 0, "disk B": 0, "sleeps": 2,
           "allocs": 1, "frames": 2, "RPC": 2, "syncs": 2}
LINE = "  {:<14}" + " {:>8}" * len(COLUMNS) + "  {}"
TALLY = struct.Struct("QQ")  # allocations.cc


class Traffic:
    """The clients of one measurement. All of them acknowledge at once."""

    def __init__(self, nodes):
        self.nodes, self.random = nodes, random.Random(1)
        self.poll, self.clients, self.connecting = select.epoll(), {}, []
        self.delays, self.sent, self.received, self.turns = [], 0, 0, []

    def client(self, place, name, *filters, properties=b"", on_message=None, on_ack=None):
        """Call await_clients() before the client publishes."""
        client = self.nodes[place % len(self.nodes)].socket()
        client.send(connect(name, properties=properties),
                    subscribe(1, *filters) if filters else b"")
        self.connecting.append((client, 1 + bool(filters)))
        client.on_message, client.on_ack, client.ids = on_message, on_ack, itertools.count()
        self.clients[client.socket.fileno()] = client
        self.poll.register(client.socket, select.EPOLLIN)
        if len(self.connecting) == 200:
            self.await_clients()
        return client

    def await_clients(self):
        while self.connecting:
            client, answers = self.connecting.pop()
            for got in (client.next() for _ in range(answers)):
                check(max([got.reason, *got.codes]) < 0x80, "CONNACK and SUBACK")

    def send(self, client, topic, qos=1, retain=False):
        text = json.dumps({"t": time.monotonic(), "celsius": self.random.uniform(-10, 40),
                           "raw": self.random.randbytes(30).hex(), "status": "ok", "unit": ""})
        payload = text[:-2].ljust(198, "-") + text[-2:]
        client.send(publish(topic, payload, qos, 1 + next(client.ids) % 65535, retain=retain))

    def arrived(self, packet):
        self.received += 1
        self.delays.append(time.monotonic() - json.loads(packet.payload)["t"])

    def read(self, client):
        client.data += client.socket.recv(1 << 16)
        for data in iter(client.take, None):
            got = Packet(data, 5)
            if got.type == PUBLISH:
                if got.qos:
                    client.send((puback if got.qos == 1 else pubrec)(got.packet_id))
                if client.on_message:
                    client.on_message(got)
            elif got.type in (PUBREC, PUBREL):
                client.send((pubrel if got.type == PUBREC else pubcomp)(got.packet_id))
            elif got.type in (PUBACK, PUBCOMP) and client.on_ack:
                client.on_ack()

    def run(self, seconds, rate=0, arrive=None):
        """Calls `arrive` at random moments (a Poisson process)."""
        now = time.monotonic()
        end, due = now + seconds, now if arrive else now + seconds
        while (now := time.monotonic()) < end:
            while due <= now:
                arrive()
                self.sent += 1
                due += self.random.expovariate(rate)
            # epoll's own timeout has whole milliseconds, which would bunch the arrivals.
            select.select([self.poll], [], [], max(0, min(due, end) - time.monotonic()))
            for descriptor, _ in self.poll.poll(0):
                self.read(self.clients[descriptor])

    def turn(self):
        self.turns.append(time.monotonic())


# A shape connects its clients, and returns the function that publishes one message.

def telemetry(traffic):
    """QoS 1 to a shared group of three"""
    for number in range(3):
        traffic.client(number, f"reader{number}", ("$share/all/telemetry/#", 1),
                       on_message=traffic.arrived)
    return from_devices(traffic, DEVICES, "telemetry")


def commands(traffic):
    """QoS 1 from three services to single persistent devices"""
    for number in range(DEVICES):
        traffic.client(number, f"device{number}", (f"commands/{number}", 1), properties=KEPT,
                       on_message=traffic.arrived)
    services = [traffic.client(number, f"service{number}") for number in range(3)]
    return lambda: traffic.send(traffic.random.choice(services),
                                f"commands/{traffic.random.randrange(DEVICES)}")


def state(traffic):
    """retained, QoS 1, one watcher"""
    traffic.client(-1, "watcher", ("state/#", 1), on_message=traffic.arrived)
    return from_devices(traffic, DEVICES, "state", retain=True)


def home(traffic):
    """50 devices, 10 a second, retained, QoS 0"""
    traffic.client(0, "watcher", "home/#", on_message=traffic.arrived)
    return from_devices(traffic, 50, "home", qos=0, retain=True)


def from_devices(traffic, count, prefix, **options):
    devices = [(traffic.client(number, f"device{number}"), f"{prefix}/{number}")
               for number in range(count)]
    return lambda: traffic.send(*traffic.random.choice(devices), **options)


# A client that awaits each answer connects to the last node, which leads nothing, and begins.

def awaiting(traffic, qos):
    def again():
        traffic.turn()
        traffic.send(publisher, "awaited", qos)
    traffic.client(0, "archive", ("awaited", qos), properties=KEPT)
    publisher = traffic.client(-1, "publisher", properties=KEPT, on_ack=again)
    traffic.await_clients()
    again()


def qos1(traffic):
    """a publisher awaits each PUBACK"""
    awaiting(traffic, 1)


def qos2(traffic):
    """a publisher awaits each PUBCOMP"""
    awaiting(traffic, 2)


def worker(traffic):
    """a worker with a window of 1 works off a backlog"""
    def work(_):
        traffic.turn()
        if len(traffic.turns) % 50 == 0:
            refill(50)

    def refill(count):
        for _ in range(count):
            traffic.send(source, "jobs")
    traffic.client(-1, "worker", ("$share/work/jobs", 1), properties=prop(RECEIVE_MAXIMUM, 1),
                   on_message=work)
    source = traffic.client(0, "source")
    traffic.await_clients()
    refill(100)


def request(traffic):
    """request and response between two persistent sessions"""
    def ask(_=None):
        traffic.turn()
        traffic.send(caller, "question")
    caller = traffic.client(-1, "caller", ("answer", 1), properties=KEPT, on_message=ask)
    server = traffic.client(1, "server", ("question", 1), properties=KEPT,
                            on_message=lambda _: traffic.send(server, "answer"))
    traffic.await_clients()
    ask()


FLEETS = {shape.__name__: shape for shape in (telemetry, commands, state, home)}
LONERS = {shape.__name__: shape for shape in (qos1, qos2, worker, request)}


def written_bytes(nodes):
    total = 0
    for node in nodes:
        with open(f"/proc/{node.pid}/io", encoding="ascii") as file:
            total += int(dict(line.split(":") for line in file)["write_bytes"])
    return total


def sync_file(cluster):
    return os.path.join(cluster.folder.name, "sync")


def tally_file(cluster):
    return os.path.join(cluster.folder.name, "allocations")


def count_allocations(cluster, work):
    """Returns the calls of operator new in all nodes, for each of the operations of `work`."""
    with open(tally_file(cluster), "r+b", buffering=0) as file:
        os.pwrite(file.fileno(), TALLY.pack(1, 0), 0)
        done = work()
        return TALLY.unpack(file.read())[1] / max(1, done)


def measure(cluster, name, options):
    traffic, nodes = Traffic(cluster.nodes), cluster.nodes
    ports = [config.admin_port for config in cluster.configs]
    rate, seconds = (10, 5 * options.seconds) if name == "home" else (options.rate, options.seconds)
    fleet = FLEETS.get(name, telemetry if options.beside else None)
    arrive = fleet and fleet(traffic)
    traffic.await_clients()
    until_idle(nodes)
    with open(sync_file(cluster), "w", encoding="ascii") as file:
        file.write(str(options.sync_ms))
    if name in LONERS:
        LONERS[name](traffic)
    traffic.run(WARM_UP_S, rate, arrive)
    before, written, first_sent = counters(nodes, ports), written_bytes(nodes), traffic.sent
    traffic.run(0.1, rate, arrive)  # the answers that have waited for the counters
    first_delay, first_turn = len(traffic.delays), len(traffic.turns)
    traffic.run(seconds, rate, arrive)
    turns = traffic.turns[first_turn:]
    used, written = counters(nodes, ports) - before, written_bytes(nodes) - written
    done, delays = traffic.sent - first_sent, sorted(traffic.delays[first_delay:])
    speed = len(delays) / seconds
    if name in LONERS:
        done, delays = len(turns), sorted(b - a for a, b in itertools.pairwise(turns))
        speed = done / seconds

    def go_on():
        sent, turned = traffic.sent, len(traffic.turns)
        traffic.run(COUNTING_S, rate, arrive)
        return len(traffic.turns) - turned if name in LONERS else traffic.sent - sent
    allocations = count_allocations(cluster, go_on)
    deadline = time.monotonic() + 5
    while traffic.received < traffic.sent and time.monotonic() < deadline:
        traffic.run(0.05)
    return {**used, "done": done, "written": written, "rate": speed, "allocations": allocations,
            "p50": delays[len(delays) // 2], "p99": delays[len(delays) * 99 // 100],
            "lost": traffic.sent - traffic.received}


@contextlib.contextmanager
def started(count, program, settings, options):
    with Cluster(count, loops=options.loops, start=False, admin=True) as cluster:
        libraries = ["bench/allocations.so"] + ["wire/slow_disk.so"] * bool(options.sync_ms)
        environment = {**os.environ, "SLOW_DISK_FILE": sync_file(cluster),
                       "ALLOCATIONS_FILE": tally_file(cluster), "LD_PRELOAD": " ".join(
                           os.path.join(os.path.dirname(Node.program), "tests", library)
                           for library in libraries)}
        with open(tally_file(cluster), "wb") as file:
            file.write(TALLY.pack(0, 0))
        if count == 1:
            cluster.configure(0, None)
        cluster.start_all(program=program, env=settings, environment=environment)
        if count > 1:
            until(lambda: cluster.has_voters(3), "three voters", 60)
        yield cluster


def figures(runs):
    """The medians, in the order of COLUMNS. A build that does not count something has 0."""
    return [median(runs, "rate"), 1000 * median(runs, "p50"), 1000 * median(runs, "p99"),
            1e6 * each(runs, "cpu_s"), each(runs, "written"), each(runs, "wakes"),
            median(runs, "allocations"), each(runs, "frames"), each(runs, "rpc"),
            each(runs, "syncs")]


def show(label, runs, old):
    lost = max(got["lost"] for got in runs)
    print(LINE.format(label, *(f"{value:,.{digits}f}" if value else "-"
                               for value, digits in zip(figures(runs), COLUMNS.values())),
                      f"{lost:,} LOST" if lost else ""), flush=True)
    if old:
        print(LINE.format("  ratio", *(f"{new / before:.2f}" if before else "-" for new, before
                                       in zip(figures(runs), figures(old))), ""), flush=True)


OPTIONS = [
    old_build("an older build of skald", "OLD"),
    option("--shapes", [*FLEETS], nargs="+", choices=[*FLEETS, *LONERS]),
    option("--nodes", [1, 3], type=int, nargs="+"),
    option("--loops", 1),
    option("--rate", 1000, "messages a second", type=float),
    option("--interval-ms", [None], "values of store.commit_interval_ms for this build", type=int,
           nargs="+"),
    option("--sync-ms", 0, "makes each sync slower by this"),
    option("--beside", False),
    option("--seconds", 4, type=float),
    option("--runs", 3),
    option("--threads", False, "also the microseconds (and wakes) of each thread for a message"),
]


def main(options):
    if min(options.runs, options.seconds, options.rate, options.loops, *options.nodes) <= 0:
        raise BadOptions("--runs, --seconds, --rate, --loops and --nodes must be above 0")
    raise_file_limit()
    builds = [("old", options.against, {})] if options.against else []
    builds += [("new" if ms is None else f"{ms} ms", options.skald,
                {"store.commit_interval_ms": ms}) for ms in options.interval_ms]
    print(LINE.format("", *COLUMNS, ""))
    lost = 0
    for name in options.shapes:
        print(f"{name}: {(FLEETS | LONERS)[name].__doc__}")
        for count in [1] if name == "home" else options.nodes:
            found = collections.defaultdict(list)
            for number in range(options.runs):
                for label, program, settings in builds[::-1] if number % 2 else builds:
                    with started(count, program, settings, options) as cluster:
                        found[label].append(measure(cluster, name, options))
            for label, _, _ in builds:
                show(f"{count} node{'s' * (count > 1)}, {label}", found[label],
                     label != "old" and found.get("old"))
                lost += sum(got["lost"] for got in found[label])
                if options.threads:
                    show_threads(found[label], count)
    return 1 if lost else 0
