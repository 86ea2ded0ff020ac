"""Commands of operators that meet a fault, or each other."""
import os
import re
import shutil
import sys
from concurrent import futures

from tests.wire.cluster.helpers import goes_on, id_of, inbox_ranges, recover, wait_for_inbox_voters
from tests.wire.harness import OWN, Skip, main, memory, slow
from tools.testbed import READY, Cluster, ask, check, ctl, elapse, read_file, run, until, write_file


@slow
@OWN
@memory(400)
def test_a_node_is_removed_when_another_has_just_died():
    """Gossip still takes the dead one for alive. It must not become the only voter of a range."""
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        first = id_of(cluster, 0)
        cluster.kill(2)
        until(lambda: not all(node["connected"] for node in ask(cluster.data(0), "nodes")),
              "node3 is missed")
        check("no quorum" in ctl(cluster.data(0), "remove", "node2", fails=True), "the refusal")
        for name in ("node3", "node2"):
            ctl(cluster.data(0), "remove", name, "--no-wait")
        until(lambda: all(one["voters"] == [first] and one["leader"] == first
                          for one in ask(cluster.data(0), "ranges")), "node1 has all", 2 * READY)
        until(lambda: goes_on(cluster.nodes[:1]), "service goes on", READY)


@slow
@OWN
@memory(400)
def test_lost_nodes_have_their_names_after_a_restart():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        until(lambda: "node2" in members(cluster) and "node3" in members(cluster), "it knows them")
        for index in range(3):
            cluster.kill(index)
        survivor = cluster.start(0)
        survivor.wait_for_log("waiting for the ranges")
        until(lambda: len(ask(cluster.data(0), "ranges")) == 10, "its stores are open", READY)
        check("node3" in ctl(cluster.data(0), "recover", fails=True), "the question names them")
        ctl(cluster.data(0), "recover", "--yes")
        survivor.wait_until_it_serves(READY)
        for name in ("node2", "node3"):
            ctl(cluster.data(0), "remove", name)
        until(lambda: len(ask(cluster.data(0), "nodes")) == 1, "one node is left", READY)
        until(lambda: "node" not in members(cluster), "they are forgotten")


@slow
@OWN
@memory(400)
def test_removed_nodes_that_come_back_together_do_not_serve():
    """They are a majority of the voters that they know."""
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        cluster.kill(1)
        cluster.kill(2)
        recover(cluster, 0)
        until(lambda: goes_on(cluster.nodes[:1]), "service goes on", READY)
        for name in ("node2", "node3"):
            ctl(cluster.data(0), "remove", name)
        until(lambda: len(ask(cluster.data(0), "nodes")) == 1, "one node is left", READY)
        expect_no_service(cluster, (1, 2))
        for index in range(3):
            cluster.kill(index)
        expect_no_service(cluster, (1, 2))  # they remember it, though nobody tells them now


def expect_no_service(cluster, indexes):
    nodes = [cluster.start(index) for index in indexes]
    for node in nodes:
        # They have met. One that has learnt of the other's removal refuses it.
        node.wait_for_log(r"connected to node|is refused: node|node[23] \(.*\) refuses")
    elapse(4)  # they would serve after 2 s
    for index, node in zip(indexes, nodes):
        check(not node.logged("Skald listens"), "it does not serve")
        check(says(cluster, index, "operator has removed this node"), "its status")


@slow
@OWN
@memory(400)
def test_dead_voters_do_not_count_in_the_metric_of_ranges_at_risk():
    with Cluster(admin=True) as cluster:

        def at_risk():
            pages = [cluster.endpoint(index).metrics_page() for index in range(2)]
            return sum(int(re.search(r"^skald_ranges_short_of_voters (\d+)", page, re.M)[1])
                       for page in pages)
        until(lambda: cluster.has_voters(3) and at_risk() == 0, "three voters", READY)
        cluster.kill(2)
        until(lambda: at_risk() == 10, "all ranges are at risk", READY)


@slow
@OWN
@memory(400)
def test_a_replacement_serves_when_the_next_node_may_stop():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        cluster.kill(2)
        shutil.rmtree(cluster.data(2))
        new = cluster.start(2)
        new.wait_until_it_serves(READY)
        if new.logged("too few voters"):
            raise Skip("this machine took more than 10 s for the copies")
        cluster.kill(1)
        until(lambda: goes_on([cluster.nodes[0], new]), "service goes on", READY)


@slow
@OWN
@memory(400)
def test_a_replaced_node_loses_its_seats_also_after_restarts():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        until(lambda: all("node3" in members(cluster, index) for index in (0, 1)), "they know it")
        for index in range(3):
            cluster.kill(index)
        shutil.rmtree(cluster.data(2))
        cluster.start_all()
        wait_for_inbox_voters(cluster, (0, 1, 2))
        until(lambda: len(ask(cluster.data(0), "nodes")) == 3,
              "the old one is known by its name and address, and so is removed", READY)


def says(cluster, index, text):
    return text in run("ctl", "--data", cluster.data(index), "status")[1]


def members(cluster, index=0):
    try:
        return read_file(os.path.join(cluster.data(index), "MEMBERS"))
    except FileNotFoundError:
        return ""


@slow
@OWN
@memory(400)
def test_ranges_are_split_while_backups_begin():
    with Cluster(spread=True) as cluster, futures.ThreadPoolExecutor() as other_operator:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        file = os.path.join(cluster.folder.name, "backup")

        def split_after(seconds, one):
            elapse(seconds)  # within the milliseconds in which the backup opens its copies
            ctl(cluster.data(1), "split", one["id"])

        for number, one in enumerate(inbox_ranges(cluster.data(1))):
            split = other_operator.submit(split_after, 0.004 * number, one)
            ctl(cluster.data(0), "backup", file)
            split.exception()  # a range that is changing its leader refuses
        check(len(inbox_ranges(cluster.data(0))) > 8, "ranges were split")


@slow
@OWN
@memory(400)
def test_a_library_that_fails_is_shown_as_off():
    library = os.environ.get("BAD_BALANCER_LIBRARY")
    if library is None:
        raise Skip("BAD_BALANCER_LIBRARY does not name it")
    with Cluster(start=False) as cluster:
        write_file(cluster.config(0), f'balancer_libraries = ["{library}"]\n', "a")
        cluster.start_all()
        name = "inbox." + library
        until(lambda: name + " is switched off" in ctl(cluster.data(0), "status"), "it is off")
        (line,) = [line for line in ctl(cluster.data(0), "balancers").splitlines() if name in line]
        check(" no " in line and "it threw: no idea" in line, f"with the reason: {line}")
        check("has failed" in ctl(cluster.data(0), "balancer", name, "on"), "it stays off")
        until(lambda: goes_on(cluster.nodes), "the node goes on", READY)


@OWN
def test_a_check_of_the_file_warns_of_a_library_that_is_missing():
    with Cluster(start=False) as cluster:
        write_file(cluster.config(0), 'balancer_libraries = ["missing.so"]\n', "a")
        code, _, error = run("node", "--check", "--config", cluster.config(0))
        check(code == 0 and "warning" in error and "missing.so" in error, f"{code}: {error}")


if __name__ == "__main__":
    sys.exit(main(globals()))
