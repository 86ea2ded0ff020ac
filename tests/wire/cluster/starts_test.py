"""Starts that are easily got wrong. Each forms one cluster, or names the key to change."""
import os
import sys

from tests.wire.cluster.helpers import cluster_id
from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import Cluster, Node, check, ctl, equal


def expect_one_cluster(cluster):
    cluster.wait_until_ready()
    equal(len({cluster_id(node) for node in cluster.nodes}), 1, "clusters")


@slow
@OWN
def test_restore_in_the_arguments_of_all_nodes():
    with folder() as place, Cluster(start=False, admin=True) as cluster:
        data, file = os.path.join(place, "data"), os.path.join(place, "backup")
        with Node(arguments=("--port", "0", "--data", data)) as alone:
            alone.client("away", 4, clean=False)
            ctl(data, "backup", file)
        for index in range(3):
            cluster.start(index, "--restore", file)
        for index in (1, 2):
            equal(cluster.nodes[index].ended(), 1, "exit code")
            check(cluster.nodes[index].logged("--restore.*for one node only"), "the reason")
            cluster.start(index)
        cluster.wait()
        expect_one_cluster(cluster)
        equal(cluster.nodes[2].client("away", 4, clean=False).connack.present, 1, "the session")


@slow
@OWN
def test_seeds_are_names_and_host_is_an_address():
    with Cluster(start=False, admin=True, tls=False) as cluster:
        for config in cluster.configs:
            config.write(seeds=[f"localhost:{port}" for port in cluster.ports])
        cluster.start_all()
        expect_one_cluster(cluster)


@slow
@OWN
def test_a_domain_name_alone():
    """The founder may still come, so the node waits."""
    with Cluster(1, start=False, tls=False) as cluster:
        cluster.configs[0].write(seeds=[])
        node = cluster.start(0, env={"cluster.domain_name": "localhost"})
        node.wait_for_log("waiting for contact.*cluster.bootstrap.*cluster.seed_endpoints")


@slow
@OWN
def test_a_node_with_another_time_scale_is_refused_in_words():
    with Cluster(admin=True) as cluster:
        cluster.wait_until_ready()
        cluster.kill(2)
        cluster.start(2, env={"cluster.time_scale": 2}).wait_for_log(r"\[cluster\] time_scale is 1")
        check(cluster.readyz(2)[0] != 200, "it is ready")


@OWN
def test_one_cpu_means_one_loop():
    cpu = str(min(os.sched_getaffinity(0)))
    with Node(None, wrapper=("taskset", "-c", cpu)) as node:
        check(node.logged(" 1 loops, 1 workers"), "".join(node.log))


if __name__ == "__main__":
    sys.exit(main(globals()))
