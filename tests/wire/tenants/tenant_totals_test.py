"""Totals of tenants hold for a cluster of three nodes, not for each of them."""
import re
import sys

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.tenants.helpers import comes_in
from tools.testbed import READY, Cluster, check, equal, until
from tools.testbed.packets import QUOTA, connect, subscribe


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
    """TotalConnections: those of all nodes count, in the metrics and the log, too."""
    with Limited(TotalConnections=6) as cluster:
        clients = [[node.client(), node.client()] for node in cluster.nodes]
        cluster.all_know("TotalConnections", 6)
        for node in cluster.nodes:
            node.socket().send(connect())
        for node in cluster.nodes:
            node.wait_for_log("OUT_OF_TENANT_RESOURCE tenant=default .*connections")
            node.wait_for_log("disconnected: quota exceeded. .too many connections")
        clients[0][0].close()
        check(comes_in(cluster.nodes[1]), "the place of a client that has left another node")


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


if __name__ == "__main__":
    sys.exit(main(globals()))
