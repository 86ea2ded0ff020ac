"""The checker of the soak finds each kind of violation."""
import sys

from tests.soak.checker import Checker, Receiver
from tests.wire.harness import brokers, main
from tools.testbed import check, equal


@brokers(None)
def test_each_violation_is_found():
    strict, lenient = Receiver("strict", once=True), Receiver("lenient", ordered=False)
    checker, sent = Checker(), []
    topic = checker.topic("kind", "a", "data", 20, strict, lenient)
    for _ in range(4):
        sent.append(checker.payload(topic))
        checker.acknowledged(topic)
    checker.payload(topic)  # without an ack, so it is not missed
    for payload in (*reversed(sent), *sent):
        checker.received("a", lenient, payload)
    checker.received("a", strict, sent[1])
    equal(checker.violations, [])
    for tenant, payload, words in (("a", sent[0], "later message"), ("a", sent[1], "twice"),
                                   ("b", sent[2], "for others"), ("a", sent[2][:-1], "other bytes"),
                                   ("a", b"a data 5 x", "sent it"), ("a", b"", "sent it")):
        checker.received(tenant, strict, payload)
        check(checker.violations.pop().endswith(words), words)
    equal(checker.missing(), ["data 3 for strict of a"])


if __name__ == "__main__":
    sys.exit(main(globals()))
