"""`./dev bench peers` notices each way in which a broker can fail a message, and marks the rows
in which Skald is behind. The README has the same figures as the page of benchmarks."""
import collections
import sys

from tests.bench.peers import LOADS, SCENES
from tests.bench.peers_clients import Ledger
from tests.bench.peers_clusters import CLUSTERS
from tests.bench.peers_report import DETAILS, README, Report, Row, block_of, conditions, headlines

PAYLOAD = Ledger.payload
RIGHT = [(0, PAYLOAD(0)), (1, PAYLOAD(1)), (0, PAYLOAD(2))]


def faults(acked, deliveries):
    """Of three messages for two sessions."""
    ledger = Ledger(2)
    for _ in range(3):
        ledger.send(0)
    for number in acked:
        ledger.ack(number, 1)
    for session, payload in deliveries:
        ledger.deliver(session, payload, 1)
    return {name: count for name, count in ledger.counts().items() if count and name != "sent"}


def loses(figure, skald, nats, unsynced):
    scene = {"skald": {figure: skald}, "nats": {figure: nats}, "nats-unsynced": {figure: unsynced}}
    return Report({"scene": scene}, dict.fromkeys(scene), {}).loses(Row("", "scene", figure))


def headlines_of_a_run():
    """All figures of the first broker are 4, of the second 3, and so on."""
    scene = {key: collections.defaultdict(lambda value=4 - place: value)
             for place, key in enumerate(CLUSTERS)}
    report = Report(dict.fromkeys(SCENES, scene), {key: key for key in CLUSTERS}, LOADS)
    return headlines(f"Conditions.\n\n{report.details()}").splitlines()


def processor(cpuinfo):
    return conditions("2.0.0", 2, cpuinfo).partition("Processor: ")[2]


def cases():
    every = range(3)
    yield "all arrive", faults(every, RIGHT), {}
    yield "a duplicate hides no loss", faults(every, RIGHT[:2] + RIGHT[:1]), {
        "missing": 1, "duplicates": 1}
    yield "no ack, no promise", faults([0, 1], RIGHT[:2]), {"unacked": 1}
    yield "an unacknowledged delivery hides no loss", faults([0, 1], RIGHT[1:]), {
        "missing": 1, "unacked": 1}
    for what, last in (("another session", (1, PAYLOAD(2))), ("cut", (0, PAYLOAD(2)[:-1])),
                       ("never sent", (0, PAYLOAD(4)))):
        yield what, faults(every, [*RIGHT[:2], last]), {"missing": 1, "wrong": 1}
    yield "more CPU loses", loses("cpu", 2000, 300, 9000), True
    yield "a higher rate wins", loses("rate", 2000, 300, 100), False
    yield "only a peer that syncs counts", loses("cpu", 2, 3, 1), False
    yield ("the README repeats the page; run python3 -m tests.bench.peers_report",
           block_of(README), headlines(block_of(DETAILS)))
    lines = headlines_of_a_run()
    yield "a run gives the headlines", [lines[0], lines[6], lines[-1]], [
        "|  | skald | nats | rabbitmq |", "| idle memory | **4 MB** | 3 MB | 2 MB |", "Conditions."]
    yield "a named processor", processor("model\t: 85\nmodel name\t: A  B 2GHz\n"), "A B 2GHz."
    yield "a numbered one", processor("CPU implementer\t: 0x41\nCPU part\t: 0xd0c\n"), (
        "CPU implementer 0x41, CPU part 0xd0c.")
    yield "an unknown one", processor("model name\t:\nflags\t: fpu\n"), "not recorded."


def main():
    results = [(what, got) if got != wanted else None for what, got, wanted in cases()]
    failed = [*filter(None, results)]
    for what, got in failed:
        print(f"failed: {what}: {got}")
    print(f"{len(results) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
