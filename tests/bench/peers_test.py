"""`./dev bench peers` notices each way in which a broker can fail a message, and marks the rows
in which Skald is behind."""
import sys

from tests.bench.peers_clients import Ledger
from tests.bench.peers_report import Report, Row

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


def main():
    results = [(what, got) if got != wanted else None for what, got, wanted in cases()]
    failed = [*filter(None, results)]
    for what, got in failed:
        print(f"failed: {what}: {got}")
    print(f"{len(results) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
