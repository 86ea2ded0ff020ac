"""A cluster that grows and shrinks under load, for cases and benchmarks."""
import collections
import os
import shutil
import threading
import time

from tools.testbed import (READY, Cluster, WireError, ask, check, ctl, elapse, equal, fleet, skald,
                           until)
from tools.testbed.packets import puback, publish, suback, subscribe, unsuback, unsubscribe
from tools.testbed.roamers import Roamers

EVEN_S = 180
SESSIONS = 64
EDGE = {"node.role": "edge"}


class Growing(Cluster):
    """Has files for `count` nodes, of which the first three are the seeds."""

    def __init__(self, count, preamble=""):
        super().__init__(count, 1, admin=True, start=False, public=True, preamble=preamble)

    def configure(self, index, seeds):
        super().configure(index, seeds[:3])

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
        said = skald("ctl", "--data", self.data(asked), "remove", self.configs[index].name,
                     timeout=EVEN_S)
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
