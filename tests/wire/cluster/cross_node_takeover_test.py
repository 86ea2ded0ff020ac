"""A takeover from a process that stands still. tests/scripts/cluster/takeover.txt has the rules."""
import os
import signal
import sys

from tests.wire.harness import OWN, main, memory
from tools.testbed import Cluster, check, equal, until
from tools.testbed.packets import PUBLISH, connect, puback, publish
from tools.testbed.processes import freeze


@OWN
@memory(400)
def test_a_node_that_stood_still_gives_nothing_new_to_a_connection_that_was_taken_over():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", 60)
        stopped, other = cluster.nodes[2], cluster.nodes[0]
        olds = [stopped.subscriber(("news", 1), name=f"moves{n}") for n in range(8)]
        publisher = other.client()
        freeze(stopped.pid)
        try:
            news = [other.socket() for _ in olds]
            for number, client in enumerate(news):
                client.send(connect(f"moves{number}"))
            for client in news:
                equal(client.next().reason, 0, "CONNACK")
            publisher.exchange(publish("news", "too new", 1, 1), puback(1))
        finally:
            os.kill(stopped.pid, signal.SIGCONT)
        for client in olds:
            while (data := client.receive()) is not None:
                check(data[0] >> 4 != PUBLISH, "a message that was published after the takeover")


if __name__ == "__main__":
    sys.exit(main(globals()))
