"""Nodes add capacity (P10): a cluster grows, shrinks and changes its counts under load."""
import collections
import os
import shutil
import subprocess
import threading
import time

from tests.wire.admin.problem_scenes import Witness
from tests.wire.cluster.commands_under_faults_test import recover
from tests.wire.cluster.rollout_test import check_no_wills
from tests.wire.harness import OWN, main, memory, slow
from tools.testbed import (READY, Cluster, Node, WireError, ask, check, ctl, elapse, equal, fleet,
                           until)
from tools.testbed.packets import puback, publish, suback, subscribe, unsuback, unsubscribe
from tools.testbed.ports import free_ports
from tools.testbed.roamers import Roamers

EVEN_S = 180
SESSIONS = 64
EDGE = {"node.role": "edge"}


class Growing(Cluster):
    """Has files for `count` nodes, of which the first three are the seeds."""

    def __init__(self, count, preamble=""):
        super().__init__(count, 1, admin=True, start=False)
        self.public = free_ports(count)
        for config, port in zip(self.configs, self.public):
            config.write(port=port, seeds=self.seeds[:3], preamble=preamble)

    def add(self, indexes, **options):
        for index in indexes:
            self.start(index, **options)
        self.wait()
        self.wait_until_ready()

    def inboxes(self):
        ranges = ask(self.data(self.live()[0]), "ranges")
        return [one for one in ranges if one["store"] == "inbox"]

    def is_even(self, voters=3):
        """If so, returns the numbers of replicas of the nodes."""
        ranges, nodes = self.inboxes(), len(self.live())
        seats = collections.Counter(node for one in ranges for node in one["voters"])
        held = sorted(seats.values())
        rests = all(len(one["voters"]) == voters and one["leader"] and not one["learners"]
                    and not one["incoming"] for one in ranges)
        return (rests and len(ranges) >= 2 * nodes and len(held) == nodes
                and held[-1] - held[0] <= 1 and held)

    def remove(self, index, asked):
        said = subprocess.run([Node.program, "ctl", "--data", self.data(asked), "remove",
                               self.configs[index].name],
                              capture_output=True, text=True, timeout=EVEN_S, check=False)
        check("may be switched off" in said.stdout and "####]" in said.stderr, said)
        self.kill(index)


class Writer:
    """Publishes to offline sessions in turn, and subscribes, on one connection that must last. At
    the end, the sessions must have every acknowledged message, once and in order."""

    def __init__(self, node):
        fleet.enrol([node.port], range(SESSIONS))
        self.node, self.acked, self.longest_s = node, 0, 0
        self._client, self._ends, self._failure = node.client("writer"), threading.Event(), None
        self._thread = threading.Thread(target=self._run, daemon=True)

    def _run(self):
        try:
            while not self._ends.wait(0.01):
                began, name = time.monotonic(), fleet.name_of(self.acked % SESSIONS)
                self._client.exchange(publish(f"fleet/{name}/command", str(self.acked), 1, 1),
                                      puback(1))
                self.acked += 1
                if self.acked % 10 == 0:
                    self._client.exchange(subscribe(2, ("other", 0)), suback(2, 0))
                    self._client.exchange(unsubscribe(3, "other"), unsuback(3, 0))
                self.longest_s = max(self.longest_s, time.monotonic() - began)
        except (OSError, WireError) as error:
            self._failure = error

    def goes_on(self):
        wanted = self.acked + 2 * SESSIONS
        until(lambda: self._failure or self.acked > wanted, "all ranges take messages", READY)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, kind, error, trace):
        self._ends.set()
        self._thread.join()
        if kind:
            return
        equal(self._failure, None, "the writer's failure")
        for number in range(SESSIONS):
            equal([int(one) for one in fleet.queued(self.node, number)],
                  list(range(number, self.acked, SESSIONS)), f"messages of session {number}")


def kill_during_a_move(cluster, index):
    node = ask(cluster.data(index), "status")["self"]
    until(lambda: any(node in one["incoming"] for one in cluster.inboxes()), "a move", EVEN_S)
    cluster.kill(index)
    cluster.add([index])


def grow_and_shrink(count, clients, rest_s):
    """Each removed node is killed as soon as `remove` returns. Only one founder stays."""
    with Growing(count) as cluster:
        cluster.add(range(3))
        with (Roamers(clients, cluster.public[:-1]) as roamers,
              Writer(cluster.nodes[2]) as writer):
            began = time.monotonic()
            cluster.add(range(3, count))
            kill_during_a_move(cluster, count - 1)
            held = until(cluster.is_even, "replicas are even", EVEN_S)
            print(f"{count} nodes hold {held} replicas after {time.monotonic() - began:.0f} s")
            check("evening out from node" in ctl(cluster.data(0), "balancers"), "the reason")
            before = [(one["id"], one["conf_ver"]) for one in cluster.inboxes()]
            elapse(rest_s)
            equal([(one["id"], one["conf_ver"]) for one in cluster.inboxes()], before, "at rest")
            for index in (0, 1, *range(3, count - 2)):
                cluster.remove(index, 2)
            check(cluster.is_even(), "three nodes have everything")
            writer.goes_on()
            roamers.wait()
            elapse(min(rest_s, 35))  # a will may be delayed by 30 s
            equal(ask(cluster.data(2), "retained", "#")["messages"], [], "wills")
        print(f"no move for {rest_s} s; back at 3 nodes, {writer.acked} acknowledged, none lost, "
              f"no will; the longest wait was {writer.longest_s:.2f} s")


@slow
@OWN
@memory(600)
def test_a_cluster_grows_and_shrinks():
    grow_and_shrink(5, 200, 0)


@slow
@OWN
@memory(600)
def test_the_count_of_voters_changes_by_command():
    def tune(count, **options):
        return ctl(cluster.data(1), "tune", "inbox.replica_cnt", "voter_count", str(count),
                   **options)
    with Growing(5) as cluster:
        cluster.start(0, env={"store.inbox.voter_count": 1})
        cluster.add(range(1, 5))
        cluster.nodes[1].wait_for_log("voter_count = 0 has no effect, because the cluster has 1")
        check("must be odd" in tune(2, fails=True), "an even count")
        with Roamers(90, cluster.public[:3]) as roamers, Writer(cluster.nodes[0]) as writer:
            until(lambda: cluster.is_even(1), "single voters spread", EVEN_S)
            for count in (3, 5, 3):
                tune(count)
                until(lambda count=count: cluster.is_even(count), f"{count} voters", EVEN_S)
                if count == 5:
                    until(lambda: ask(cluster.data(0), "status")["may_fail"] == 2, "two may fail")
                    cluster.kill(3)
                    cluster.kill(4)
                    writer.goes_on()
                    cluster.add((3, 4))
            equal(roamers.told, [], "closed clients")
            check_no_wills(cluster)


def lose_edges(count):
    """Returns the longest wait of another node's client, in seconds."""
    with Growing(3 + count) as cluster:
        edges = range(3, 3 + count)
        cluster.add(range(3))
        cluster.add(edges, env=EDGE)
        with Roamers(50 * count, cluster.public[3:]), Writer(cluster.nodes[0]) as writer:
            cluster.nodes[3].subscriber(("fleet/#", 1)).next()
            status = ask(cluster.data(0), "status")
            equal(sum(node["edge"] for node in status["nodes"]), count, "edge nodes")
            equal({(one["store"], len(one["voters"]), len(one["learners"]))
                   for one in status["ranges"]},
                  {("dist", 3, count), ("retain", 3, count), ("inbox", 3, 0)}, "replicas")
            for index in edges:
                cluster.kill(index)
            for index in range(3):
                until(lambda index=index: len(ask(cluster.data(index), "nodes")) == 3,
                      "they are forgotten", 3 * READY)
            check(not os.path.exists(f"{cluster.data(0)}/REMOVED"), "a node counts as removed")
            shutil.rmtree(cluster.data(3))
            cluster.add((3, 4), env=EDGE)  # one blank, and one with its old data
            for index in (3, 4):
                cluster.nodes[index].subscriber(("fleet/#", 0)).next()
        return writer.longest_s


@slow
@OWN
@memory(600)
def test_edge_nodes_die_together():
    lose_edges(2)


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
