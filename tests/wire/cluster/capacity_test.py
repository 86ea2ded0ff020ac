"""Nodes add capacity (P10): a cluster grows and shrinks, and spreads its work."""
import shutil

from tests.wire.admin.problem_scenes import Witness
from tests.wire.cluster.capacity import EDGE, EVEN_S, SESSIONS, Growing, Writer
from tests.wire.cluster.helpers import recover
from tests.wire.harness import OWN, main, memory, slow
from tools.testbed import READY, ask, ctl, fleet, until
from tools.testbed.ports import free_ports


@slow
@OWN
@memory(400)
def test_a_node_joins_and_a_founder_is_removed():
    """tests/scripts/cluster/members.txt has more nodes, and tests/bench/scale.py more load."""
    with Growing(4) as cluster:
        cluster.start(0, env={"store.inbox.voter_count": 1})
        cluster.add((1, 2))
        cluster.nodes[1].wait_for_log("voter_count = 0 has no effect, because the cluster has 1")
        with Writer(cluster.nodes[2]) as writer:
            cluster.add([3])
            until(lambda: "evening out from node" in ctl(cluster.data(0), "balancers"),
                  "a balancer tells its reason", EVEN_S)
            until(lambda: all(len(one["voters"]) == 1 for one in cluster.inboxes()),
                  "each has one voter", EVEN_S)
            cluster.remove(0, 2)
            writer.goes_on()


def offline_clients(node):
    client = node.subscriber(("$SYS/broker/clients/disconnected", 0))
    count = int(client.next().payload)
    client.close()
    return count


@slow
@OWN
@memory(600)
def test_work_spreads_and_every_node_tells_the_truth():
    nowhere, = free_ports(1)
    tables = "".join(f'[[sink]]\nname = "s{number}"\ntype = "http"\nfilter = "in/{number}"\n'
                     f'url = "http://127.0.0.1:{nowhere}/"\n'
                     f'[[bridge]]\nname = "b{number}"\naddresses = ["127.0.0.1:{nowhere}"]\n'
                     f'topics = ["out/# out 1"]\n' for number in range(8))
    with Growing(5, tables) as cluster:
        cluster.add(range(5), env={"admin.sys_interval_s": 1})
        until(cluster.is_even, "replicas are even", EVEN_S)

        def sinks_spread():
            active = [one["node"] for one in ask(cluster.data(0), "sinks")["sinks"]
                      if one["state"] != "standby"]
            return len(active) == 8 and len(set(active)) > 1
        until(sinks_spread, "each sink runs once, on several nodes", READY)
        until(lambda: sum(bool(ask(cluster.data(index), "status")["bridge_troubles"])
                          for index in range(5)) > 1, "bridges run on several nodes", READY)
        fleet.enrol(cluster.public, range(SESSIONS))
        until(lambda: SESSIONS <= sum(map(offline_clients, cluster.nodes)) <= SESSIONS + 8,
              "$SYS adds up to the sessions, with those of the bridges", READY)

        ids = [node["id"] for node in ask(cluster.data(0), "nodes")]
        voters = [ids.index(node) for node in cluster.inboxes()[0]["voters"]]
        outsider = min(set(range(5)) - set(voters))
        for index in voters[:2]:
            cluster.kill(index)
        until(lambda: "ranges without a leader" in ctl(cluster.data(outsider), "status"),
              "a node without a copy tells of the lost quorum", READY)
        recover(cluster, outsider)
        until(lambda: all(one["leader"] for one in cluster.inboxes()), "all are recovered", READY)


@slow
@OWN
@memory(400)
def test_after_a_restore_an_edge_node_says_how_it_can_join():
    with Growing(4) as cluster:
        file = f"{cluster.folder.name}/backup"
        cluster.add(range(3))
        cluster.add([3], env=EDGE)
        ctl(cluster.data(0), "backup", file)
        for index in range(3):
            cluster.kill(index)
            shutil.rmtree(cluster.data(index))
        cluster.start(0, "--restore", file)
        for restarts in (False, True):
            if restarts:
                cluster.kill(3)
                cluster.start(3, env=EDGE)
            Witness(cluster.data(3)).sees(node_not_serving="node4: .*belongs to cluster.*restore")
        cluster.kill(3)
        shutil.rmtree(cluster.data(3))
        cluster.add([1, 2])
        cluster.add([3], env=EDGE)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
