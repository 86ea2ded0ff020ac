"""Takes copies of the data directories of a cluster, and puts them back."""
import os
import shutil

from tests.wire.cluster.helpers import id_of
from tools.testbed import equal, until
from tools.testbed.packets import puback, publish


def counter_of(cluster, index, at):
    """That of node `index`, as node `at` has stored it."""
    node = id_of(cluster, index)
    try:
        with open(os.path.join(cluster.data(at), "COUNTERS"), encoding="ascii") as file:
            return max([int(line.split()[1], 16) for line in file if line.startswith(node)] or [0])
    except FileNotFoundError:
        return 0


def snapshot(cluster, index):
    shutil.copytree(cluster.data(index), cluster.data(index) + "-copy",
                    ignore=shutil.ignore_patterns("ctl", "BALLAST"))


def roll_back(cluster, index):
    shutil.rmtree(cluster.data(index))
    os.rename(cluster.data(index) + "-copy", cluster.data(index))


def kill_all(cluster):
    for index in cluster.live():
        cluster.kill(index)


def retain(node, payload):
    node.client(version=4).exchange(publish("state", payload, 1, 1, retain=True, version=4),
                                    puback(1))


def retained(node):
    return node.subscriber(("state", 1)).next().payload


def reset_all(cluster, without_counters):
    """Only the third node has `newest`. The others start, and take `later`."""
    retain(cluster.nodes[2], b"old")
    until(lambda: counter_of(cluster, 2, at=0) >= 2, "it has counted")
    kill_all(cluster)
    for index in (0, 1):
        snapshot(cluster, index)
    cluster.start_all()
    # The others use its terms again in their first starts. Its log must reach beyond the entries of
    # those, or the two logs end alike, which is gap 147.
    for _ in range(100):
        retain(cluster.nodes[2], b"newest")
    cluster.stop()
    for index in (0, 1):
        roll_back(cluster, index)
    for index in without_counters:
        os.remove(os.path.join(cluster.data(index), "COUNTERS"))
    # Each start raises their terms. If the third node had a higher one from a split vote, it would
    # win an election, and all three would be ahead of each other.
    for start in range(3):
        for index in (0, 1):
            if start:
                cluster.kill(index)
        for index in (0, 1):
            cluster.start(index)
        cluster.wait()
        # A node serves before all ranges have had their election.
        equal(retained(cluster.nodes[0]), b"old", "the retained message")
    for _ in range(20):
        retain(cluster.nodes[0], b"later")
