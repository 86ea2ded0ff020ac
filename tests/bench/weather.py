"""`./dev bench weather`: a cluster on bad days without a death, at full size and with a stopwatch.
It fails when a figure misses its bound. All scenes take about half an hour; WORD picks some.
"""
import collections
import contextlib
import glob
import json
import os
import statistics
import subprocess
import sys
import time

from tests.bench.brokers import raise_file_limit
from tests.bench.options import option
from tests.wire.certificates import Authority
from tests.wire.cluster import scenes
from tests.wire.harness import MB, preloaded
from tools.testbed import ROOT, Client, Cluster, Node, WireError, elapse, equal, free_ports
from tools.testbed.packets import (PINGREQ, PINGRESP, connect, disconnect, puback, publish,
                                   subscribe)

MISSED = []
# With an elliptic key, a handshake costs the generator more than the nodes: only it is overloaded.
RSA = ("-newkey", "rsa:3072", "-nodes")


def row(what, value, most=None, least=None):
    is_missed = (most is not None and value > most) or (least is not None and value < least)
    bound = f"at most {most:g}" if most is not None else f"at least {least:g}" if least else ""
    print(f"{what:68} {value:9.5g}  {bound:14}{'MISSED' if is_missed else ''}".rstrip(), flush=True)
    MISSED.extend([what] * is_missed)


class Disks(Cluster):
    """Ready nodes of one loop, whose syncs can be made slower. With `has_tls`, each has a second
    listener."""

    def __init__(self, count=3, has_tls=False, **options):
        super().__init__(count, loops=1, start=False, admin=True)
        self.options, self.tls_ports = options, free_ports(count)
        certificate, key = Authority(self.folder.name, "authority").sign("node", new_key=RSA)
        for index, port in enumerate(self.tls_ports):
            with open(self.config(index), "a", encoding="ascii") as file:
                file.write(f'[[listener]]\nport = {port}\nprotocol = "tls"\nkey_file = "{key}"\n'
                           f'certificate_file = "{certificate}"\n' * has_tls)
        self.start_all()
        self.wait_until_ready()

    def start(self, index, *arguments, **_):
        library = os.path.join(os.path.dirname(Node.program), "tests", "wire", "slow_disk.so")
        with preloaded(library, SLOW_DISK_FILE=os.path.join(self.folder.name, f"disk{index}")):
            return super().start(index, *arguments, environment=dict(os.environ), **self.options)

    def slow_down(self, index, milliseconds):
        with open(os.path.join(self.folder.name, f"disk{index}"), "w", encoding="ascii") as file:
            file.write(str(milliseconds))

    def port(self, index):
        return self.nodes[index].ports["MQTT"]


def timed_ms(client, packet):
    began = time.perf_counter()
    client.ask(packet)
    return (time.perf_counter() - began) * 1000


def slow_reader(_):
    with Disks() as cluster:
        near, far = cluster.nodes[0], cluster.nodes[2]
        row("lost by a reader that pauses, on the publisher's node",
            scenes.slow_reader(near, near), 0)
        writer, reader, waits = near.client(), far.subscriber("other"), []

        def pass_one():
            began = time.perf_counter()
            writer.exchange(publish("other", b"", 1, 1), puback(1))
            reader.next()
            waits.append((time.perf_counter() - began) * 1000)
            elapse(0.005)
        with scenes.meanwhile(pass_one):
            row("  on another node", scenes.slow_reader(near, far), 0)
            row("  there, by a slow one", scenes.slow_reader(near, far, 8000, 0, 0.001), 0)
        row("p99 of another pair meanwhile, ms", statistics.quantiles(waits, n=100)[-1], 50)


def replacement(options):
    for count in (3, 5):
        with Disks(count) as cluster:
            ledger, began = scenes.Ledger(cluster), time.monotonic()
            with scenes.meanwhile(ledger.write):
                for number in range(options.rounds):
                    scenes.replace(cluster, number % count)
            row(f"{count} nodes, {options.rounds} replacements: seconds for each",
                (time.monotonic() - began) / options.rounds)
            row("  longest time in which no client got in, s", ledger.longest_s, 5)
            row(f"  lost of {len(ledger.acked)}", ledger.lost(), 0)


def slow_disk(_):
    with Disks() as cluster:
        for slow in range(3):
            waits = collections.defaultdict(list)
            cluster.slow_down(slow, 300)
            began, number = time.monotonic(), 0
            while (since := time.monotonic() - began) < 20:
                number += 1
                name = f"disk{slow}-{number}"
                other = (slow + 1 + number % 2) % 3
                with contextlib.closing(Client(cluster.port(other))) as client:
                    for what, packet in (("CONNACK", connect(name)), ("SUBACK", subscribe(1, name)),
                                         ("retained", publish("kept", name, 1, 1, retain=True))):
                        waits[what, since >= 10].append(timed_ms(client, packet))
                elapse(0.02)
            cluster.slow_down(slow, 0)
            for what in ("CONNACK", "SUBACK", "retained"):
                row(f"node{slow + 1} has a slow disk: {what} elsewhere, mean in ms",
                    statistics.mean(waits[what, True]), 30)
            elapse(15)


def pings(_):
    with Disks() as cluster:
        row("closed, though they ping", scenes.pings_without_a_majority(cluster), 0)


def retained(_):
    with Disks() as cluster:
        wrong = scenes.subscribe_while_values_count_up(cluster, 1000)
        row("of 1,000 subscribers, those whose values do not go up one by one", len(wrong), 0)
        print(*wrong[:10], sep="\n", end="\n" * bool(wrong))


class Residents:
    """1,000 clients with wills, which ping in time, and one that waits for their wills."""

    def __init__(self, cluster):
        self.watcher, self.clients, self.closed = Client(cluster.port(0)), [], set()
        self.watcher.ask(connect("watcher"))
        self.watcher.ask(subscribe(1, "resident/will"))
        for number in range(1000):
            self.clients.append(Client(cluster.port(number % 3)))
            equal(self.clients[-1].ask(connect(f"resident{number}", keep_alive=10, will=(
                "resident/will", "gone", 0, False, b""))).reason, 0, "CONNACK")

    def ping(self):
        for client in self.clients:
            client.send(PINGREQ)
        for client in self.clients:
            try:
                client.expect(PINGRESP)
            except WireError:
                self.closed.add(client)
        elapse(3)

    def wills(self):
        self.watcher.send(PINGREQ)
        return len(list(iter(lambda: self.watcher.next().data, PINGRESP)))

    def close(self):
        for client in (self.watcher, *self.clients):
            client.close()


def devices(cluster, seconds, is_overload, tls=False):
    """How many got through in a second."""
    clients = (3000 if tls else 15_000) if is_overload else (100 if tls else 1000)
    ports = ["tls", *cluster.tls_ports] if tls else [cluster.port(index) for index in range(3)]
    out = subprocess.check_output([sys.executable, "-m", "tools.testbed.crowd", str(clients),
                                   str(seconds), *map(str, ports)], cwd=ROOT)
    return int(out.split()[0]) / seconds


def tls_devices(cluster, seconds, is_overload):
    return devices(cluster, seconds, is_overload, tls=True)


def generate(port, *arguments):
    return subprocess.Popen([Node.program, "bench", *map(str, arguments), "--port", str(port),
                             "--quiet", "--json", "-"], stdout=subprocess.PIPE)


def publishers(cluster, seconds, is_overload):
    with generate(cluster.port(0), "pair", "-n", 100, "-q", 1, "--clean-start", "false", "-d",
                  seconds, "--drain", 10_000, "-w", 32767 if is_overload else 50) as generator:
        return json.load(generator.stdout)["acked_per_s"]


def overload(options, load, sync_ms):
    cpus = sorted(os.sched_getaffinity(0))
    with Disks(has_tls=True, wrapper=("taskset", "-c", str(cpus[0]))) as cluster, \
            contextlib.closing(Residents(cluster)) as residents:
        os.sched_setaffinity(0, cpus[1:2])
        for index in range(3):
            cluster.slow_down(index, sync_ms)
        with scenes.meanwhile(residents.ping):
            capacity = load(cluster, 8, False)
            served = load(cluster, options.seconds, True)
            elapse(10)
            after = load(cluster, 8, False)
        os.sched_setaffinity(0, cpus)
        row(f"{load.__name__}, syncs of {sync_ms} ms more: capacity a second", capacity)
        row("  served during the overload, % of that", 100 * served / capacity, least=70)
        row("  10 s after it, %", 100 * after / capacity, least=80)
        row("  residents closed", len(residents.closed), 0)
        row("  false wills", residents.wills(), 0)
        row("  liveness epochs that ended",
            sum(len(node.logged("to start a new liveness epoch")) for node in cluster.nodes), 0)
        row("  peak memory of a node, MB",
            max(node.status("VmHWM") for node in cluster.nodes) / MB, 500)


def size_of(folder):
    size = 0
    for path in glob.glob(folder + "/*/**", recursive=True):
        with contextlib.suppress(OSError):
            size += os.path.getsize(path)
    return size


def copy(options):
    """All that is queued for one session is in one range."""
    limits = {"mqtt.max_queued_bytes": 1 << 36, "mqtt.max_queued_messages": 0}
    with Disks(env=limits) as cluster:
        away = cluster.nodes[0].subscriber(("large", 1), version=4, name="away", clean=False)
        away.send(disconnect(4))
        writer, payload, written = cluster.nodes[0].client(), os.urandom(100_000), [0]

        def write():
            writer.send(*(publish("large", payload, 1, number + 1) for number in range(50)))
            written[0] += sum(len(payload) for _ in range(50) if writer.next().reason == 0)
        while written[0] < options.megabytes * MB:
            write()
        before, began = written[0], time.monotonic()
        with scenes.meanwhile(write):
            scenes.replace(cluster, 2, patience=600)
        took = time.monotonic() - began
        row(f"an empty node gets a range of {before / MB:.0f} MB, and is ready: seconds", took)
        row("  written meanwhile, MB a second", (written[0] - before) / MB / took, least=1)
        row("  on its disk, MB", size_of(cluster.data(2)) / MB, least=options.megabytes)
        row("  peak memory of a node, MB", max(node.status("VmHWM") for node in cluster.nodes) / MB)


SCENES = {"slow-reader": slow_reader, "replacement": replacement, "slow-disk": slow_disk,
          "pings": pings, "retained": retained, "copy": copy,
          **{f"overload-{load.__name__}-{sync_ms}":
             lambda options, load=load, sync_ms=sync_ms: overload(options, load, sync_ms)
             for load in (devices, tls_devices, publishers) for sync_ms in (0, 15)}}
OPTIONS = [
    option("word", None, "of " + ", ".join(SCENES), nargs="*", metavar="WORD"),
    option("--rounds", 10, "replacements"),
    option("--seconds", 60, "of each overload"),
    option("--megabytes", 2048, "of the range that is copied"),
]


def main(options):
    raise_file_limit()
    for name, scene in SCENES.items():
        if any(word in name for word in options.word or [""]):
            scene(options)
    return 1 if MISSED else 0
