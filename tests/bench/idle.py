"""What an idle cluster of three costs: CPU of each node by thread, wakes, and bytes between nodes.

    python3 -m tests.bench idle [--seconds 20] [--against OLD_BINARY] [--runs 1]

With --against, a cluster of an older build idles beside this one, in the same seconds.
Exits with 1 when a node of this build needs more than 1 % of a core."""
import collections
import contextlib
import functools
import os
import re
import statistics
import subprocess
import time

from tests.bench.options import BadOptions, old_build, option
from tools.testbed import Cluster, Node, until

MOST_CPU = 0.01  # of a core, for each node
SETTLE_S = 5  # stores stay awake for a while after the start, and flush once


def by_thread(pid):
    """(CPU seconds, times that it was put on a core) of each thread, by name."""
    threads = collections.defaultdict(lambda: [0.0, 0])
    for thread in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{thread}/comm", encoding="ascii") as file:
            name = file.read().strip()
        with open(f"/proc/{pid}/task/{thread}/schedstat", encoding="ascii") as file:
            ran_ns, _, times = map(int, file.read().split())
        threads[name][0] += ran_ns / 1e9
        threads[name][1] += times
    return threads


def bytes_sent(pid):
    """On all its TCP connections, without the headers of TCP and IP."""
    sockets = subprocess.check_output(["ss", "-HOtinp"], text=True)
    return sum(map(int, re.findall(rf"pid={pid},.* bytes_sent:(\d+)", sockets)))


def counters(cluster):
    return [(time.monotonic(), by_thread(node.pid), bytes_sent(node.pid)) for node in cluster.nodes]


def show(build, before, after):
    """Returns each node's share of a core."""
    shares = []
    for number, ((begin, was, sent), (end, now, sent_now)) in enumerate(zip(before, after), 1):
        seconds = end - begin
        cpu = {name: (now[name][0] - was[name][0]) / seconds for name in now}
        wakes = {name: (now[name][1] - was[name][1]) / seconds for name in now}
        shares.append(sum(cpu.values()))
        busiest = sorted(cpu, key=cpu.get, reverse=True)[:6]
        print(f"{build}, node {number}: {100 * shares[-1]:.2f} % of a core, "
              f"{(sent_now - sent) / seconds:.0f} bytes to the others and "
              f"{sum(wakes.values()):.0f} wakes a second:",
              ", ".join(f"{name} {100 * cpu[name]:.3f} % {wakes[name]:.0f}/s" for name in busiest))
    return shares


def run(programs, seconds):
    """Starts new nodes. Returns their shares of a core, by build."""
    with contextlib.ExitStack() as stack:
        clusters = {}
        for build, program in programs:
            cluster = clusters[build] = stack.enter_context(Cluster(3, start=False))
            cluster.start_all(program=program)
            until(functools.partial(cluster.has_placed_leaders, program),
                  "the leaders are placed", 60)
        time.sleep(SETTLE_S)
        before = {build: counters(cluster) for build, cluster in clusters.items()}
        time.sleep(seconds)
        return {build: show(build, before[build], counters(cluster))
                for build, cluster in clusters.items()}


OPTIONS = [option("--seconds", 20, type=float), old_build("an older build of skald"),
           option("--runs", 1)]


def main(options):
    if min(options.runs, options.seconds) <= 0:
        raise BadOptions("--runs and --seconds must be above 0")
    programs = [("old", options.against)] if options.against else []
    programs.append(("new", Node.program))
    runs = [run(programs[::-1] if number % 2 else programs, options.seconds)
            for number in range(options.runs)]
    if options.against:
        ratios = [sum(one["new"]) / sum(one["old"]) for one in runs]
        print(f"ratio of CPU: median {statistics.median(ratios):.2f} of",
              *(f"{ratio:.2f}" for ratio in ratios))
    return 0 if max(max(one["new"]) for one in runs) <= MOST_CPU else 1
