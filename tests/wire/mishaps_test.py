"""Commands of operators that meet a fault, or each other."""
import os
import sys
from concurrent import futures

from cluster import Cluster
from ctl_test import READY, ask, ctl, goes_on
from harness import Skip, brokers, check, elapse, main, memory, until
from members_test import id_of, inbox_ranges
from node_test import run

OWN = brokers(None)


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
        check("1 of them silent" in ctl(cluster.data(0), "remove", "node2"), "the warning")
        until(lambda: all(one["voters"] == [first] and one["leader"] == first
                          for one in ask(cluster.data(0), "ranges")), "node1 has all", 2 * READY)
        until(lambda: goes_on(cluster.nodes[:1]), "service goes on", READY)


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


def members(cluster):
    try:
        with open(os.path.join(cluster.data(0), "MEMBERS"), encoding="ascii") as file:
            return file.read()
    except FileNotFoundError:
        return ""


@OWN
@memory(400)
def test_ranges_are_split_while_backups_begin():
    with Cluster() as cluster, futures.ThreadPoolExecutor() as other_operator:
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


@OWN
@memory(400)
def test_a_library_that_fails_is_shown_as_off():
    library = os.environ.get("BAD_BALANCER_LIBRARY")
    if library is None:
        raise Skip("BAD_BALANCER_LIBRARY does not name it")
    with Cluster(start=False) as cluster:
        with open(cluster.config(0), "a", encoding="ascii") as file:
            file.write(f'balancer_libraries = ["{library}"]\n')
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
        with open(cluster.config(0), "a", encoding="ascii") as file:
            file.write('balancer_libraries = ["missing.so"]\n')
        code, _, error = run("node", "--check", "--config", cluster.config(0))
        check(code == 0 and "warning" in error and "missing.so" in error, f"{code}: {error}")


if __name__ == "__main__":
    sys.exit(main(globals()))
