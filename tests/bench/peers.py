"""`./dev bench peers`: three nodes each of Skald, nats-server and RabbitMQ do equal work, in turns:
QoS 1 to persistent sessions, replicated, and synced before the acknowledgement. At last, the node
that leads the data is killed under load. It needs go and micromamba to install the peers, and then
takes about five minutes. docs/reference/benchmarks.md explains the method.

Exits with 1 when Skald has lost an acknowledged message, or left one without an answer."""
import collections
import contextlib
import os
import sys
import time

from tests.bench import peers_report
from tests.bench.brokers import raise_file_limit
from tests.bench.options import BadOptions, option
from tests.bench.peers_clients import Traffic
from tests.bench.peers_clusters import CLUSTERS, NODES
from tools.testbed import ROOT, elapse, output, read_file

WARM_UP_S = 1
LINGER_S = 0.3  # for late duplicates, and the broker's work on the last acknowledgements
LATE_S = 45  # then a message is missing; nats-server repeats a delivery only after 30 s
QUIET = 0.15  # of a core, for one cluster
SETTLE_S = 3  # the longest wait for that

Load = collections.namedtuple("Load", "title publishers sessions rate window", defaults=(0, 0))
LOADS = {
    "single": Load("one message at a time", 3, 1, window=1),
    "telemetry": Load("300 devices to one session, 1,000 a second", 300, 1, rate=1000),
    "fan-in": Load("50 devices to one session, full speed", 50, 1, window=1000),
    "pairs": Load("10 pairs, full speed", 10, 10, window=1000),
    "commands": Load("commands to 300 sessions, 300 a second", 3, 300, rate=300),
}
KILL = Load("10 pairs, 200 a second", 10, 10, rate=200)
SCENES = ["idle", *LOADS, "kill"]  # in this order: the kill leaves two nodes


def cpu_seconds(cluster):
    return sum(server.cpu_seconds() for server in cluster.servers)


def megabytes(cluster):
    return sum(server.memory() for server in cluster.servers) / 1e6


def settle(cluster):
    """Lets the cluster finish its work, which must not count for the next measurement."""
    end = time.monotonic() + SETTLE_S
    while time.monotonic() < end:
        before = cpu_seconds(cluster)
        elapse(0.2)
        if cpu_seconds(cluster) - before < 0.2 * QUIET:
            return


def connected(cluster, name, load):
    traffic = Traffic([server.port for server in cluster.servers], name, load.publishers,
                      load.sessions)
    traffic.begin()
    settle(cluster)
    return traffic


def idle(clusters, seconds):
    """All at once. Each has had a session, because nats-server makes its streams only then."""
    for cluster in clusters.values():
        connected(cluster, "idle", LOADS["single"]).end_sessions()
    elapse(SETTLE_S)
    before = {key: cpu_seconds(cluster) for key, cluster in clusters.items()}
    elapse(seconds)
    return {key: {"cores": (cpu_seconds(cluster) - before[key]) / seconds,
                  "memory": megabytes(cluster)} for key, cluster in clusters.items()}


def measure(cluster, name, seconds):
    load = LOADS[name]
    traffic = connected(cluster, name, load)
    ledger = traffic.ledger

    def run(duration):
        (traffic.paced if load.rate else traffic.at_full_speed)(duration, load.rate or load.window)
        traffic.drain(LATE_S)
        traffic.listen(LINGER_S)
    run(WARM_UP_S)
    first, cpu, own = len(ledger.sent), cpu_seconds(cluster), time.process_time()
    run(seconds)
    cpu, own = cpu_seconds(cluster) - cpu, time.process_time() - own
    delays = sorted(delay for number, delay in ledger.delivered.items() if number >= first)
    took = ledger.last_delivery - ledger.sent[first]
    found = {"cpu": cpu / len(delays), "rate": len(delays) / took, "p50": delays[len(delays) // 2],
             "p99": delays[len(delays) * 99 // 100], "memory": megabytes(cluster),
             "clients": own / took, "reconnects": traffic.reconnects, **ledger.counts()}
    traffic.end_sessions()
    settle(cluster)
    return found


def kill(cluster, seconds):
    traffic = connected(cluster, "kill", KILL)
    leader = cluster.leader(traffic.sessions[0].name)
    traffic.paced(WARM_UP_S, KILL.rate)
    moved = [device.node % NODES == leader for device in traffic.publishers]
    cluster.kill(leader)
    traffic.paced(seconds, KILL.rate)
    traffic.drain(LATE_S)
    traffic.listen(LINGER_S)
    traffic.disconnect_all()
    ledger = traffic.ledger

    def longest_ack_wait(of_moved):
        return max(delay for number, delay in ledger.acked.items()
                   if moved[number % len(moved)] == of_moved)
    return {"others_wait": longest_ack_wait(False), "moved_wait": longest_ack_wait(True),
            "delivery_wait": max(ledger.delivered.values()), "reconnects": traffic.reconnects,
            **ledger.counts()}


OPTIONS = [
    option("--only", [*CLUSTERS], "these brokers", nargs="+", choices=CLUSTERS),
    option("--scenes", SCENES, nargs="+", choices=SCENES),
    option("--seconds", 6, "of each measurement", type=float),
    option("--brokers", os.path.join(ROOT, "build-brokers"), "where the peers are installed"),
    option("--write", False, "put the tables and the plot into README.md and docs/"),
]


def main(options):
    if options.seconds <= 0:
        raise BadOptions("--seconds must be above 0")
    if options.write and (options.only, options.scenes) != ([*CLUSTERS], SCENES):
        raise BadOptions("--write needs all brokers and all scenes")
    raise_file_limit()
    measured = peers_report.conditions(output("--version").split()[1],
                                       len(os.sched_getaffinity(0)), read_file("/proc/cpuinfo"))
    found, began = collections.defaultdict(dict), time.monotonic()

    def note(text):
        print(f"{time.monotonic() - began:4.0f} s  {text}", file=sys.stderr, flush=True)
    with contextlib.ExitStack() as stack:
        clusters = {}
        for key in options.only:
            note(f"start: {key}")
            clusters[key] = CLUSTERS[key](stack, options.brokers)
        for name in sorted(set(options.scenes), key=SCENES.index):
            if name == "idle":
                note(name)
                found[name] = idle(clusters, options.seconds)
                continue
            for key, cluster in clusters.items():
                note(f"{name}: {key}")
                found[name][key] = (kill(cluster, options.seconds) if name == "kill"
                                    else measure(cluster, name, options.seconds))
    note("done")
    report = peers_report.Report(found, {key: CLUSTERS[key].title for key in options.only}, LOADS)
    print(f"{measured}\n\n{report.details()}")
    if options.write:
        report.write(measured)
    return int(any(scene.get("skald", {}).get(count) for scene in found.values()
                   for count in ("missing", "unacked", "wrong")))
