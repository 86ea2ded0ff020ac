"""How late the ticks of Raft are while a node rebuilds a large replica.

    python3 -m tests.bench stalls [--routes 1000000]

One of three nodes is killed. It comes back when the others have as many routes again, so it reads
its own copy, then gets a snapshot. At last a range of the inbox is split. Exits with 1 when a tick
of any node was more than 100 ms late."""
import contextlib
import json
import re
import subprocess
import time
import urllib.request
from concurrent import futures

from tests.bench.options import option
from tools.testbed import Cluster, Node, equal, free_ports, until
from tools.testbed.packets import subscribe

MOST_DELAY = 0.1  # seconds
FILTERS = 100  # of a client


def metric(port, name):
    """By store."""
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=10) as got:
        found = re.findall(rf'^{name}{{store="(\w+)"}} (\S+)', got.read().decode(), re.M)
    return {store: float(value) for store, value in found}


def add_routes(node, numbers):
    """Of persistent sessions, so that the inboxes grow, too."""
    def add(first):
        with contextlib.closing(node.client(f"c{first}", 4, clean=False)) as client:
            filters = [(f"site/{first + i}/+", 1) for i in range(FILTERS)]
            packets = [subscribe(1 + at, *filters[at:at + 10], version=4)
                       for at in range(0, FILTERS, 10)]
            client.send(*packets)
            for _ in packets:
                equal(client.receive()[4:], b"\1" * 10, "SUBACK")

    with futures.ThreadPoolExecutor(20) as pool:
        list(pool.map(add, numbers[::FILTERS]))


def split_a_range(data):
    def ctl(*words):
        return subprocess.run([Node.program, "ctl", "--data", data, "--json", *words],
                              stdout=subprocess.PIPE, check=False)

    def led():
        return [one["id"] for one in json.loads(ctl("ranges").stdout)
                if one["store"] == "inbox" and one["leader"]]

    until(lambda: ctl("split", led()[0]).returncode == 0, "a split")
    until(lambda: len(led()) > 8, "its halves have leaders")


OPTIONS = [option("--routes", 1_000_000)]


def main(options):
    ports = free_ports(3)
    with Cluster(start=False) as cluster:
        for index, port in enumerate(ports):
            cluster.start(index, env={"admin.port": port})
        cluster.wait()
        half = options.routes // 2
        for numbers in (range(half), range(half, 2 * half)):
            add_routes(cluster.nodes[0], numbers)
            until(lambda: metric(ports[0], "skald_store_routes")["dist"] >= numbers.stop and
                          metric(ports[0], "skald_store_unflushed_bytes")["dist"] < 1 << 16,
                          "the log is cut", 60)
            if cluster.nodes[2]:
                cluster.kill(2)
        began = time.monotonic()
        cluster.start(2, env={"admin.port": ports[2]}).wait_until_it_serves(120)
        print(f"it serves after {time.monotonic() - began:.1f} s")
        until(lambda: metric(ports[2], "skald_store_routes").get("dist", 0) >= 2 * half,
                      "all routes", 60)
        split_a_range(cluster.data(2))
        time.sleep(5)  # for the upkeep of a quiet store, and the next round of metrics
        worst = 0
        for number, port in enumerate(ports, 1):
            delays = metric(port, "skald_store_tick_delay_max_seconds")
            worst = max(worst, *delays.values())
            print(f"node {number}, longest delay of a tick:",
                  ", ".join(f"{store} {1000 * delay:.0f} ms" for store, delay in delays.items()))
    return 0 if worst <= MOST_DELAY else 1
