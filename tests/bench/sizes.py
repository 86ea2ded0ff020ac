"""What a publish costs the publisher's node in clusters of one, three and five nodes.

    python3 -m tests.bench sizes [--runs 2] [--seconds 8]

100,000 routes; publishers and subscribers are clients of one node, at a steady rate. The CPU of an
idle node is subtracted. Exits with 1 when the costs differ by more than 10 %."""
import json
import statistics
import subprocess
import time

from tests.bench.options import option
from tools.testbed import Cluster, Node, until

SIZES = (1, 3, 5)
ROUTES = 100_000
RATE = 10_000  # messages a second
MOST_DIFFERENCE = 0.10


def bench(mode, port, *arguments):
    return subprocess.Popen([Node.program, "bench", mode, "--port", str(port), "--quiet",
                             *arguments], stdout=subprocess.DEVNULL)


def cpu_share(node, seconds):
    before, begin = node.cpu_seconds(), time.monotonic()
    time.sleep(seconds)
    return (node.cpu_seconds() - before) / (time.monotonic() - begin)


def cost_us(size, seconds):
    """CPU of the publisher's node for each message, in microseconds."""
    with Cluster(size) as cluster:
        if size > 1:
            until(lambda: cluster.has_voters(min(size, 5)), "the voters", 60)
        node = cluster.nodes[-1]
        routes = bench("conn", node.port, "-m", "50", "--more-filters", str(ROUTES),
                       "--more-filter", "site/%t/+", "-d", str(4 * seconds + 120))
        clients = [Node.program, "ctl", "--data", cluster.data(size - 1), "--json", "clients"]
        until(lambda: ROUTES <= sum(client["subscriptions"] for client in json.loads(
            subprocess.check_output(clients))["clients"]), "the routes", 100)
        until(lambda: cpu_share(node, 1) < 0.1, "it has nothing to do any more", 60)
        idle = cpu_share(node, seconds)
        load = bench("pair", node.port, "-n", "50", "-q", "1", "-r", str(RATE), "--topic",
                     "pair/%i", "-d", str(seconds + 4))
        time.sleep(2)
        busy = cpu_share(node, seconds)
        for one in (load, routes):
            one.terminate()
            one.wait()
        return (busy - idle) / RATE * 1e6


OPTIONS = [option("--runs", 2), option("--seconds", 8, type=float)]


def main(options):
    costs = {size: [] for size in SIZES}
    for _ in range(options.runs):
        for size in SIZES:
            costs[size].append(cost_us(size, options.seconds))
            print(f"{size} nodes: {costs[size][-1]:.2f} us of CPU a publish", flush=True)
    medians = [statistics.median(costs[size]) for size in SIZES]
    difference = max(medians) / min(medians) - 1
    print(f"the costs differ by {100 * difference:.0f} %")
    return 0 if difference <= MOST_DIFFERENCE else 1
