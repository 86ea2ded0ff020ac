"""`./dev bench cluster`: what an operation costs on one node and on three, all nodes together.
Each node has one loop and a data directory. Publishers use the first node, subscribers the last.
With --against, an older build takes turns with this one, and `ratio` compares their CPU. The
limits that --gates checks are ratios to commit 8f8f8531. The evenly paced rows are a best case,
and have none; `./dev bench shapes` measures what fleets do."""
import collections
import contextlib
import functools
import glob
import json
import re
import statistics
import subprocess
import urllib.request

from tests.bench.options import BadOptions, old_build, option
from tools.testbed import Cluster, Node, elapse, until

PERSISTENT = ("--mqtt-version", "5", "--clean-start", "false", "--session-expiry", "600")
STORED = ("--qos", "1", *PERSISTENT)
LOSSLESS = {"mqtt.slow_receiver_timeout_ms": 5000}  # a dropped message would seem cheap
VISITORS = 200  # at a time, on all nodes together
VISITS = 6000  # for each of --seconds
# `most`: the highest ratio of CPU, by the number of nodes. Without `pairs`, clients come and go.
Row = collections.namedtuple("Row", "title most arguments pairs rate window filters members",
                             defaults=(0, 0, 100, 0, None))
ROWS = {
    "a": Row("QoS 1 to persistent sessions, 500 a second", {}, STORED, 25, 500),
    "b": Row("QoS 1 to persistent sessions, 2,000 a second", {}, STORED, 100, 2000),
    "c": Row("QoS 1 to persistent sessions, full speed", {3: 0.75}, STORED, 100, window=50),
    "s": Row("QoS 1 to a shared group of three, full speed", {}, ("--qos", "1"), 100, window=50,
             members=3),
    "d": Row("QoS 1 to clean sessions, 10,000 a second", {}, ("--qos", "1"), 50, 10_000),
    "e": Row("QoS 0, full speed", {3: 0.8}, ("--qos", "0"), 50),
    "f": Row("a clean client connects, subscribes and leaves", {3: 0.5}, ("--qos", "1"), filters=1),
    "g": Row("the same with a new persistent session, three filters", {3: 0.6}, STORED, filters=3),
}
ORDER = "abdefgcs"  # The rows of a run share their nodes. Those that leave work behind come last.
LATENCIES = ("p50_us", "p99_us")
LEAST_ACKED = 30_000  # a second, in row c
METRICS = {"frames": "skald_peer_sent_frames_total", "syncs": "skald_log_sync_seconds_count"}
LINE = "  {:<14} {:>10} {:>8} {:>8} {:>9} {:>6} {:>8} {:>8} {:>8}  {}"


def generate(mode, port, *arguments):
    return subprocess.Popen([Node.program, "bench", mode, "--port", str(port), "--json", "-",
                             "--warmup", "0", *map(str, arguments)],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def result_of(generator):
    out, errors = generator.communicate(timeout=300)
    if not out:
        raise RuntimeError(errors)
    return json.loads(out)


def counters(nodes, admin_ports):
    """Sums over the nodes. A wake is counted when a thread has given up its core by itself."""
    sums = collections.Counter(cpu_s=sum(node.cpu_seconds() for node in nodes))
    for number, node in enumerate(nodes, 1):
        for task in glob.glob(f"/proc/{node.pid}/task/*"):
            with (contextlib.suppress(OSError), open(f"{task}/status", encoding="ascii") as status,
                  open(f"{task}/schedstat", encoding="ascii") as times):
                fields = dict(line.split(":", 1) for line in status)
                name, wakes = fields["Name"].strip(), int(fields["voluntary_ctxt_switches"])
                sums.update({"wakes": wakes, (number, name, "wakes"): wakes,
                             (number, name, "us"): int(times.read().split()[0]) / 1000})
    for port in admin_ports:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=10) as got:
            text = got.read().decode()
        for key, name in {**METRICS, "rpc": "skald_peer_sent_rpc_messages_total"}.items():
            sums[key] += sum(map(float, re.findall(rf"^{name}\b.* (\S+)$", text, re.M)))
    return sums


def machine_ticks():
    """(worked, stolen) since the boot. Stolen: a virtual CPU had work, but its host ran others."""
    with open("/proc/stat", encoding="ascii") as file:
        user, nice, system, _, _, irq, softirq, stolen = map(int, file.readline().split()[1:9])
    return user + nice + system + irq + softirq, stolen


def until_idle(nodes):
    """Returns when the nodes have done everything, also the work that they had put off."""
    before = 0
    while (now := sum(node.cpu_seconds() for node in nodes)) - before > 0.02:
        before = now
        elapse(0.12)


def measure(nodes, row, seconds, members=None, admin_ports=(), name="pair"):
    """Publisher i at the first node; subscriber i, or a group of so many `members`, at the last."""
    shared = ("--topic", f"{name}/%i", "--prefix", name, "--run-id", 1, *row.arguments)
    members = members or row.members
    readers = members or row.pairs
    receiver = generate("sub", nodes[-1].port, "--subscribers", readers, *shared,
                        "--duration", seconds + (0.5 if row.rate else 4 if members else 1.5),
                        *(("--filter", f"$share/bench/{name}/#") if members else ()))
    if not any(f"ready {readers}/{readers} " in line for line in receiver.stderr):
        raise RuntimeError("the subscribers were not served")
    before = counters(nodes, admin_ports)
    sent = result_of(generate("pub", nodes[0].port, "--publishers", row.pairs, "--rate", row.rate,
                              "--window", row.window, "--duration", seconds, *shared))
    until_idle(nodes)
    used = counters(nodes, admin_ports) - before
    got = result_of(receiver)
    return {**used, **got["delivery"], "done": got["delivered"], "rate": sent["acked_per_s"],
            "lost": max(0, sent["sent"] - got["delivered"])}


def measure_visits(nodes, row, seconds, admin_ports, name):
    """The latency is that of CONNACK, on the slowest node."""
    clients = round(VISITORS / len(nodes))
    before = counters(nodes, admin_ports)
    generators = [generate("conn", node.port, "--subscribers", clients, "--connect-burst", clients,
                           "--reconnects", int(seconds * VISITS / VISITORS), "--new-clients",
                           "--prefix", f"{name}{number}", "--more-filter", f"{name}{number}/%t",
                           "--more-filters", clients * row.filters, "--duration", 0, *row.arguments)
                  for number, node in enumerate(nodes)]
    results = [result_of(generator) for generator in generators]
    until_idle(nodes)
    done = sum(got["connects"] for got in results)
    return {**(counters(nodes, admin_ports) - before), "done": done,
            **{key: max(got["handshake"][key] for got in results) for key in LATENCIES},
            "rate": done / max(got["connect_s"] for got in results),
            "lost": sum(got["not_connected"] for got in results)}


def run(programs, options, found):
    """Starts new nodes, and appends one result to each `found[row, nodes, build]`."""
    with contextlib.ExitStack() as stack:
        clusters = {}
        for count in options.nodes:
            for build, program in programs:
                cluster = stack.enter_context(Cluster(count, loops=1, start=False, admin=True))
                if count == 1:
                    cluster.configure(0, None)
                for index in range(count):
                    cluster.start(index, program=program, env=LOSSLESS)
                clusters[count, build] = cluster
        for (count, build), cluster in clusters.items():
            cluster.wait()
            if count > 1:
                until(lambda cluster=cluster: cluster.has_voters(3), "three voters", 60)
                until(functools.partial(cluster.has_placed_leaders, dict(programs)[build]),
                      "the leaders are placed", 60)
        for name in sorted(options.rows, key=ORDER.index):
            for (count, build), cluster in clusters.items():
                found[name, count, build].append((measure if ROWS[name].pairs else measure_visits)(
                    cluster.nodes, ROWS[name], options.seconds, name=name,
                    admin_ports=[config.admin_port for config in cluster.configs]))


def median(runs, key):
    return statistics.median(got[key] for got in runs)


def each(runs, key):
    return statistics.median(got.get(key, 0) / max(1, got["done"]) for got in runs)


def show(label, runs, old):
    lost = max(got["lost"] for got in runs)
    print(LINE.format(label, *(f"{median(runs, key):,.0f}" for key in ("rate", *LATENCIES)),
                      f"{each(runs, 'cpu_s') * 1e6:,.2f}",
                      f"{each(runs, 'cpu_s') / each(old, 'cpu_s'):.2f}" if old else "",
                      *(f"{each(runs, key):.3f}" for key in ("wakes", *METRICS)),
                      f"{lost:,} dropped" if lost else ""))


def show_threads(runs, count):
    """Those with at least 0.5 % of all CPU."""
    for number in range(1, count + 1):
        cpu = {key[1]: each(runs, key) for key in runs[0] if key[0] == number and key[2] == "us"}
        print(f"      node {number}:", ", ".join(
            f"{name} {us:.3g} ({each(runs, (number, name, 'wakes')):.2f})"
            for name, us in sorted(cpu.items()) if us >= 5000 * each(runs, "cpu_s")))


def misses(name, count, new, old):
    if name != "e" and any(got["lost"] for got in new):
        yield "operations were lost"
    if name == "c" and median(new, "rate") < LEAST_ACKED:
        yield f"fewer than {LEAST_ACKED:,} a second"
    most = ROWS[name].most.get(count)
    if old and most and each(new, "cpu_s") > most * each(old, "cpu_s"):
        yield f"the ratio is above {most}"


OPTIONS = [
    old_build("an older build of skald", "OLD"),
    option("--rows", "".join(ROWS), "; ".join(f"{name}: {row.title}" for name, row in ROWS.items()),
           metavar="LETTERS"),
    option("--nodes", [1, 3], type=int, nargs="+"),
    option("--seconds", 1.5),
    option("--runs", 5),
    option("--threads", False, "also the microseconds (and wakes) of each thread for an operation"),
    option("--gates", False, "exit with 1 when a limit is missed; ratios need --against"),
]


def main(options):
    if not {*options.rows} <= {*ROWS}:
        raise BadOptions(f"the rows are {', '.join(ROWS)}")
    if min(options.runs, options.seconds, *options.nodes) <= 0:
        raise BadOptions("--runs, --seconds and --nodes must be above 0")
    programs = [("old", options.against)] if options.against else []
    programs.append(("new", Node.program))
    found, missed = collections.defaultdict(list), []
    began = machine_ticks()
    for number in range(options.runs):
        run(programs[::-1] if number % 2 else programs, options, found)
    print(LINE.format("", "a second", "p50 us", "p99 us", "CPU us", "ratio", "wakes", *METRICS, ""))
    for name in options.rows:
        print(f"{name}. {ROWS[name].title}")
        for count in options.nodes:
            where, old = f"{count} node{'s' * (count > 1)}", found[name, count, "old"]
            for build, _ in programs:
                show(f"{where}, {build}", found[name, count, build], build == "new" and old)
                if options.threads:
                    show_threads(found[name, count, build], count)
            missed += [f"{name}, {where}: {miss}"
                       for miss in misses(name, count, found[name, count, "new"], old)]
    worked, stolen = (now - before for now, before in zip(machine_ticks(), began))
    print(f"steal time: {stolen / (worked + stolen):.0%} of the CPU that was wanted")
    print("\n".join(missed))
    return 1 if missed and options.gates else 0
