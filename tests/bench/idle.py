"""What an idle cluster of three costs: CPU of each node by thread, wakes, and bytes between nodes.

    python3 -m tests.bench idle [--seconds 20]

Exits with 1 when a node needs more than 1 % of a core."""
import collections
import os
import re
import subprocess
import time

from tests.bench.options import option
from tools.testbed import Cluster, until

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


OPTIONS = [option("--seconds", 20, type=float)]


def main(options):
    worst = 0
    with Cluster(3) as cluster:
        until(cluster.has_placed_leaders, "the leaders are placed", 60)
        time.sleep(SETTLE_S)
        sent = [bytes_sent(node.pid) for node in cluster.nodes]
        before = [by_thread(node.pid) for node in cluster.nodes]
        begin = time.monotonic()
        time.sleep(options.seconds)
        seconds = time.monotonic() - begin
        for number, (node, was) in enumerate(zip(cluster.nodes, before), 1):
            now = by_thread(node.pid)
            cpu = {name: (now[name][0] - was[name][0]) / seconds for name in now}
            wakes = {name: (now[name][1] - was[name][1]) / seconds for name in now}
            worst = max(worst, sum(cpu.values()))
            busiest = sorted(cpu, key=cpu.get, reverse=True)[:6]
            print(f"node {number}: {100 * sum(cpu.values()):.2f} % of a core, "
                  f"{sum(wakes.values()):.0f} wakes a second:",
                  ", ".join(f"{name} {100 * cpu[name]:.2f} % {wakes[name]:.0f}/s"
                            for name in busiest))
        print("bytes a second from each node to the two others:",
              *(round((bytes_sent(node.pid) - was) / seconds)
                for node, was in zip(cluster.nodes, sent)))
    return 0 if worst <= MOST_CPU else 1
