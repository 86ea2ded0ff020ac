"""A cluster of the last release rolls to this build and back under load. Nothing is lost, and the
replicas of both builds hold equal data.

SKALD_BASE names the program of that release; `./dev upgrade` sets it. Without it, this build plays
both parts at level 1, with less load."""
import os
import random
import shutil
import signal
import sys

from tests.tools.deploy.load import Load
from tests.upgrade import mixed_load, stored
from tests.upgrade.levels_test import AT_LEVEL_1, await_level, expect_refusal, roll, stop
from tests.wire.admin.ctl_test import ask, ctl, manage
from tests.wire.auth.auth_test import user
from tests.wire.cluster.cluster_test import READY
from tests.wire.cluster.cross_node_delivery_test import acked
from tests.wire.harness import brokers, folder, main, memory
from tools.testbed import Cluster, Node, check, equal, free_ports, until

OWN = brokers(None)
BASE = os.environ.get("SKALD_BASE")
STEPS = 20 if BASE else 3  # of each kind of load, after each restart
COMPARED = {"inbox route", "queue route", "route tombstone", "user", "session", "subscription",
            "message", "payload", "queue header", "member", "block", "retained",
            "retained tombstone", "channel"}  # the load must leave at least these kinds


def read_replicas(cluster, programs):
    """Stops the nodes, reads their directories and starts them again. Returns the Items of each
    node, or None if they have stopped at different log indexes."""
    def applied(index):
        return {one["id"]: one["applied"] for one in ask(cluster.data(index), "ranges")}
    until(lambda: applied(0) == applied(1) == applied(2), "equal applied indexes", READY)
    # Only one node runs from here on, so nothing more is committed.
    for node in cluster.nodes:
        node.process.send_signal(signal.SIGSTOP)
    for index, node in enumerate(cluster.nodes):
        node.process.send_signal(signal.SIGCONT)
        stop(cluster, index)
    nodes = [stored.read_directory(cluster.data(index)) for index in range(3)]
    for index, program in enumerate(programs):
        cluster.start(index, program=program)
    cluster.wait_until_ready(READY)
    if all(stored.applied_of(one) == stored.applied_of(nodes[0]) for one in nodes):
        return nodes
    return None


def roll_under_load(cluster, load, mixed):
    """In, back, and in again on the first node, so that both builds apply the last commands."""
    mixed.proceed(STEPS)
    for program, indexes in ((None, (0, 1, 2)), (BASE, (0, 1, 2)), (None, (0,))):
        for index in indexes:
            roll(cluster, program, (index,))
            mixed.proceed(STEPS)
    ranges = ask(cluster.data(0), "ranges")
    manage(cluster.data(0), "split", ranges[1]["id"])
    for one in ranges[::2]:  # both builds lead
        manage(cluster.data(0), "transfer", one["id"], "node1")
    mixed.proceed(STEPS)
    print("  ", load.verify())


@OWN
@memory(400)
def test_a_cluster_rolls_in_and_back_and_its_replicas_are_equal():
    with Cluster(loops=1, admin=True, start=False) as cluster:
        ports = free_ports(3)
        for config, port in zip(cluster.configs, ports):
            config.write(port=port, preamble=user("load") + mixed_load.configuration())
        cluster.start_all(program=BASE, env=None if BASE else AT_LEVEL_1)
        cluster.wait_until_ready(READY)
        until(lambda: cluster.has_voters(3), "three voters", READY)
        load, mixed = Load(lambda: ("127.0.0.1", random.choice(ports)), "sesame"), None
        try:
            mixed = mixed_load.MixedLoad(cluster)
            roll_under_load(cluster, load, mixed)
        finally:
            load.running = False
            if mixed:
                mixed.stop()
        nodes = until(lambda: read_replicas(cluster, (None, BASE, BASE)), "a common index", 200)
        equal(stored.differences(*nodes)[:6], [], "differences between the replicas")
        equal(COMPARED - stored.kinds_of(nodes[0]), set(), "kinds that were not compared")
        print(f"   equal on 3 nodes: {sum(one.part == 'record' for one in nodes[0])} records of "
              f"{len(stored.applied_of(nodes[0]))} ranges")
        await_level(cluster.data(0), 1)
        load.verify_away(load.acknowledged)
        print("  ", mixed.verify())


@OWN
def test_the_comparison_finds_another_value_and_another_key():
    with folder() as place:
        equal(Node(arguments=("--port", "0", "--data", f"{place}/common")).stop(), 0, "exit code")

        def replica(topic, payload):
            """Of the retain range, after one more command."""
            data = shutil.copytree(f"{place}/common", f"{place}/{topic}-{payload}")
            with Node(arguments=("--port", "0", "--data", data)) as node:
                acked(node.client(), topic, payload, retain=True)
            return [one for one in stored.read_directory(data) if one.store == "retain"]

        first = replica("a", "left")
        equal(stored.differences(first, first), [], "differences from itself")
        for topic, payload in (("a", "this"), ("b", "left")):
            found = stored.differences(first, first, replica(topic, payload))
            equal({(one.key[-3:-2].decode(), one.value[-4:].decode()) for one in found
                   if stored.kind_of(one) == "retained"}, {("a", "left"), (topic, payload)})


@OWN
def test_only_data_of_level_1_goes_back_to_the_last_release():
    for level, env in ((1, AT_LEVEL_1), (2, None)):
        with folder() as place:
            with Node(arguments=("--port", "0", "--data", f"{place}/data"), env=env) as node:
                acked(node.client(), "kept", "value", retain=True)
                ctl(f"{place}/data", "backup", f"{place}/backup")
            for words in ((f"{place}/data",), (f"{place}/new", "--restore", f"{place}/backup")):
                arguments = ("--port", "0", "--data", *words)
                if BASE and level == 2:
                    expect_refusal(Node(arguments=arguments, program=BASE, wait=False))
                with Node(arguments=arguments, program=BASE if level == 1 else None) as node:
                    check(node.subscriber("kept").next().payload == b"value", "the message")
                    await_level(words[0], level)


if __name__ == "__main__":
    sys.exit(main(globals()))
