"""Replaces the release of running nodes, and watches their level."""
import contextlib
import signal

from tests.upgrade import stored
from tools.testbed import READY, Node, WireError, ask, check, ctl, equal, until
from tools.testbed.processes import freeze

OLDEST = 3  # kOldestLevel
LEVEL = 5  # kLevelNow
PREVIOUS = LEVEL - 1  # kPreviousLevel


def expect_refusal(node):
    equal(node.ended(READY), 1, "exit code of the older release")
    Node.started.remove(node)
    check(node.logged("later release of Skald"), f"its reason: {node.log[-3:]}")
    equal(node.port, None, "its port for clients")


def await_level(data, level):
    until(lambda: {one["level"] for one in ask(data, "ranges")} == {level}, f"level {level}", READY)


def answers(data, words, *arguments, fails=False):
    """Repeats the command, because a busy node may count as silent for a moment."""
    def says():
        with contextlib.suppress(WireError):
            return words in ctl(data, "level", *map(str, arguments), fails=fails)
        return False
    until(says, words, READY)


def stop(cluster, index):
    node, cluster.nodes[index] = cluster.nodes[index], None
    equal(node.stop(READY), 0, "exit code")


def roll(cluster, program, indexes=(0, 1, 2)):
    for index in indexes:
        if cluster.nodes[index]:
            stop(cluster, index)
        cluster.start(index, program=program)
        cluster.wait_until_ready(READY)


def read_replicas(cluster, programs):
    """Stops the nodes, reads their directories and starts them again. Returns the Items of each
    node, or None if they have stopped at different log indexes."""
    def applied(index):
        return {one["id"]: one["applied"] for one in ask(cluster.data(index), "ranges")}
    until(lambda: applied(0) == applied(1) == applied(2), "equal applied indexes", READY)
    # Only one node runs from here on, so nothing more is committed.
    for node in cluster.nodes:
        freeze(node.process.pid)
    for index, node in enumerate(cluster.nodes):
        node.process.send_signal(signal.SIGCONT)
        stop(cluster, index)
    nodes = [stored.read_directory(cluster.data(index)) for index in range(3)]
    for index, program in enumerate(programs):
        cluster.start(index, program=program)
    cluster.wait_until_ready(READY)
    if all(stored.applied_of(one) == stored.applied_of(nodes[0]) for one in nodes):
        return nodes
    return None
