"""A rolling update: SIGTERM with a grace, `rebalance`, and files that reach nodes one by one."""
import contextlib
import itertools
import sys
import time

from tests.wire.cluster.helpers import Zoned, check_no_wills, metrics
from tests.wire.harness import brokers, main, memory, slow
from tests.wire.messages import KEPT
from tools.testbed import READY, Cluster, ask, check, ctl, equal, until
from tools.testbed.packets import subscribe
from tools.testbed.roamers import Roamers

CLIENTS = 300


def check_sigterm_is_paced(cluster, roamers):
    until(lambda: ask(cluster.data(2), "status")["may_fail"] == 1, "one node may stop")
    node, began = cluster.nodes[2], time.monotonic()
    node.process.terminate()
    until(lambda: cluster.readyz(2) == (503, "this node is stopping\n"), "it is not ready")
    until(lambda: ask(cluster.data(0), "status")["may_fail"] == 0, "nobody counts on it")
    equal(node.ended(30), 0, "exit code")
    roamers.wait()
    times = [at - began for at, reason in roamers.told if reason == 0x9C]
    check(len(times) > CLIENTS / 2, f"{len(times)} were told to use another server")
    check(times[CLIENTS // 2] > 0.5, "half of the clients have left at once")
    cluster.start(2)
    cluster.wait_until_ready()  # no drain is left


def check_rebalance(cluster, roamers):
    equal(roamers.counts()[2], 0, "clients of the node that was restarted")
    done = ask(cluster.data(0), "rebalance", "--rate", "200")
    roamers.wait()
    check(all(90 <= count <= 110 for count in roamers.counts()), roamers.counts())
    check(done["closed"] <= 120, f"with a Server Reference, each client moves once: {done}")


def check_files_are_compared(cluster):
    def shows(index, name, value):
        until(lambda: (name, value) in metrics(cluster, index), f"{name} is {value}", READY)
    check("differ" not in ctl(cluster.data(0), "status"), "names and addresses count")
    window = "[mqtt]\nmax_inflight = 50\n"
    cluster.configs[1].write(preamble=window)
    cluster.configs[2].write(preamble="[mqt]\nx = 1\n")
    shows(0, "skald_nodes_with_other_files", "1")
    shows(2, "skald_reload_failed", "1")
    for line in ('settings_differ "mqtt.max_inflight"', 'reload_failed "node3"'):
        until(lambda line=line: line in ctl(cluster.data(0), "status"), line, READY)
    for index in (0, 2):
        cluster.configs[index].write(preamble=window)
        ctl(cluster.data(index), "reload")
    shows(0, "skald_nodes_with_other_files", "0")
    shows(2, "skald_reload_failed", "0")


@brokers(None)
@memory(400)
def test_a_stop_finishes_the_subscribes_that_meet_the_hand_over():
    """Otherwise the Detach of their client is never committed, and its will is published."""
    with Cluster(admin=True) as cluster:
        cluster.wait_until_ready()
        status = ask(cluster.data(0), "status")
        leader = next(one["leader"] for one in status["ranges"] if one["store"] == "dist")
        index = next((i for i, one in enumerate(status["nodes"]) if one["id"] == leader), 0)
        node, other = cluster.nodes[index], cluster.nodes[index - 1]
        device = node.client("device", properties=KEPT, will=("will", b"x", 1, True, b""))
        node.process.terminate()
        with contextlib.suppress(OSError):
            for number in itertools.count():
                device.send(subscribe(1, (f"t/{number}", 1)))
                if (device.receive() or b"\xe0")[0] == 0xE0:
                    break
        device.close()
        other.client("device")
        equal(node.ended(30), 0, "exit code")
        equal(ask(cluster.data(index - 1), "retained")["messages"], [])


@slow
@brokers(None)
@memory(400)
def test_a_rolling_update():
    with Zoned(3) as cluster:
        cluster.start(0)
        until(lambda: cluster.seeds[1] in ctl(cluster.data(0), "health", fails=True),
              "it names a node that it waits for")
        ctl(cluster.data(0), "health", "--live")
        cluster.start(1)
        cluster.start(2)
        cluster.wait_until_ready()
        cluster.wait()
        equal([one["zone"] for one in ask(cluster.data(0), "nodes")],
              ["a", "b", "c"])
        with Roamers(CLIENTS, cluster.public, first=cluster.public[2]) as roamers:
            check_sigterm_is_paced(cluster, roamers)
            check_rebalance(cluster, roamers)
            check_files_are_compared(cluster)
            check_no_wills(cluster)


if __name__ == "__main__":
    sys.exit(main(globals()))
