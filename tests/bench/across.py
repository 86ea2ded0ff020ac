"""`./dev bench cluster`: one-to-one traffic from clients of one node to clients of another, beside
the same traffic on a single node. CPU is that of all nodes together. With --gates, exits with 1
when a gate does not hold."""
import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile

from tools.testbed import ROOT, Cluster, Node, elapse, until

PERSISTENT = ("--mqtt-version", "5", "--clean-start", "false", "--session-expiry", "600")
SCENARIOS = {
    "QoS 0": ("--qos", "0"),
    "QoS 1": ("--qos", "1"),
    "persistent QoS 1": ("--qos", "1", *PERSISTENT),
    "QoS 0, 10,000/s": ("--qos", "0", "--rate", "10000"),
    "QoS 1, 10,000/s": ("--qos", "1", "--rate", "10000"),
}
MOST_CPU = 2.5         # of transient traffic at full speed, in that of one node
LEAST_ACKED = 30_000   # a second, persistent, with three voters and fsync
ROW = "{:<20} {:<9} {:>9} {:>9} {:>9} {:>12} {:>7}  {}"


def generate(mode, port, arguments, out):
    return subprocess.Popen([Node.program, "bench", mode, "--port", str(port), "--topic", "pair/%i",
                             "--run-id", "1", "--json", out, *arguments],
                            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)


def until_idle(nodes):
    """CPU seconds of the nodes when they have delivered everything. (The subscribers stay for some
    seconds more, in which an idle cluster needs 1 to 3 % of a core for each node.)"""
    before = 0
    while True:
        now = sum(node.cpu_seconds() for node in nodes)
        if now - before <= 0.02:
            return now
        before = now
        elapse(0.1)


def measure(nodes, publishers, subscribers, arguments, options, members=None):
    """Publisher i at one node; subscriber i, or a group of so many `members`, at the other."""
    with tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        sent, got = os.path.join(folder, "sent"), os.path.join(folder, "got")
        count, readers = str(options.pairs), str(members or options.pairs)
        receiver = generate("sub", subscribers.port, [
            "--subscribers", readers, "--duration", str(options.seconds + 4), "--warmup", "0",
            *(("--filter", "$share/bench/pair/#") if members else ()),
            *[word for word in arguments if word not in ("--rate", "10000")]], got)
        ready = f"ready {readers}/{readers} "
        if not any(ready in line for line in receiver.stderr):
            raise RuntimeError("the subscribers were not served")
        before = sum(node.cpu_seconds() for node in nodes)
        generate("pub", publishers.port, ["--publishers", count, "--duration", str(options.seconds),
                                          "--warmup", "0", *arguments], sent).wait(300)
        cpu = until_idle(nodes) - before
        receiver.wait(300)
        with open(sent, encoding="utf-8") as sent, open(got, encoding="utf-8") as got:
            sent, got = json.load(sent), json.load(got)
    return {"cpu_s": cpu, "delivered": got["delivered"], "rate": sent["acked_per_s"],
            "p50_us": got["delivery"]["p50_us"], "p99_us": got["delivery"]["p99_us"],
            "lost": max(0, sent["sent"] - got["delivered"])}


def run(arguments, options):
    """Medians by figure: of one node, and of the cluster."""
    found = {"one node": [], "cluster": []}
    for _ in range(options.runs):
        with tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
            with Node(arguments=("--port", "0", "--data", folder)) as one:
                found["one node"].append(measure([one], one, one, arguments, options))
        with Cluster(options.nodes) as cluster:
            until(lambda cluster=cluster: cluster.has_voters(3), "three voters", 60)
            nodes = cluster.nodes
            found["cluster"].append(measure(nodes, nodes[0], nodes[1], arguments, options))
    return found


def row(name, where, runs, cpu_of_one):
    def median(key):
        return statistics.median(stats[key] for stats in runs)
    cpu = statistics.median(run["cpu_s"] * 1e6 / max(1, run["delivered"]) for run in runs)
    lost = max(stats["lost"] for stats in runs)
    print(ROW.format(name, where, f"{median('rate'):,.0f}", f"{median('p50_us'):,.0f}",
                     f"{median('p99_us'):,.0f}", f"{cpu:.2f}",
                     f"{cpu / cpu_of_one:.2f}" if cpu_of_one else "",
                     f"{lost:,} dropped" if lost else ""), flush=True)
    return cpu, median("rate"), lost


def main():
    parser = argparse.ArgumentParser(prog="./dev bench cluster", description=__doc__)
    parser.add_argument("--skald", default=os.path.join(ROOT, "build", "skald"))
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--pairs", type=int, default=50)
    parser.add_argument("--seconds", type=float, default=5)
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--only", default="", help="scenarios with this word")
    parser.add_argument("--gates", action="store_true")
    options = parser.parse_args()
    Node.program = os.path.abspath(options.skald)
    missed = []
    print(ROW.format("one-to-one", "", "messages/s", "p50 us", "p99 us", "CPU us each", "ratio",
                     ""))
    for name, arguments in SCENARIOS.items():
        if options.only not in name:
            continue
        found = run(arguments, options)
        alone, _, _ = row(name, "one node", found["one node"], None)
        cpu, rate, lost = row("", "cluster", found["cluster"], alone)
        if lost and "QoS 0" not in name:
            missed.append(f"{name}: {lost} lost")
        if name in ("QoS 0", "QoS 1") and cpu > MOST_CPU * alone:
            missed.append(f"{name}: {cpu / alone:.2f} times the CPU, at most {MOST_CPU}")
        if name == "persistent QoS 1" and rate < LEAST_ACKED:
            missed.append(f"{name}: {rate:,.0f} a second, at least {LEAST_ACKED:,}")
    print("\n".join(missed))
    return 1 if missed and options.gates else 0


if __name__ == "__main__":
    sys.exit(main())
