"""`./dev bench --against OLD_BINARY`: is this build slower than an earlier one?

Both binaries serve the same load in turn, ABBA, so that whatever else the machine does meets both.
All that is told is a ratio, new over old. A row is worse when it is so in both of two rounds: one
alone may be the machine's.
"""
import dataclasses
import statistics

from tests.bench import brokers, scenarios

OLD, NEW = "old", "skald"
ROUNDS = 2
WORSE = 1.05
ROW = "{:<30} {:<18} {:>12} {:>12}  {}"


@dataclasses.dataclass(frozen=True)
class Measure:
    name: str
    unit: str
    value: object  # of the stats of one run


LATENCY = (Measure("p50", "us", lambda run: run["delivery"]["p50_us"]),
           Measure("p99", "us", lambda run: run["delivery"]["p99_us"]))
SIZE = Measure("memory", "bytes each", lambda run: run["bytes_per_connection"])


def ratio(stats, measure):
    """Of medians: a single disturbed run says nothing."""
    old, new = (statistics.median(measure.value(run) for run in stats[name])
                for name in (OLD, NEW))
    return new / old if old else 1.0


def verdict(ratios):
    return "FAIL" if min(ratios) > WORSE else "ok"


class Against:
    def __init__(self, bench):
        self.bench = bench

    def round(self, arguments, disk):
        """The stats of both, run in turn, each as often first as the other."""
        stats = {OLD: [], NEW: []}
        for number in range(self.bench.options.runs):
            for name in (OLD, NEW) if number % 2 == 0 else (NEW, OLD):
                stats[name].append(self.bench.run(name, arguments, disk))
        return stats

    def row(self, name, measures, arguments, disk=False):
        rounds = [self.round(arguments, disk) for _ in range(ROUNDS)]
        for measure in measures:
            ratios = [ratio(stats, measure) for stats in rounds]
            word = verdict(ratios)
            print(ROW.format(name, f"{measure.name}, {measure.unit}",
                             *(f"{value:.3f}" for value in ratios), word), flush=True)
            if word == "FAIL":
                self.bench.failures.append(
                    f"{name}: {measure.name}: {min(ratios):.3f} times that of the old binary")

    def run(self):
        options = self.bench.options
        print(ROW.format("new over old", "", *(f"round {n + 1}" for n in range(ROUNDS)),
                         f"worse: above {WORSE:g} in each"))
        traffic = ("--duration", str(options.seconds), "--warmup", str(options.warmup))
        for scenario in self.bench.chosen((*scenarios.SCENARIOS, *scenarios.KEPT)):
            cpu = Measure("CPU", "s for 100,000", scenario.cpu)
            measures = (cpu, *LATENCY) if scenario.latency_gate else (cpu,)
            timing = ("--duration", "0.1", "--warmup", "0") if scenario.setup else traffic
            self.row(scenario.name, measures, [*scenario.arguments, *timing], scenario.disk)
        if self.bench.wants("connections"):
            limit = brokers.raise_file_limit()
            count = min(scenarios.CONNECTIONS, limit - scenarios.RESERVED_FILES)
            self.row(f"{count:,} connections", (SIZE,),
                     ["conn", "-m", str(count), "--topic", "conn/%i/filter", "--duration", "1",
                      "--warmup", "1", "--source", scenarios.SOURCES])
