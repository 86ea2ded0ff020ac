"""What it costs the clients of a cluster that an operator looks at it.

    python3 -m tests.bench looking [SESSIONS]

Three nodes with so many connected sessions (10,000) and 1,000 messages a second. Each question of
`skald ctl` is asked once a second for some seconds; a second load, one to one, measures what its
messages take meanwhile, beside the same time without questions.
"""
import json
import os
import subprocess
import tempfile
import time

from tests.bench.options import option
from tools.testbed import Cluster, Node, until

SECONDS = 4
QUESTIONS = ("status", "nodes", "ranges", "clients", "client looker-0", "queue looker-0",
             "route pair/0", "retained", "balancers", "actors", "stats", "waits",
             "trace client looker-0 --seconds 1")


def bench(mode, port, *arguments, **options):
    return subprocess.Popen([Node.program, "bench", mode, "--port", str(port), "--quiet",
                             *arguments], stdout=subprocess.DEVNULL, **options)


def probe(port, folder, question=None):
    """p99 of the probe in ms, and the longest answer in s."""
    out, longest = os.path.join(folder, "probe"), 0.0
    load = bench("pair", port, "-n", "1", "-q", "1", "-r", "200", "-d", str(SECONDS), "--json", out)
    while load.poll() is None:
        began = time.monotonic()
        if question:
            done = subprocess.run(question, capture_output=True, check=False)
            longest = max(longest, time.monotonic() - began)
            if done.returncode:
                raise SystemExit(f"{question}: {done.returncode}: {done.stderr.decode()}")
        time.sleep(max(0, began + 1 - time.monotonic()))
    with open(out, encoding="utf-8") as file:
        return json.load(file)["delivery"]["p99_us"] / 1000, longest


OPTIONS = [option("sessions", 10_000, nargs="?")]


def main(options):
    sessions = options.sessions
    with Cluster() as cluster, tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        until(lambda: cluster.has_voters(3), "three voters", 60)
        lasts = str(SECONDS * 2 * len(QUESTIONS) + 60)
        crowd = [bench("conn", node.port, "-m", str(sessions // 3), "-V", "5", "--clean-start",
                       "false", "--session-expiry", "3600", "--prefix", f"crowd-{number}",
                       "-d", lasts) for number, node in enumerate(cluster.nodes)]
        crowd.append(bench("pair", cluster.nodes[1].port, "-n", "10", "-r", "1000", "-q", "1",
                           "--prefix", "looker", "--topic", "load/%i", "-d", lasts))
        stats = [Node.program, "ctl", "--data", cluster.data(0), "--json", "stats"]
        until(lambda: sum(one["clients"] for one in json.loads(
            subprocess.check_output(stats))["nodes"]) >= sessions // 3 * 3, "all clients", 120)
        print(f"{'question':36}{'answered in':>12}{'p99 before':>12}{'p99 then':>10}")
        for question in QUESTIONS:
            before, _ = probe(cluster.nodes[0].port, folder)
            words = [Node.program, "ctl", "--data", cluster.data(0), *question.split()]
            then, longest = probe(cluster.nodes[0].port, folder, words)
            print(f"{question:36}{longest:10.2f} s{before:9.1f} ms{then:7.1f} ms", flush=True)
        for one in crowd:
            one.terminate()
            one.wait()
