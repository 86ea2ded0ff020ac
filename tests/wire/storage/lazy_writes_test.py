"""On a node without a cluster, retained publishes of QoS 0 share a later sync
(kv/host/lazy_writes.h). The simulator has the losses of power."""
import re

from tests.wire.admin.served import Served
from tests.wire.clocks import DAY, WallClock
from tests.wire.harness import OWN, folder, main
from tests.wire.messages import publish_many
from tests.wire.tenants.helpers import Lasting
from tools.testbed import Node, check, equal, until
from tools.testbed.packets import publish


def change_states(broker, count):
    """Each publish is a commit of its own, because it waits for the one before."""
    watcher, writer = broker.subscriber("home/#"), broker.client()
    for number in range(count):
        writer.send(publish(f"home/{number}", b"on", retain=True))
        watcher.next()
    return writer


def syncs(broker):
    text = broker.metrics_page()
    return sum(map(float, re.findall(r"\nskald_log_sync_seconds_count.* (\S+)", text)))


def retained(broker, count):
    reader = broker.subscriber("home/#")
    return {reader.next().topic for _ in range(count)}


@OWN
def test_they_are_visible_at_once_and_cost_few_syncs():
    with Served("") as broker:
        before = syncs(broker)
        change_states(broker, 200)
        equal(len(retained(broker, 200)), 200)
        check(syncs(broker) - before < 50, f"{syncs(broker) - before} syncs")


@OWN
def test_their_sync_does_not_wait_by_the_wall_clock():
    """Only the node sees the step, so the kernel would let such a wait last for two days."""
    with folder() as place:
        clock = WallClock(place)
        with clock.in_force(), Served("") as broker:
            clock.step(2 * DAY)
            broker.wait_for_log("the machine's clock is 2 d 0 h")
            for _ in range(3):  # another write may bring one sync
                before = syncs(broker)
                change_states(broker, 1)
                until(lambda: syncs(broker) > before, "a sync")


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
