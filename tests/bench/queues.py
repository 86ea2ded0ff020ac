"""`./dev bench queues [SCENE...]`: the queues of groups. Exits with 1 if a figure misses its gate.

  qos1, qos2, ordered  200,000 jobs for ten workers on three nodes; workers and nodes are killed
  backlog              2 GB in a declared queue: memory, a restart, and one consumer that drains it
  passing              300 MB wait while 3 GB pass: the disk, and a bystander's latency
  speed, cluster       CPU of a group beside one-to-one with persistent sessions, on 1 and 3 nodes
  cost                 CPU of a clean group, now and with the old binary

Small payloads of `skald bench` compress to a sixth on disk; those of `--size 30000` do not.
"""
import concurrent.futures
import contextlib
import json
import statistics
import subprocess
import tempfile
import time

from tests.bench import across, workers
from tests.bench.inboxes import used_mb
from tests.bench.options import old_build, option
from tools.testbed import Cluster, Node, check, elapse, equal, until
from tools.testbed.node import NodeConfig
from tools.testbed.packets import PUBLISH, puback, publish

QUEUE = f'[[queue]]\nname = "jobs"\nfilter = "job/#"\nmax_bytes = {8 << 30}\n'
CONSUMED = "$queue/jobs"
ROUNDS = 30  # of `passing`


def bench(node, *arguments):
    """The stats of one run of `skald bench`."""
    ran = subprocess.run([Node.program, "bench", *map(str, arguments), "--port", str(node.port),
                          "--broker-pid", str(node.pid), "--quiet", "--json", "-"],
                         capture_output=True, text=True, check=False)
    check(ran.stdout, f"skald bench: {ran.stderr}")
    return json.loads(ran.stdout)


def fill(node, count, options):
    """One publisher, so that the order of publishing is known."""
    stats = bench(node, "pub", "-n", 1, "-t", "job/%i", "-q", 1, "-V", 5, "-w", 2000, "-c", count,
                  "-s", options.size, "--run-id", 1, "--drain", 30_000)
    equal((stats["failures"], stats["total_sent"]), ([], count), "the publisher")
    return stats


def drain(node, count, options):
    return bench(node, "sub", "-m", 1, "-f", CONSUMED, "-q", 1, "-V", 5, "-c", count,
                 "-s", options.size, "--drain", 30_000)


@contextlib.contextmanager
def declared():
    """Yields the configuration of a node with the queue."""
    with tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        config = NodeConfig(folder, 1)
        config.write(preamble=QUEUE)
        yield config


def start(config):
    """The node, and the seconds until it has let a client in."""
    begun = time.monotonic()
    node = Node(arguments=("--config", config.path))
    node.client().close()
    return node, time.monotonic() - begun


def backlog(options):
    count = int(2e9 * options.scale / options.size)
    with declared() as config:
        equal(start(config)[0].stop(), 0, "exit code")
        node, empty_s = start(config)
        with node:
            before = node.memory()
            rate = fill(node, count, options)["acked_per_s"]
            elapse(8)  # a quiet node flushes its log, and gives the memory back
            yield (f"{count:,} messages at {rate:,.0f}/s; disk {used_mb(config.data)[0]:.0f} MB",
                   None)
            grown, peak = ((node.status(one) - before) / 1e6 for one in ("VmRSS", "VmHWM"))
            yield f"memory +{grown:.0f} MB (below 100); +{peak:.0f} MB while it filled", grown < 100
        node, full_s = start(config)
        with node:
            yield (f"a start takes {full_s - empty_s:.2f} s more (below 3); then memory "
                   f"{(node.memory() - before) / 1e6:+.0f} MB"), full_s - empty_s < 3
            got = drain(node, count, options)
    yield (f"{got['unique']:,} drained, {got['disordered']} out of order, "
           f"{got['duplicates']} twice",
           got["unique"] == count and not got["failures"] and not got["duplicates"])
    rate = got["delivered_per_s"]
    yield f"one consumer drains {rate:,.0f}/s (at least 200,000)", rate >= 200_000


def pass_through(node, count, options):
    """In rounds, because a consumer at full speed would empty the queue. Each round publishes what
    the one before has consumed, and the first is published ahead."""
    step = owed = count // ROUNDS
    fill(node, step, options)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for _ in range(ROUNDS):
            filled = pool.submit(fill, node, owed, options)
            got = drain(node, step, options)
            owed = got["unique"] + got["duplicates"]  # each publisher counts from 0
            check(owed >= step, f"the consumer got {owed} of {step}")
            filled.result()


def bystand(client, work):
    """Milliseconds of a QoS 1 message to itself, sorted. It sends one every 10 ms, also while
    earlier ones are late."""
    took, sent, due = [], 0, time.monotonic()
    while not work.done() or len(took) < sent:
        if work.done() or client.data or client.readable(max(0, due - time.monotonic())):
            if (packet := client.next()).type == PUBLISH:
                took.append((time.monotonic() - float(packet.payload)) * 1e3)
                client.send(puback(packet.packet_id))
        else:
            client.send(publish(client.name, str(time.monotonic()), 1, sent % 65535 + 1, 4))
            sent, due = sent + 1, due + 0.01
    return sorted(took)


def passing(options):
    count = int(3e9 * options.scale / options.size)
    with (declared() as config, start(config)[0] as node,
          concurrent.futures.ThreadPoolExecutor() as pool):
        fill(node, count // 10, options)
        clients = [node.subscriber((name, 1), version=4, name=name, clean=name == "transient")
                   for name in ("transient", "persistent")]
        begun, most = time.monotonic(), used_mb(config.data)
        work = pool.submit(pass_through, node, count, options)
        bystanders = {client.name: pool.submit(bystand, client, work) for client in clients}
        while not work.done():
            most = max(most, used_mb(config.data), key=lambda used: used[0])
            elapse(0.2)
        work.result()
        yield (f"{count:,} messages passed in {time.monotonic() - begun:.0f} s; disk at most "
               f"{most[0]:.0f} MB (below 1,500) {most[1]}"), most[0] < 1500
        for name, bystander in bystanders.items():
            took = bystander.result()
            p99 = took[len(took) * 99 // 100]
            yield (f"{name} bystander: p99 {p99:.0f} ms (below 100), at most {took[-1]:.0f} ms",
                   p99 < 100)


@contextlib.contextmanager
def nodes_of(program, count, disk=True):
    if count == 1:
        with (tempfile.TemporaryDirectory(prefix="skald-bench-") as folder,
              Node(program=program, env={"node.data_dir": folder if disk else None}) as node):
            yield [node]
        return
    with Cluster(count, start=False) as cluster:
        cluster.start_all(program=program)
        until(lambda: cluster.has_voters(3), "three voters", 60)
        yield cluster.nodes


def speed(options, count):
    """QoS 1, 64 B, 20 publishers with 100 in flight each."""
    load = across.ROWS["c"]._replace(pairs=20, window=100)
    cpu = {None: [], 8: []}  # by the members of the group
    for _ in range(options.runs):
        for members, runs in cpu.items():
            with nodes_of(options.skald if members else options.against, count) as nodes:
                got = across.measure(nodes, load, max(1, 3 * options.scale), members)
            runs.append(got["cpu_s"] * 1e6 / max(1, got["done"]))
            yield (f"{'group' if members else 'one-to-one'}: {runs[-1]:.2f} us each, "
                   f"{got['rate']:,.0f}/s, {got['lost']} not delivered"), not got["lost"]
    old, new = map(statistics.median, cpu.values())
    yield f"{new:.2f} us over {old:.2f} us: {new / old:.2f} (must 0.6, aim 0.3)", new <= 0.6 * old


def cost(options):
    load = ("shared", "-m", 4, "-n", 20, "-d", max(0.5, 2 * options.scale), "--warmup", 0.5)
    for qos, rate, disk in ((1, 0, False), (1, 0, True), (1, 2000, False), (1, 2000, True),
                            (0, 0, False)):
        runs = ([], [])
        for _ in range(options.runs):
            for program, found in zip((options.against, options.skald), runs):
                with nodes_of(program, 1, disk) as (node,):
                    found.append(bench(node, *load, "-q", qos, "-r", rate))
        old, new = (statistics.median(10 * run["broker_cpu_s_per_100k"] for run in found)
                    for found in runs)
        failures = [failure for run in runs[1] for failure in run["failures"]]
        yield (f"QoS {qos}, {f'{rate:,}/s' if rate else 'full speed'}, "
               f"{'on disk' if disk else 'in memory'}: {new:.2f} us each, before {old:.2f}: "
               f"{new / old:.2f}{'' if qos else ' (at most 1.05)'} {', '.join(failures)}",
               not failures and (qos == 1 or new <= 1.05 * old))


SCENES = {
    "qos1": lambda options: workers.scene(int(200_000 * options.scale), 1, "$share"),
    "qos2": lambda options: workers.scene(int(200_000 * options.scale), 2, "$share"),
    "ordered": lambda options: workers.scene(int(200_000 * options.scale), 1, "$oshare"),
    "backlog": backlog,
    "passing": passing,
    "speed": lambda options: speed(options, 1),
    "cluster": lambda options: speed(options, 3),
    "cost": cost,
}
OPTIONS = [
    old_build("this build itself, if absent"),
    option("--size", 200, "bytes, in backlog and passing"),
    option("--runs", 3, "of speed, cluster and cost"),
]
