"""A node that starts with a wrong clock goes on with the time of the others: nothing expires early,
nothing late."""
import sys

from tests.wire.clocks import wrong_clock
from tests.wire.harness import OWN, main, preloaded, slow
from tests.wire.sessions.helpers import durable
from tools.testbed import READY, Cluster, elapse, equal, until
from tools.testbed.links import Links

SESSIONS = 24  # in all eight ranges


@slow
@OWN
def test_a_clock_that_is_wrong_by_an_hour_ends_no_session():
    """Its node comes to lead ranges, and the leader says what time it is."""
    variables = wrong_clock("+1h")
    library = variables.pop("LD_PRELOAD")
    cluster = Cluster(start=False, spread=True, hosts=Links.HOSTS)
    with Links(cluster) as links, cluster:
        cluster.start_all()
        until(cluster.has_spread_leaders, "the leaders are spread", READY)
        for number in range(SESSIONS):
            durable(cluster.nodes[0], f"s{number}").close()
        equal(cluster.nodes[2].stop(), 0, "exit code")
        cut = [direction for ends, direction in links.between.items() if 2 in ends]
        for direction in cut:
            direction.held = True
        with preloaded(library, FAKETIME_DONT_FAKE_MONOTONIC="1", **variables):
            cluster.start(2)
        elapse(1)  # its stores begin by its own clock
        for direction in cut:
            direction.held = False
        cluster.wait()
        cluster.nodes[2].wait_for_log("clock of this node is 3.* ms ahead")
        until(cluster.has_spread_leaders, "the leaders are spread", READY)
        kept = [durable(cluster.nodes[1], f"s{number}").connack.present
                for number in range(SESSIONS)]
        equal(kept, [1] * SESSIONS, "session present")


if __name__ == "__main__":
    sys.exit(main(globals()))
