"""`skald ctl backup` of a cluster under load, and `skald node --restore` of what it has written."""
import contextlib
import os
import stat
import sys
import threading

from tests.wire.cluster.helpers import cluster_id, with_defaults
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.messages import acked, finish, take
from tests.wire.sessions.helpers import EXPIRY, session
from tools.testbed import READY, Node, WireError, check, ctl, equal, run, until, write_file
from tools.testbed.node import NodeConfig
from tools.testbed.packets import prop, puback, subscribe


class Load:
    """Publishers that send one QoS 1 message after the other, and know how many were acked."""

    def __init__(self, nodes):
        self.acked, self.ends = [0] * len(nodes), False
        self.threads = [threading.Thread(target=self.publish, args=(number, node))
                        for number, node in enumerate(nodes)]
        for thread in self.threads:
            thread.start()

    def publish(self, number, node):
        client = node.client()
        while not self.ends:
            acked(client, f"load/{number}", str(self.acked[number]))
            acked(client, "state/count", str(self.acked[number]), retain=True)
            self.acked[number] += 1

    def stop(self):
        self.ends = True
        for thread in self.threads:
            thread.join()


def take_all(client, last):
    """Payloads by topic, up to the one that is `last`."""
    got = {}
    while True:
        packet = client.next()
        if packet.type != 3:
            continue
        finish(client, packet)
        if packet.payload == last:
            return got
        got.setdefault(packet.topic, []).append(int(packet.payload))


def back_up_under_load(cluster, file):
    """What was acked for certain before the backup began."""
    nodes = cluster.nodes
    session(nodes[0], "away", "load/#").close()
    session(nodes[1], "member", "$share/group/job/#").close()
    session(nodes[2], "connected", "none", will=("state/will", "gone", 1, 1, b""))
    for number in range(20):
        acked(nodes[number % 3].client(), f"state/{number}", "x" * 20_000, retain=True)
    load = Load(nodes)
    until(lambda: min(load.acked) > 50, "load")
    before = list(load.acked)
    ctl(cluster.data(1), "backup", file)
    until(lambda: min(load.acked) > max(before) + 20, "the cluster still serves")
    load.stop()
    return before


def restored_is_whole(nodes, before):
    acked(nodes[0].client(), "job/1", "new")  # the routes are there before anybody comes back
    acked(nodes[1].client(), "load/new", "new")
    away = session(nodes[2], "away")
    equal(away.connack.present, 1, "session present")
    got = take_all(away, b"new")
    for number, count in enumerate(before):
        numbers = got[f"load/{number}"]
        equal(numbers, list(range(len(numbers))), f"messages of publisher {number}")
        check(len(numbers) >= count, f"{len(numbers)} messages, {count} were acked before")
    member = session(nodes[0], "member")
    equal(member.next().payload, b"new", "message for the group")
    topics = {f"state/{number}" for number in range(20)} | {"state/count", "state/will"}
    reader, seen = nodes[1].subscriber("state/#"), set()
    while seen != topics:
        seen.add(reader.next().topic)
    equal(session(nodes[1], "connected").connack.present, 1, "session present")


@slow
@OWN
@memory(400)
def test_a_loaded_cluster_becomes_a_new_one():
    with folder() as place, with_defaults(spread=True) as old, with_defaults() as new:
        file = os.path.join(place, "backup")
        old.start_all()
        until(lambda: old.has_voters(3), "three voters", READY)
        before = back_up_under_load(old, file)
        equal(stat.S_IMODE(os.stat(file).st_mode), 0o600, "mode")
        equal(os.listdir(place), ["backup"], "the file has its name, and nothing else is left")
        was = cluster_id(old.nodes[0])
        old.stop()

        new.start(0, "--restore", file)
        new.start(1)
        new.start(2)
        new.wait()
        until(lambda: new.has_voters(3), "three voters", READY)
        check(cluster_id(new.nodes[0]) != was, "it is a new cluster")
        restored_is_whole(new.nodes, before)
        new.stop()


@slow
@OWN
@memory(100)  # a message of 3 MB, retained and in a queue
def test_a_node_alone():
    with folder() as place:
        data, copy, file = (os.path.join(place, name) for name in ("data", "copy", "backup"))
        write_file(file, "an older one")
        with Node(arguments=("--port", "0", "--data", data)) as broker:
            session(broker, "away", "a").close()
            acked(broker.client(), "a", "x" * 3_000_000, retain=True)
            check("10 ranges" in ctl(data, "backup", file), "what it says")
        with Node(arguments=("--port", "0", "--data", copy, "--restore", file)) as broker:
            for client in (session(broker, "away"), broker.subscriber(("a", 1))):
                equal(len(client.next().payload), 3_000_000, "payload")


@OWN
def test_waiting_and_claimed_messages_of_a_group_are_restored():
    with folder() as place:
        data, copy, file = (os.path.join(place, name) for name in ("data", "copy", "backup"))
        options = {"clean": False, "properties": EXPIRY + prop(0x21, 2)}
        with Node(arguments=("--port", "0", "--data", data)) as broker:
            member = broker.client("member", **options)
            equal(member.ask(subscribe(1, ("$share/group/job", 2))).codes, [2], "SUBACK")
            for number in range(10):
                acked(broker.client(), "job", str(number), 1 + number % 2)
            equal({member.next().qos, member.next().qos}, {1, 2}, "two are claimed")
            ctl(data, "backup", file)
        with Node(arguments=("--port", "0", "--data", copy, "--restore", file)) as broker:
            acked(broker.client(), "job", "10")
            got = take(broker.client("member", **options), 11)
            equal(sorted(map(int, got)), list(range(11)), "jobs")


QUEUES = """
[[queue]]
name = "jobs"
filter = "load/#"
max_deliveries = 1
dead_letters = "dead"
[[queue]]
name = "dead"
filter = "none"
"""


def reject_all(worker):
    with contextlib.suppress(WireError):  # until the node is killed
        while True:
            worker.send(puback(worker.next().packet_id, 0x80))


@OWN
def test_dead_letters_on_their_way_are_restored():
    with folder() as place:
        config, file = NodeConfig(place, 1), os.path.join(place, "backup")
        config.write(preamble=QUEUES)
        broker = Node(arguments=("--config", config.path))
        worker = threading.Thread(target=reject_all, args=[broker.subscriber(("$queue/jobs", 1))])
        worker.start()
        watcher, load = broker.subscriber(("$queue/dead", 1)), Load([broker])
        try:
            watcher.next()  # dead letters have begun to move
            missing = set(range(load.acked[0]))
            ctl(config.data, "backup", file)
        finally:
            load.stop()
            broker.kill()
            worker.join()
        with Node(arguments=("--port", "0", "--data", place + "/new", "--restore", file)) as broker:
            client = broker.subscriber(("$queue/jobs", 1), ("$queue/dead", 1))
            while missing:
                packet = client.next()
                finish(client, packet)
                missing.discard(int(packet.payload))


def refused(file, data):
    code, _, error = run("node", "--port", "0", "--data", data, "--restore", file)
    equal(code, 1, "exit code")
    return error


@OWN
def test_refusals():
    with folder() as place:
        data, copy, file = (os.path.join(place, name) for name in ("data", "copy", "backup"))
        with Node(arguments=("--port", "0", "--data", data)) as broker:
            session(broker, "away", "a").close()
            ctl(data, "backup", file)
            check("/none/" in ctl(data, "backup", "/none/backup", fails=True), "no such folder")
        check("holds data" in refused(file, data), "a directory in use")
        check("No such file" in refused(file + "x", copy), "no file")
        with open(file, "rb+") as cut:
            cut.truncate(os.path.getsize(file) - 1)
        check("truncated" in refused(file, copy), "a file that was cut")
        check("not a Skald backup" in refused(os.path.join(data, "NODE"), copy), "another file")
        check(not os.path.exists(copy), "nothing was written")
        code, _, error = run("node", "--port", "0", "--memory", "--restore", file)
        check(code == 1 and "data directory" in error, "in memory")
        with Node(arguments=("--port", "0", "--data", data)) as broker:
            equal(session(broker, "away").connack.present, 1, "it still has its sessions")


if __name__ == "__main__":
    sys.exit(main(globals()))
