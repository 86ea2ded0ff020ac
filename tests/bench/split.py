"""How long messages take while a range of persistent sessions is split under load.

    python3 -m tests.bench split [--rate 2000]

Three nodes, persistent sessions, QoS 1. Prints the p99 before the splits, during them and after.
Exits with 1 when a client sees an error or misses a message."""
import json
import os
import subprocess
import tempfile
import time

from tests.bench.options import option
from tools.testbed import Cluster, Node, until

SECONDS = 10
SPLITS = 4


def load(port, rate, name, out):
    return subprocess.Popen(
        [Node.program, "bench", "pair", "--port", str(port), "--quiet", "-n", "100", "-q", "1",
         "-V", "5", "--clean-start", "false", "--session-expiry", "600", "--prefix", name,
         "--topic", name + "/%i", "-r", str(rate), "-d", str(SECONDS), "--json", out,
         "--drain", "30000"],  # a message that waits for a split is late, not lost
        stdout=subprocess.DEVNULL)


def split_some(data):
    """Ranges of the inbox, one after the other."""
    ctl = [Node.program, "ctl", "--data", data]
    ranges = json.loads(subprocess.check_output([*ctl, "--json", "ranges"]))
    for one in [one for one in ranges if one["store"] == "inbox"][:SPLITS]:
        subprocess.run([*ctl, "split", one["id"]], check=True, stdout=subprocess.DEVNULL)
        time.sleep(SECONDS / (2 * SPLITS))


OPTIONS = [option("--rate", 2000)]


def main(options):
    failed = False
    with Cluster() as cluster, tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        until(lambda: cluster.has_voters(3), "three voters", 60)
        until(cluster.has_placed_leaders, "the leaders are placed", 60)
        for name in ("before", "during", "after"):
            out = os.path.join(folder, name)
            clients = load(cluster.nodes[0].port, options.rate, name, out)
            if name == "during":
                time.sleep(SECONDS / 4)
                split_some(cluster.data(0))
            failed |= clients.wait(120) != 0
            with open(out, encoding="utf-8") as file:
                stats = json.load(file)
            lost = stats["lost"]
            failed |= lost > 0
            delivery = stats["delivery"]
            print(f"{name:7} p50 {delivery['p50_us'] / 1000:.1f} ms, "
                  f"p99 {delivery['p99_us'] / 1000:.1f} ms, "
                  f"longest {delivery['max_us'] / 1000:.1f} ms, {lost} lost", flush=True)
    return 1 if failed else 0
