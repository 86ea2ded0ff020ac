"""This release and `skald-trial`, which supports one level more (docs/guides/upgrades.md)."""
import os
import random
import shutil
import socket
import socketserver
import sys
import threading

from tests.tools.deploy.load import Load
from tests.upgrade.releases import LEVEL, OLDEST, answers, await_level, expect_refusal, roll, stop
from tests.wire.auth.guarded import user
from tests.wire.cluster.helpers import metrics
from tests.wire.harness import OWN, folder, main, memory, slow
from tools.testbed import READY, Cluster, Node, ask, check, ctl, equal, run, until
from tools.testbed.packets import PUBACK, publish

NEXT = LEVEL + 1
AT_OLDEST = {"node.founding_level": OLDEST}


def trial():
    return os.path.join(os.path.dirname(Node.program), "tests", "upgrade", "skald-trial")


@slow
@OWN
def test_a_single_node_and_its_backups():
    with folder() as place:
        data, backup = os.path.join(place, "data"), os.path.join(place, "backup")

        def start(program=None, restores=False, wait=True, env=None):
            if restores:
                shutil.rmtree(data, ignore_errors=True)
            return Node(arguments=("--port", "0", "--data", data,
                                   *(("--restore", backup) if restores else ())),
                        program=program, wait=wait, env=env)

        def has_data(node, level):
            equal(node.subscriber("kept").next().payload, b"value", "the retained message")
            await_level(data, level)

        with start(trial(), env={"node.founding_level": LEVEL}) as node:
            equal(node.client().ask(publish("kept", "value", 1, 1, retain=True)).type, PUBACK)
            until(lambda: f"level     {LEVEL}; a raise to {NEXT} waits" in ctl(data, "status"),
                  "status")
            ctl(data, "backup", backup)
        for program, restores in ((None, False), (None, True), (trial(), True), (None, False)):
            with start(program, restores) as node:
                has_data(node, LEVEL)
                answers(data, "supports only level", NEXT + 1 if program else NEXT, fails=True)

        node = start(trial())
        check(f"the level is {NEXT} now" in ctl(data, "level", str(NEXT)), "the answer")
        node.kill()  # the raise is only in the log, and most ranges have not followed
        expect_refusal(start(wait=False))
        with start(trial()) as node:
            has_data(node, NEXT)
            answers(data, "already", NEXT)
            answers(data, "cannot be lowered", LEVEL, fails=True)
            ctl(data, "backup", backup)
        expect_refusal(start(wait=False))
        expect_refusal(start(restores=True, wait=False))
        with start(trial(), restores=True) as node:
            has_data(node, NEXT)


@OWN
def test_no_cluster_is_founded_below_the_oldest_level():
    code, _, error = run("node", "--check", env={"SKALD_NODE__FOUNDING_LEVEL": str(OLDEST - 1)})
    check(code == 1 and f"must be 0, or at least {OLDEST}" in error, error)


@OWN
def test_ctl_changes_nothing_on_a_node_before_the_previous_release():
    class Relay(socketserver.StreamRequestHandler):
        """Hides the node's supported level, which then counts as the oldest."""

        def handle(self):
            head = self.rfile.read(4)
            with socket.socket(socket.AF_UNIX) as node, node.makefile("rb") as answer:
                node.connect(f"{place}/data/ctl")
                node.sendall(head + self.rfile.read(int.from_bytes(head)))
                self.wfile.write(answer.read().replace(b"supported_level", b"another_unknown"))

    with (folder() as place, Node(arguments=("--port", "0", "--data", f"{place}/data")),
          socketserver.UnixStreamServer(f"{place}/ctl", Relay) as relay):
        threading.Thread(target=relay.serve_forever).start()
        try:
            for words in (("user", "add", "ann"), ("ban", "client", "x", "--dry-run"),
                          ("erase", "--user", "ann", "--yes"), ("send", "lamp", "a", "on")):
                said = ctl(place, *words, fails=True)
                check("use the `skald ctl` of that release" in said, f"{words}: {said}")
            equal(ask(place, "users")["users"], [], "users")
        finally:
            relay.shutdown()


@slow
@OWN
@memory(400)
def test_joining_keeps_the_level_of_the_cluster():
    """The third node has run alone at the newest level, and gives up its empty ranges."""
    with Cluster(loops=1, admin=True, start=False) as cluster:
        with Node(arguments=("--port", "0", "--data", cluster.data(2))):
            await_level(cluster.data(2), LEVEL)
        for index, env in enumerate((AT_OLDEST, None, None)):
            cluster.configure(index, cluster.seeds[:1])
            cluster.start(index, env=env)
            cluster.wait_until_ready(READY)
            ctl(cluster.data(0), "ban", "client", f"client-{index}")  # the cluster holds data
        until(lambda: cluster.has_voters(3), "three voters", READY)
        for index in range(3):
            answers(cluster.data(index), f"the level is {OLDEST}; all nodes support level {LEVEL}")
        answers(cluster.data(1), f"the level is {LEVEL}", LEVEL)
        for index in range(3):
            await_level(cluster.data(index), LEVEL)


def upgrade(cluster, load):
    first = cluster.data(0)
    for program in (trial(), None):
        roll(cluster, program)
        load.verify()
    roll(cluster, trial(), (0, 1))
    answers(first, f"node3 supports only level {LEVEL}", NEXT, fails=True)
    stop(cluster, 2)
    answers(first, "node3 does not answer", NEXT, fails=True)
    roll(cluster, trial(), (2,))
    answers(first, f"the level is {LEVEL}; all nodes support level {NEXT}")
    load.verify()

    answers(first, f"the level is {NEXT}", NEXT)
    for index in range(3):
        await_level(cluster.data(index), NEXT)
        until(lambda index=index: ("skald_level", str(NEXT)) in metrics(cluster, index),
              "the metric")
    load.verify()

    stop(cluster, 2)
    expect_refusal(cluster.start(2))
    expect_refusal(cluster.start(2, "--data", cluster.data(2) + "-blank"))
    cluster.nodes[2] = None
    roll(cluster, trial(), (2,))
    equal(len(ask(first, "nodes")), 3, "nodes")
    print("  ", load.verify())
    load.verify_away(load.acknowledged)


@slow
@OWN
@memory(400)
def test_a_release_rolls_in_back_and_in_and_is_raised_under_load():
    with Cluster(loops=1, public=True, preamble=user("load"), ready=True) as cluster:
        ports = cluster.public
        load = Load(lambda: ("127.0.0.1", random.choice(ports)), "sesame")
        try:
            upgrade(cluster, load)
        finally:
            load.running = False


if __name__ == "__main__":
    sys.exit(main(globals()))
