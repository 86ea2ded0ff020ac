"""On a node without a cluster, retained publishes of QoS 0 share a later sync
(kv/host/lazy_writes.h). The simulator has the losses of power."""
import re

from tests.wire.admin.served import Served
from tests.wire.harness import OWN, folder, main
from tests.wire.messages import publish_many
from tests.wire.tenants.helpers import Lasting
from tools.testbed import Node, check, equal
from tools.testbed.packets import publish


def change_states(broker, count):
    """Each publish is a commit of its own, because it waits for the one before."""
    watcher, writer = broker.subscriber("home/#"), broker.client()
    for number in range(count):
        writer.send(publish(f"home/{number}", b"on", retain=True))
        watcher.next()
    return writer


def retained(broker, count):
    reader = broker.subscriber("home/#")
    return {reader.next().topic for _ in range(count)}


@OWN
def test_they_are_visible_at_once_and_cost_few_syncs():
    with Served("") as broker:
        def syncs():
            text = broker.metrics_page()
            return sum(map(float, re.findall(r"\nskald_log_sync_seconds_count.* (\S+)", text)))
        before = syncs()
        change_states(broker, 200)
        equal(len(retained(broker, 200)), 200)
        check(syncs() - before < 50, f"{syncs() - before} syncs")


@OWN
def test_an_orderly_stop_loses_none():
    with folder() as place:
        with Node(arguments=("--port", "0", "--data", place)) as broker:
            change_states(broker, 20)
        with Node(arguments=("--port", "0", "--data", place)) as broker:
            equal(len(retained(broker, 20)), 20)


@OWN
def test_an_ack_covers_those_before_it():
    with Lasting("") as broker:
        equal(publish_many(change_states(broker, 20), "home/promised", [b"x"], retain=True), [0])
        broker.kill()
        equal(len(retained(broker, 21)), 21)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
