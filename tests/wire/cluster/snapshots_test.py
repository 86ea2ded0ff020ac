"""Data directories that are reset to snapshots (docs/guides/recovery.md)."""
import os
import shutil
import sys

from tests.wire.cluster.helpers import recover, wait_for_inbox_voters
from tests.wire.cluster.snapshots import (counter_of, kill_all, reset_all, retain, retained,
                                          roll_back, snapshot)
from tests.wire.harness import OWN, main, memory, slow
from tools.testbed import READY, Cluster, Node, check, ctl, equal, output, run, until


def problem(cluster, index, kind):
    """Waits until the node lists that problem, and returns the whole list."""
    def listed():
        text = run("ctl", "--data", cluster.data(index), "problems")[1]
        return kind in text and text
    return until(listed, kind, READY)


def copy_and_go_on(cluster):
    """Copies the directory of the third node while that is down, then lets it serve again."""
    retain(cluster.nodes[2], b"old")
    until(lambda: counter_of(cluster, 2, at=0) >= 2, "it has counted")
    cluster.kill(2)
    snapshot(cluster, 2)
    cluster.start(2).wait_until_it_serves(READY)
    retain(cluster.nodes[2], b"new")
    until(lambda: counter_of(cluster, 2, at=0) >= 3, "it has counted again")
    cluster.kill(2)


def expect_rebuild(cluster, proof):
    node = cluster.start(2)
    node.wait_until_it_serves(READY)
    check(node.logged(f"data-3 is an outdated data directory: .*{proof}"), node.log)
    wait_for_inbox_voters(cluster, (0, 1, 2))
    equal(retained(node), b"new", "the retained message")


def expect_set_aside(cluster, payload):
    backup, restored = cluster.data(2) + ".backup", cluster.data(2) + "-restored"
    advice = output("salvage", os.path.join(cluster.data(2), "outdated"), backup)
    check("start a separate node" in advice, advice)
    with Node(arguments=("--port", "0", "--data", restored, "--restore", backup)) as node:
        equal(retained(node), payload, "the data that was set aside")


@slow
@OWN
@memory(400)
def test_one_node_sets_its_outdated_data_aside_and_rebuilds():
    with Cluster() as cluster:
        copy_and_go_on(cluster)
        roll_back(cluster, 2)
        expect_rebuild(cluster, "has seen this node with a newer one")
        aside = os.path.join(cluster.data(2), "outdated")
        check(aside in problem(cluster, 0, "data_set_aside"), "the problem names the folder")
        until(lambda: aside in ctl(cluster.data(0), "journal"), "the journal names it")
        expect_set_aside(cluster, b"old")
        shutil.rmtree(aside)
        until(lambda: "data_set_aside" not in run("ctl", "--data", cluster.data(2), "problems")[1],
              "the problem ends", READY)


@slow
@OWN
@memory(400)
def test_a_copy_of_the_same_minute_is_found_by_its_log():
    with Cluster() as cluster:
        copy_and_go_on(cluster)
        shutil.copy(os.path.join(cluster.data(2), "COUNTERS"), cluster.data(2) + "-copy")
        roll_back(cluster, 2)
        expect_rebuild(cluster, "lacks entry")


@slow
@OWN
@memory(400)
def test_counters_outlive_all_nodes_unless_an_operator_deletes_them():
    with Cluster() as cluster:
        copy_and_go_on(cluster)
        roll_back(cluster, 2)
        kill_all(cluster)
        cluster.start(0)
        for proof in ("node1", "an earlier start"):
            cluster.start(2).wait_for_log(f"data-3 is an outdated data directory: .*{proof}", READY)
            problem(cluster, 2, "directory_outdated")
            cluster.kill(2)
        cluster.kill(0)
        check(not os.path.exists(os.path.join(cluster.data(2), "outdated")), "without a majority")
        for index in range(3):
            os.remove(os.path.join(cluster.data(index), "COUNTERS"))
        cluster.start_all()


def start_the_newest_last(cluster):
    reset_all(cluster, without_counters=(0, 1, 2))
    node = cluster.start(2)
    check("`skald ctl recover`" in problem(cluster, 2, "directory_ahead"), "the choices")
    check(node.port is None, "it serves")


@slow
@OWN
@memory(400)
def test_the_cluster_goes_on_with_the_newest_copy_by_recover():
    with Cluster() as cluster:
        start_the_newest_last(cluster)
        kill_all(cluster)
        node = cluster.start(2)
        node.wait_for_log("have lost: this was detected at an earlier start", READY)
        recover(cluster, 2)
        for index in (0, 1):
            shutil.rmtree(cluster.data(index))
            cluster.start(index)
        cluster.wait(READY)
        wait_for_inbox_voters(cluster, (0, 1, 2))
        equal([retained(one) for one in cluster.nodes], [b"newest"] * 3, "the retained message")
        cluster.kill(2)
        cluster.start(2).wait_until_it_serves(READY)


@slow
@OWN
@memory(400)
def test_the_newest_copy_is_emptied_by_hand():
    with Cluster() as cluster:
        start_the_newest_last(cluster)
        problem(cluster, 0, "directory_ahead")
        cluster.kill(2)
        shutil.rmtree(cluster.data(2))
        cluster.start(2).wait_until_it_serves(READY)
        wait_for_inbox_voters(cluster, (0, 1, 2))
        equal([retained(one) for one in cluster.nodes], [b"later"] * 3, "the retained message")


@slow
@OWN
@memory(400)
def test_the_newest_copy_is_kept_though_it_is_judged_outdated():
    with Cluster() as cluster:
        reset_all(cluster, without_counters=(2,))
        cluster.start(2).wait_until_it_serves(READY)
        expect_set_aside(cluster, b"newest")


if __name__ == "__main__":
    sys.exit(main(globals()))
