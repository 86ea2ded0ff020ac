"""A node whose clock is wrong goes on with the time of the others: nothing expires early, nothing
late."""
import sys

from tests.wire.clocks import WallClock, wrong_clock
from tests.wire.harness import OWN, folder, main, preloaded, slow
from tests.wire.messages import acked, take
from tests.wire.sessions.helpers import durable, leaves, stays
from tools.testbed import LONG, READY, Cluster, elapse, equal, run, until
from tools.testbed.links import Links
from tools.testbed.packets import prop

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
        cluster.nodes[2].wait_for_log("clock of this node is (1 h 0 min|59 min .*) ahead")
        until(cluster.has_spread_leaders, "the leaders are spread", READY)
        kept = [durable(cluster.nodes[1], f"s{number}").connack.present
                for number in range(SESSIONS)]
        equal(kept, [1] * SESSIONS, "session present")


def problems_of(data):
    return run("ctl", "--data", data, "problems")[1]


@slow
@OWN
def test_a_jump_of_the_time_since_boot_expires_no_message():
    with folder() as place, Cluster(start=False, spread=True) as cluster:
        clock = WallClock(place)
        cluster.start(0)
        cluster.start(1)
        with clock.in_force():
            cluster.start(2)
        cluster.wait()
        leaves(cluster.nodes[2], "reader", "a")
        clock.step(300, since_boot=300)
        until(lambda: 'clock_wrong "node3"' in problems_of(cluster.data(0)), "it is named", LONG)
        writer = cluster.nodes[0].client("writer")
        for number in range(10):
            acked(writer, "a", b"%d" % number, properties=prop(0x02, 200))
        equal(len(take(stays(cluster.nodes[2], "reader"), 10)), 10, "messages")


if __name__ == "__main__":
    sys.exit(main(globals()))
