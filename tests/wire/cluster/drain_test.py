"""`skald ctl drain` on real nodes. tests/scripts/cluster/drain.txt has its rules."""
import sys

from tests.wire.harness import OWN, main, memory
from tests.wire.sessions.helpers import durable
from tools.testbed import READY, Cluster, ctl, equal, until
from tools.testbed.packets import connect

ELSEWHERE = 0x9C  # use another server


def answer_to_a_new_client(node):
    return node.socket().ask(connect("new")).reason


@OWN
@memory(400)
def test_a_drained_node_sends_clients_away_and_is_not_ready():
    with Cluster(ready=True) as cluster:
        client = durable(cluster.nodes[1], "kept", present=0)
        ctl(cluster.data(0), "drain", "node2")
        client.expect_end(ELSEWHERE)
        durable(cluster.nodes[2], "kept", present=1)
        until(lambda: cluster.readyz(1) == (503, "an operator is draining this node\n"), "readyz",
              READY)
        until(lambda: cluster.readyz(0)[0] == 200, "another node is ready", READY)

        cluster.kill(1)
        cluster.start(1)
        cluster.wait()
        equal(answer_to_a_new_client(cluster.nodes[1]), ELSEWHERE, "the first after a restart")
        ctl(cluster.data(0), "drain", "node2", "--off")
        until(lambda: cluster.readyz(1)[0] == 200, "it is ready again", READY)
        until(lambda: answer_to_a_new_client(cluster.nodes[1]) == 0, "it takes clients")


if __name__ == "__main__":
    sys.exit(main(globals()))
