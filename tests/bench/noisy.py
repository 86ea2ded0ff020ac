"""Whether `skald ctl busiest` finds a few noisy devices in a fleet: ./dev bench noisy

10,000 devices on three nodes publish 10,000 messages a second to a million topics. After 100 s,
five more begin to send 100 a second each. They and their topics must be the first five of
`skald ctl busiest` within 20 s. Otherwise the exit code is 1.
"""
import json
import subprocess
import time

from tests.bench.options import option
from tools.testbed import Cluster, Node, elapse, until

NOISY = {f"noisy{number}" for number in range(5)}
TARGET_S = 20


def publishers(node, prefix, count, rate, *more):
    return subprocess.Popen(
        [Node.program, "bench", "pub", "--port", str(node.port), "--prefix", prefix, "--publishers",
         str(count), "--rate", str(rate), "--qos", "0", "--size", "64", "--duration", "3600",
         "--quiet", *more], stdout=subprocess.DEVNULL)


def seconds_until_named(ask):
    began = time.monotonic()
    while time.monotonic() < began + 3 * TARGET_S:
        elapse(1)
        found = ask("busiest", "--limit", "5")
        if all({one["name"][:6] for one in found[kind]} == NOISY for kind in ("clients", "topics")):
            break
    return time.monotonic() - began


OPTIONS = [option("--devices", 10_000), option("--before-s", 100, "the time without noisy devices")]


def main(options):
    each, loads = -(-options.devices // 3), []
    with Cluster(3, loops=1) as cluster:
        def ask(*words):
            return json.loads(subprocess.check_output(
                [Node.program, "ctl", "--data", cluster.data(0), "--json", *words]))
        until(lambda: cluster.has_voters(3), "three voters", 60)
        try:
            loads += [publishers(node, f"fleet{number}", each, each, "--topics", str(100 * each),
                                 "--topic", f"fleet/{number}/%t")
                      for number, node in enumerate(cluster.nodes)]
            until(lambda: sum(one["clients"] for one in ask("stats")["nodes"]) >= 3 * each,
                  "all devices", 300)
            elapse(options.before_s)
            loads += [publishers(cluster.nodes[number % 3], name, 1, max(1, options.devices // 100),
                                 "--topic", name) for number, name in enumerate(sorted(NOISY))]
            seconds = seconds_until_named(ask)
            total = ask("busiest")["messages_per_hour"] / 3600
        finally:
            for one in loads:
                one.kill()
                one.wait()
    print(f"{3 * each:,} devices, {300 * each:,} topics, an estimated {total:,.0f} messages a "
          f"second: the five are named after {seconds:.1f} s (target {TARGET_S})")
    return 0 if seconds <= TARGET_S else 1
