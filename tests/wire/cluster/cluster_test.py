"""Three nodes of one cluster: how they find each other, and what the others do without one."""
import contextlib
import random
import shutil
import sys

from tests.wire.cluster.helpers import cluster_id, with_defaults
from tests.wire.harness import OWN, main, slow
from tools.testbed import READY, elapse, equal, output, until
from tools.testbed.packets import prop

KEEPS = prop(0x11, 600)  # a session that outlives its connection


@slow
@OWN
def test_three_nodes_found_one_cluster_whatever_their_order():
    for seed in range(5):
        with with_defaults() as cluster:
            chance, passed = random.Random(seed), 0
            for delay, index in sorted((chance.uniform(0, 3), index) for index in range(3)):
                elapse(delay - passed)
                passed = delay
                cluster.start(index)
            cluster.wait()
            equal(len(set(map(cluster_id, cluster.nodes))), 1, f"clusters, seed {seed}")
            for index, node in enumerate(cluster.nodes):
                until(lambda index=index: cluster.readyz(index) == (200, "ok\n"), "ready", READY)
                equal(node.logged("clock"), [], "complaints about clocks")
            cluster.stop()


@OWN
def test_two_go_on_when_one_is_killed():
    with with_defaults() as cluster:
        cluster.start_all()
        until(lambda: cluster.has_voters(3), "three voters", READY)
        for victim in range(3):
            until(lambda: all(cluster.readyz(at)[0] == 200 for at in range(3)), "ready", READY)
            cluster.kill(victim)
            for at, node in enumerate(cluster.nodes):
                if node:  # a session with a queue needs a quorum of its range
                    node.client(f"c{victim}{at + 1}", clean=False, properties=KEEPS)
            cluster.start(victim).wait_until_it_serves()
        cluster.stop()


@slow
@OWN
def test_a_node_says_what_it_waits_for():
    with with_defaults() as cluster:
        first = cluster.start(0)
        wanted = f"waiting for {cluster.seeds[1]}, {cluster.seeds[2]}"
        until(lambda: wanted in cluster.readyz(0)[1], wanted)
        equal(cluster.readyz(0)[0], 503, "status while it waits")
        equal(first.stop(), 0, "exit code while it waits")
        cluster.start_all()
        cluster.stop()


@slow
@OWN
def test_a_seed_whose_disk_was_replaced_joins_its_old_cluster():
    with with_defaults() as cluster:
        cluster.start_all()
        before = cluster_id(cluster.nodes[0])
        until(lambda: cluster.has_voters(3), "three voters", READY)
        cluster.kill(0)
        shutil.rmtree(cluster.data(0))
        cluster.configs[0].write(seeds=cluster.seeds[:1])  # also when it is the only seed it knows
        cluster.start(0).wait_until_it_serves()
        equal(cluster_id(cluster.nodes[0]), before, "cluster")
        cluster.stop()


@contextlib.contextmanager
def alone(cluster, index):
    """The node runs without a cluster during the block."""
    cluster.configs[index].write(seeds=None)
    cluster.start(index).wait_until_it_serves()
    yield cluster.nodes[index]
    cluster.stop()
    cluster.configs[index].write(seeds=cluster.seeds)


@slow
@OWN
def test_a_node_with_data_keeps_it_and_others_join():
    with with_defaults() as cluster:
        with alone(cluster, 0) as node:
            node.client("kept", clean=False, properties=KEEPS).close()
        cluster.start_all()
        equal(len(set(map(cluster_id, cluster.nodes))), 1, "clusters")
        back = cluster.nodes[0].client("kept", clean=False, properties=KEEPS)
        equal(back.connack.present, 1, "session present")
        cluster.stop()


@slow
@OWN
def test_nodes_that_were_alone_and_hold_nothing_become_one_cluster():
    with with_defaults() as cluster:
        for index in range(3):
            with alone(cluster, index) as node:
                node.subscriber("a")  # a transient session leaves nothing behind
        cluster.start_all()
        equal(len(set(map(cluster_id, cluster.nodes))), 1, "clusters")
        cluster.stop()


@OWN
def test_equal_users_are_equal_wherever_their_files_name_them():
    with with_defaults(2) as cluster:
        user = output("passwd", "bob", "--memory", "64", "--passes", "1", "--stdin",
                      stdin="sesame\n")
        for config, gap in zip(cluster.configs, ("", "\n\n")):
            config.write(preamble=gap + user + "\n")
        cluster.start_all()
        for node in cluster.nodes:
            equal(node.logged("has other users"), [], "differences")
        cluster.stop()


@OWN
def test_nodes_of_two_environments_never_mix():
    with with_defaults(2) as cluster:
        for index, env in enumerate(("Prod", "Test")):
            cluster.start(index, env={"cluster.env": env})
        for index, node in enumerate(cluster.nodes):  # both say so
            node.wait_for_log("Prod.*Test|Test.*Prod", READY)
            equal(cluster.readyz(index)[0], 503, "status")
            cluster.kill(index)


if __name__ == "__main__":
    sys.exit(main(globals()))
