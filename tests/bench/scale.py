"""What nodes add: ./dev bench scale [table | growth | edges]

table: the busiest node of three and of nine, for each persistent message from clients on all nodes.
growth: from 3 nodes to 9 and back under load, with a kill during a move, and five minutes of rest.
edges: five edge nodes with clients are killed together.
"""
import collections

from tests.bench.across import STORED, generate, result_of
from tests.bench.brokers import raise_file_limit
from tests.bench.options import option
from tests.wire.cluster.capacity import EVEN_S, Growing, grow_and_shrink, lose_edges
from tests.wire.cluster.helpers import metrics
from tools.testbed import check, elapse, fleet, until
from tools.testbed.packets import publish

PAIRS = 900
METRICS = {"operations": "skald_store_operations_total", "sent": "skald_peer_sent_bytes_total",
           "stored": "skald_queued_bytes"}
LINE = "{:>5} {:>10} {:>9} {:>11} {:>11} {:>10}  {}"


def readings(cluster):
    elapse(2)  # the stores report once a second
    found = []
    for index in cluster.live():
        found.append(collections.Counter(cpu=cluster.nodes[index].cpu_seconds() * 1e6))
        for name, value in metrics(cluster, index):
            found[-1].update({key: float(value) for key, wanted in METRICS.items()
                              if name.split("{")[0] == wanted})
    return found


def measure(cluster, rate, seconds):
    """Prints a row. Each column is that of the node on which it is highest."""
    live, held = cluster.live(), until(cluster.is_even, "replicas are even", EVEN_S)
    before = readings(cluster)
    generators = [generate("pair", cluster.public[index], "--publishers", PAIRS // len(live),
                           "--prefix", f"p{index}", "--topic", f"pair{index}/%i",
                           "--rate", rate / len(live), "--window", 5, "--duration", seconds,
                           "--drain", 20_000, *STORED) for index in live]
    results = [result_of(one) for one in generators]
    done, after = sum(one["delivered"] for one in results), readings(cluster)
    check(not any(one["lost"] for one in results), "messages are lost")
    row = {key: max(now[key] - then[key] for now, then in zip(after, before)) / done
           for key in ("cpu", "sent", "operations")}
    row["stored"] = max(one["stored"] for one in after)
    print(LINE.format(len(live), f"{done / seconds:,.0f}", f"{row['cpu']:.0f} us",
                      f"{row['sent']:.0f}", f"{row['operations']:.2f}",
                      f"{row['stored'] / 1e6:.1f} MB", held), flush=True)
    return row


def table(options):
    print(LINE.format("nodes", "messages/s", "CPU", "bytes sent", "operations", "stored",
                      "replicas"))
    paced = {}
    for count in (3, 9):
        with Growing(count) as cluster:
            cluster.add(range(3))
            fleet.enrol(cluster.public[:3], range(options.sessions))
            cluster.nodes[0].client().ask(publish(fleet.TOPIC, "x" * 200, 1, 1))
            cluster.add(range(3, count))
            paced[count] = measure(cluster, options.rate, options.seconds)
            measure(cluster, 0, options.seconds / 3)
    print("nine beside three, at the fixed rate:",
          ", ".join(f"{key} {paced[9][key] / paced[3][key]:.2f}" for key in paced[3]))


OPTIONS = [
    option("part", "table", nargs="?", choices=("table", "growth", "edges")),
    option("--sessions", 20_000),
    option("--rate", 500, "messages a second"),
    option("--seconds", 30),
]


def main(options):
    raise_file_limit()
    if options.part == "table":
        table(options)
    elif options.part == "growth":
        grow_and_shrink(9, 3000, 300)
    else:
        print(f"the others' client waited up to {lose_edges(5):.2f} s; nothing is left to clean up")
