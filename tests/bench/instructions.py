"""`./dev bench instructions OLD_BINARY`: what a message costs this build and an earlier one, in
instructions of the broker, and how often it misses the fastest cache, counted by valgrind.

Where another core's load or a neighbour on the host changes CPU times by a fifth, this still tells
two per cent. It does not see the kernel. Each figure is the difference of two runs of other
lengths, so that starting, connecting and stopping do not count.
"""
import re
import subprocess
import tempfile

from tests.bench import brokers, scenarios
from tests.bench.options import option

RUNS = (200, 1800)  # messages of each publisher
WORSE = 1.05  # in each of two rounds: how often a publisher has to wait is never quite the same
PATIENCE_MS = 60_000  # under valgrind, one ack can take seconds
CACHE = "--D1=32768,8,64"
ROW = "{:<26} {:>8} {:>8} {:>7} {:>8} {:>8}  {}"


def count(paths, name, arguments, messages):
    """(instructions, cache misses) of a broker's life in which each publisher sends so many."""
    with tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        valgrind = ["valgrind", "--tool=cachegrind", "--cache-sim=yes", CACHE,
                    f"--cachegrind-out-file={folder}/out"]
        with brokers.start(name, folder, paths, False, valgrind) as broker:
            broker.wait_until_it_listens(120)
            subprocess.run([paths["skald"], "bench", *arguments, "--count", str(messages),
                            "--port", str(broker.port), "--drain", str(PATIENCE_MS), "--quiet"],
                           check=True, stdout=subprocess.DEVNULL)
        told = "".join(broker.log)
    return [int(re.search(rf"{what}: +([\d,]+)", told).group(1).replace(",", ""))
            for what in (r"I +refs", r"D1 +misses")]


def cost(paths, name, scenario):
    """Instructions and cache misses for a delivery."""
    few, many = (count(paths, name, scenario.arguments, messages) for messages in RUNS)
    publishers = 50 if "50" in scenario.arguments else 1
    receivers = 100 if "100" in scenario.arguments else 1
    deliveries = (RUNS[1] - RUNS[0]) * publishers * receivers
    return [(b - a) / deliveries for a, b in zip(few, many)]


OPTIONS = [
    option("old", metavar="OLD_BINARY"),
    option("--only", "", "scenarios whose name holds it", metavar="WORD"),
]


def main(options):
    paths = brokers.find_paths(options.skald, options.old)
    print(ROW.format("a delivery", "old", "new", "ratio", "misses", "new",
                     f"worse: above {WORSE:g}"))
    worse = 0
    for scenario in scenarios.SCENARIOS:
        if scenario.setup or scenario.latency_gate or "--more-filters" in scenario.arguments:
            continue  # another load than messages at full speed
        if options.only not in scenario.name:
            continue
        old, new = (cost(paths, name, scenario) for name in ("old", "skald"))
        if new[0] > WORSE * old[0]:
            old, new = (cost(paths, name, scenario) for name in ("old", "skald"))
        word = "FAIL" if new[0] > WORSE * old[0] else "ok"
        worse += word == "FAIL"
        print(ROW.format(scenario.name, f"{old[0]:,.0f}", f"{new[0]:,.0f}",
                         f"{new[0] / old[0]:.3f}", f"{old[1]:.1f}", f"{new[1]:.1f}", word),
              flush=True)
    return 1 if worse else 0
