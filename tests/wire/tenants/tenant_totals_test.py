"""Totals of tenants hold for a cluster of three nodes, not for each of them."""
import re
import sys
import time

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import KEPT
from tests.wire.tenants.helpers import comes_in
from tools.testbed import READY, Cluster, check, equal, until
from tools.testbed.packets import QUOTA, connect, publish, subscribe


class Limited(Cluster):
    """Clients without a name are of the tenant `default`."""

    def __init__(self, **totals):
        super().__init__(admin=True, preamble="[tenant.default]\n" + "".join(
            f"{total} = {limit}\n" for total, limit in totals.items()))

    def used(self, index, total):
        """By all nodes, as this one knows it."""
        text = self.endpoint(index).metrics_page()
        found = re.search(rf'skald_tenant_used_in_cluster{{[^}}]*"{total}"[^}}]*}} (\d+)', text)
        return int(found.group(1))

    def all_know(self, total, used):
        alive = [index for index, node in enumerate(self.nodes) if node]
        until(lambda: all(self.used(index, total) == used for index in alive),
              f"all know that {total} is {used}", READY)


@slow
@OWN
@memory(400)
def test_connections():
    """TotalConnections: those of all nodes count. What clients leave on one node is free on the
    others, and so is the share of a node that was killed."""
    with Limited(TotalConnections=6) as cluster:
        clients = [[node.client(), node.client()] for node in cluster.nodes]
        cluster.all_know("TotalConnections", 6)
        for node in cluster.nodes:
            node.socket().send(connect())
        for node in cluster.nodes:
            node.wait_for_log("OUT_OF_TENANT_RESOURCE tenant=default .*connections")
            node.wait_for_log("disconnected: quota exceeded. .too many connections")
        for client in clients[0]:
            client.close()
        for node in cluster.nodes[1:]:
            check(comes_in(node), "the place of a client that has left another node")
        cluster.all_know("TotalConnections", 6)
        check(not comes_in(cluster.nodes[0]), "one too many")
        cluster.kill(1)
        cluster.all_know("TotalConnections", 3)
        for index in (0, 2, 0):
            check(comes_in(cluster.nodes[index]), "the place of a client of the killed node")
        cluster.all_know("TotalConnections", 6)
        check(not comes_in(cluster.nodes[2]), "one too many")


@slow
@OWN
@memory(400)
def test_clients_of_a_node_that_goes():
    """They find the places of their subscriptions at another node at once, whether theirs is killed
    or stopped, though their tenant has used all of TotalTransientSubscriptions."""
    names = ("a", "b", "c", "d")
    with Limited(TotalTransientSubscriptions=12) as cluster:
        def subscribes(node, reason=0):
            one = node.client()
            one.send(subscribe(1, *names))
            equal(one.next(READY).codes, [reason] * 4, "SUBACK")
        for node in cluster.nodes:
            subscribes(node)
        cluster.all_know("TotalTransientSubscriptions", 12)
        subscribes(cluster.nodes[1], QUOTA)
        cluster.kill(0)
        subscribes(cluster.nodes[1])
        cluster.start(0)
        cluster.wait()
        cluster.all_know("TotalTransientSubscriptions", 12)
        leaving = cluster.nodes[1].clients[0]
        cluster.nodes[1].process.terminate()
        while leaving.receive(READY) is not None:
            pass
        subscribes(cluster.nodes[2])
        subscribes(cluster.nodes[0])
        equal(cluster.nodes[1].ended(READY), 0, "exit code")
        cluster.nodes[1] = None
        cluster.all_know("TotalTransientSubscriptions", 12)


class Flood:
    """One publisher at each node that sends more than its tenant may."""

    BYTES = 5000

    def __init__(self, cluster):
        self.publishers = [node.client() for node in cluster.nodes]

    def accepted(self, seconds, count=3):
        """Bytes a second that the first `count` of them got through, together."""
        taken, started = 0, time.monotonic()
        while (passed := time.monotonic() - started) < seconds:
            for publisher in self.publishers[:count]:
                publisher.send(publish("t", b"x" * self.BYTES, 1, 1))
            for publisher in self.publishers[:count]:
                reason = publisher.next(READY).reason
                check(reason in (0, 0x10, QUOTA), f"PUBACK {reason}")
                taken += self.BYTES if reason != QUOTA else 0
        return taken / passed


@slow
@OWN
@memory(400)
def test_a_rate_and_persistent_sessions():
    """TotalInboundBytesPerSecond: nodes that are busy share it, and one alone has all of it.
    TotalPersistentSessions: one with three replicas is one."""
    rate = 200_000
    with Limited(TotalInboundBytesPerSecond=rate, TotalPersistentSessions=3) as cluster:
        flood = Flood(cluster)
        until(lambda: flood.accepted(1) < 1.3 * rate, "the nodes know of each other", READY)
        share = flood.accepted(5)
        check(0.6 * rate < share < 1.3 * rate, f"three nodes took {share:.0f} bytes/s of {rate}")
        until(lambda: flood.accepted(1, 1) > 0.7 * rate, "one node gets what others leave", READY)

        for number, node in enumerate(cluster.nodes):
            node.client(f"stays{number}", clean=False, properties=KEPT).close()
        cluster.all_know("TotalPersistentSessions", 3)
        for node in cluster.nodes:
            one = node.socket()
            one.send(connect("fourth", clean=False, properties=KEPT))
            equal(one.next().reason, QUOTA, "CONNACK of one too many")


if __name__ == "__main__":
    sys.exit(main(globals()))
