"""A cluster on bad days without a death: see scenes.py."""
import re
import shutil
import sys

from tests.wire.cluster import scenes
from tests.wire.cluster.helpers import metrics
from tests.wire.harness import OWN, main, memory, slow
from tools.testbed import PATIENCE, READY, Client, Cluster, ask, check, ctl, equal, until
from tools.testbed.packets import PINGREQ, PINGRESP, connect, disconnect, publish, subscribe


def ready_cluster(count=3):
    cluster = Cluster(count, admin=True)
    cluster.wait_until_ready()
    return cluster


@slow
@OWN
@memory(150)
def test_a_reader_that_pauses_on_another_node_misses_nothing():
    with ready_cluster() as cluster:
        equal(scenes.slow_reader(cluster.nodes[0], cluster.nodes[2]), 0, "messages lost")


@slow
@OWN
def test_clients_that_ping_stay_while_there_is_no_majority():
    with ready_cluster() as cluster:
        equal(scenes.pings_without_a_majority(cluster, PATIENCE), 0, "clients closed")


@slow
@OWN
def test_a_disconnect_that_waits_for_a_suback_counts_though_a_reset_follows():
    with ready_cluster() as cluster:
        watcher = cluster.nodes[0].subscriber("end")
        for number in range(30):
            client = Client(cluster.nodes[0].port)
            client.ask(connect(f"c{number}", will=("end", "will", 0, False, b"")))
            client.send(subscribe(1, f"f{number}"), publish("end", "last words"), disconnect())
            client.reset()
            equal(watcher.next().payload, b"last words")
        watcher.exchange(PINGREQ, PINGRESP)


@slow
@OWN
@memory(80)
def test_retained_values_go_up_one_by_one():
    with ready_cluster() as cluster:
        equal(scenes.subscribe_while_values_count_up(cluster, 60), [], "values")


@slow
@OWN
def test_all_nodes_are_replaced_one_by_one_as_soon_as_they_are_ready():
    with ready_cluster() as cluster:
        ledger = scenes.Ledger(cluster)
        with scenes.meanwhile(ledger.write):
            for index in range(3):
                scenes.replace(cluster, index)
        check(ledger.acked, "nothing was acked")
        equal(ledger.lost(), 0, "messages lost")


@slow
@OWN
def test_five_nodes_less_two_tell_that_no_other_may_stop():
    with ready_cluster(5) as cluster:
        ctl(cluster.data(0), "tune", "inbox.replica_cnt", "voter_count", "5")
        until(lambda: ("skald_nodes_may_fail", "2") in metrics(cluster, 0), "two may fail", READY)
        check("node2 may stop" in ctl(cluster.data(0), "may-stop", "node2"), "the answer")
        cluster.kill(3)
        cluster.kill(4)
        until(lambda: ("skald_nodes_may_fail", "0") in metrics(cluster, 0), "none may fail")
        check("no quorum" in ctl(cluster.data(0), "may-stop", "node2", fails=True), "the answer")
        check(re.search(r"may fail\s+no node", ctl(cluster.data(0), "status")), "the status")


@slow
@OWN
def test_a_node_that_lost_its_disk_leaves_no_name_or_metric_twice():
    def has_forgotten_it():
        names = [node["name"] for node in ask(cluster.data(0), "nodes")]
        series = [name for name, _ in metrics(cluster, 0)]
        equal(sorted(names), sorted({*names}), "names")
        equal(sorted(series), sorted({*series}), "metrics")
        return len(names) == 3
    with ready_cluster() as cluster:
        cluster.kill(2)
        shutil.rmtree(cluster.data(2))
        cluster.start(2).wait_until_it_serves(READY)
        until(has_forgotten_it, "the old id is removed", READY)
        ctl(cluster.data(0), "drain", "node3")


if __name__ == "__main__":
    sys.exit(main(globals()))
