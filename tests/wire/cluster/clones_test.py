"""Clones of all nodes have run apart, for a rehearsal. Then one starts with the original seeds."""
import dataclasses
import os
import re
import shutil
import sys

from tests.wire.harness import OWN, main, memory, slow
from tools.testbed import READY, Cluster, Node, check, equal, run, until
from tools.testbed.ports import free_ports


def counters(data):
    """The node's own counter, and those that it has seen."""
    with open(os.path.join(data, "COUNTERS"), encoding="ascii") as file:
        own, *seen = [line.split() for line in file if not line.startswith("crc32c")]
    return int(own[2], 16), [int(words[1], 16) for words in seen]


def rehearse(cluster):
    """Returns the directory of the third clone. It has seen higher counters than the originals'."""
    for index in range(3):
        cluster.kill(index)
        shutil.copytree(cluster.data(index), cluster.data(index) + "-original",
                        ignore=shutil.ignore_patterns("ctl"))
    highest = max(counters(cluster.data(index))[0] for index in range(3))
    while min(counters(cluster.data(2))[1], default=0) <= highest:
        before = counters(cluster.data(2))[1]
        cluster.start_all()
        until(lambda: all(now > then for now, then in zip(counters(cluster.data(2))[1], before)),
              "the clones have counted", READY)
        for index in range(3):
            cluster.kill(index)
    for index in range(3):
        os.rename(cluster.data(index), cluster.data(index) + "-clone")
        os.rename(cluster.data(index) + "-original", cluster.data(index))
    cluster.start_all()
    return cluster.data(2) + "-clone"


def start_clone(cluster, data):
    """Returns the node, and its cluster port."""
    port, = free_ports(1)
    config = dataclasses.replace(cluster.configs[2], peer_port=port, admin_port=None)
    with open(data + ".toml", "w", encoding="utf-8") as file:
        file.write(config.text().replace(config.data, data))
    return Node(arguments=("--config", data + ".toml"), wait=False), port


def stray(cluster, data):
    """Runs the clone until it has met the first two originals."""
    clone, port = start_clone(cluster, data)
    with clone:
        for index, node in enumerate(cluster.nodes[:2]):
            until(lambda: node.logged(f":{port}.*have run apart") or not node.alive(), "they meet")
            check(node.alive(), f"node{index + 1} has ended: {node.log[-1]}")
            both = rf"node{index + 1} \([^)]*\) and node3 \([^)]*:{port}\) refuse each other"
            until(lambda: re.search(both, problems(cluster, index)), "a problem names both")


def problems(cluster, index):
    return run("ctl", "--data", cluster.data(index), "--json", "problems")[1]


@slow
@OWN
@memory(400)
def test_a_clone_stops_no_original_whose_counter_has_passed_its_own():
    with Cluster(ready=True) as cluster:
        until(lambda: len(counters(cluster.data(2))[1]) == 2, "it knows the others")
        clone = rehearse(cluster)
        while counters(cluster.data(2))[0] <= counters(clone)[0] + 1:  # each start counts
            before = counters(cluster.data(2))[0]
            cluster.kill(2)
            cluster.start(2).wait_until_it_serves(READY)
            until(lambda: counters(cluster.data(2))[0] > before, "it has counted")
        cluster.wait_until_ready()
        cluster.kill(2)  # so that only the counters tell
        stray(cluster, clone)
        cluster.start(2).wait_until_it_serves(READY)
        cluster.wait_until_ready()


@slow
@OWN
@memory(400)
def test_a_clone_stops_no_node_to_which_its_original_is_connected():
    with Cluster(ready=True) as cluster:
        until(lambda: len(counters(cluster.data(2))[1]) == 2, "it knows the others")
        clone = rehearse(cluster)
        cluster.wait_until_ready()
        stray(cluster, clone)
        cluster.wait_until_ready()


@slow
@OWN
@memory(400)
def test_an_outdated_clone_ends_when_it_meets_its_original():
    with Cluster(ready=True) as cluster:
        cluster.kill(2)
        clone = cluster.data(2) + "-clone"
        shutil.copytree(cluster.data(2), clone, ignore=shutil.ignore_patterns("ctl"))
        cluster.start(2)
        until(lambda: counters(cluster.data(2))[0] > counters(clone)[0], "it has counted", READY)
        node, _ = start_clone(cluster, clone)
        equal(node.ended(READY), 1, "exit code")
        check(node.logged("is an outdated clone of a node that is running"), "".join(node.log))
        cluster.wait_until_ready()


if __name__ == "__main__":
    sys.exit(main(globals()))
