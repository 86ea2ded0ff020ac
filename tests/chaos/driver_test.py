"""The driver's client against scripted bytes: no sockets, no clock that matters."""

import asyncio
import datetime
import os
import random
import sys
import tempfile
import time
import unittest
from unittest import mock

from tools.chaoslib import arguments, faults, partitions, probes, skald, verdict, workloads
from tools.chaoslib.client import Connection, Store, Will
from tools.chaoslib.history import escape, make_payload, now_us, read_payload
from tools.chaoslib.record import Record
from tools.testbed import NodeConfig
from tools.testbed import packets as mqtt


class Lines:
    """A history in memory, without times."""

    several_nodes = False

    def __init__(self):
        self.lines = []
        self.acked = 0
        self.numbers = 0

    def write(self, text):
        self.lines += [line.partition(" ")[2] for line in text.splitlines()]

    def log(self, text):
        self.lines.append(text)

    def ack(self, _kind, n=1):
        self.acked += n

    def new_message(self):
        self.numbers += 1
        return self.numbers

    new_connection = new_message

    def take(self):
        lines, self.lines = self.lines, []
        return lines


class FakeTransport:
    """A transport that keeps what is written."""

    def __init__(self):
        self.data = b""

    def write(self, data):
        self.data += data

    def is_closing(self):
        return False

    def close(self):
        pass

    abort = close

    def take(self):
        data, self.data = self.data, b""
        return data


def connack(present=0, reason=0, version=5):
    return mqtt.frame(0x20, bytes((present, reason)) + (b"\0" if version == 5 else b""))


def open_connection(history, store, present=0, will=None):
    connection = Connection(history, store, store.expiry == 0, will)
    transport = FakeTransport()
    connection.connection_made(transport)
    transport.take()
    history.take()
    connection.data_received(connack(present, 0, store.version))
    return connection, transport


def asynchronous(test):
    return lambda self: asyncio.run(test(self))


class ClientTest(unittest.TestCase):
    @asynchronous
    async def test_connect_as_the_standard_writes_it(self):
        history = Lines()
        transport = FakeTransport()
        will = Will(9, "w", 1, True, 2)
        Connection(history, Store("id", 60), False, will).connection_made(transport)
        self.assertEqual(history.take(), [
            "connect c=1 id=id v=5 clean=0 exp=60 rm=100 will=9 wt=w wq=1 wr=1 wd=2"])
        payload = make_payload(9)
        self.assertEqual(transport.take(), mqtt.frame(0x10, (
            b"\0\4MQTT\5\x2c\0\x3c" + b"\x08\x11\0\0\0\x3c\x21\0\x64" + b"\0\2id"
            + b"\5\x18\0\0\0\2" + b"\0\1w" + bytes((0, len(payload))) + payload)))

    @asynchronous
    async def test_unacked_is_resent_in_order_after_a_resumed_session(self):
        history = Lines()
        store = Store("p", 60)
        first, transport = open_connection(history, store)
        one = first.publish("a", 1)
        two = first.publish("a", 2)
        three = first.publish("a", 2)
        first.flush()
        first.data_received(mqtt.pubrec(2))
        sent = transport.take()
        self.assertTrue(sent.endswith(mqtt.pubrel(2)))
        first.connection_lost(None)
        history.take()
        second, transport = open_connection(history, store, 1)
        self.assertEqual(history.take(), [
            "connack c=5 rc=0 sp=1", "repub c=5 m=%d p=1" % one, "pubrel c=5 m=%d" % two,
            "repub c=5 m=%d p=3" % three])
        sent = transport.take()
        self.assertEqual(sent[0], 0x3A)  # QoS 1 with DUP
        second.data_received(mqtt.puback(1) + mqtt.pubcomp(2))
        self.assertEqual(list(store.outgoing), [3])
        self.assertEqual(history.acked, 4)

    @asynchronous
    async def test_a_lost_session_is_forgotten(self):
        history = Lines()
        store = Store("p", 60)
        first, _ = open_connection(history, store)
        first.publish("a", 1)
        store.unreleased.add(7)
        first.connection_lost(None)
        _, transport = open_connection(history, store, 0)
        self.assertEqual((transport.take(), store.outgoing, store.unreleased), (b"", {}, set()))

    @asynchronous
    async def test_deliveries_cut_at_every_byte(self):
        payload = make_payload(77, b"padding")
        data = mqtt.publish("a b", payload, 1, 3, retain=True, dup=True,
                            properties=mqtt.prop(mqtt.MESSAGE_EXPIRY, 60))
        data += mqtt.publish("q", payload[:-1] + b"!", 2, 4)
        data += mqtt.pubrel(4)
        data += mqtt.publish("e")
        wanted = [
            "deliver c=1 m=77 t=a%20b q=1 p=3 x=60 d=1 r=1", "ack c=1 p=3",
            "deliver c=1 m=0 t=q q=2 p=4", "rec c=1 p=4", "rel c=1 p=4", "comp c=1 p=4",
            "deliver c=1 m=0 t=e q=0 e=1"]
        for cut in range(len(data)):
            history = Lines()
            connection, transport = open_connection(history, Store("s", 0))
            history.take()
            connection.data_received(data[:cut])
            connection.data_received(data[cut:])
            self.assertEqual(history.take(), wanted)
            self.assertEqual(transport.take(), mqtt.puback(3) + mqtt.pubrec(4)
                             + mqtt.pubcomp(4))

    @asynchronous
    async def test_refusals_are_no_successes(self):
        history = Lines()
        connection, _ = open_connection(history, Store("p", 60))
        acked = history.acked
        m = connection.publish("a", 2)
        connection.data_received(mqtt.frame(0x50, b"\0\1\x97"))
        self.assertEqual(history.take()[-1], "pubrec c=1 m=%d rc=151" % m)
        self.assertEqual((history.acked, connection.store.outgoing), (acked, {}))
        _, answer = connection.subscribe("f", 1)
        connection.data_received(mqtt.frame(0x90, b"\xff\xfe\0\x80"))
        self.assertEqual(await answer, 0x80)
        self.assertEqual(history.acked, acked)


class WorkloadTest(unittest.TestCase):
    def test_transient_only_leaves_nothing_behind(self):
        for transient_only in (False, True):
            world = workloads.World(Lines(), None, 1, transient_only)
            pubsub = workloads.PubSub(world)
            clients = [c.store for c in pubsub.publishers + pubsub.subscribers]
            clients += workloads.Takeovers(world).stores
            self.assertEqual(len({s.client for s in clients}), len(clients))
            self.assertEqual(any(s.expiry for s in clients), not transient_only)

    def test_only_quiet_connections_are_drained(self):
        history = Lines()
        world = workloads.World(history, None, 1)
        for received, is_open in ((0, True), (now_us() + 10**9, True), (0, False)):
            connection = type("Fake", (), {})()
            connection.last_received = received
            connection.open = is_open
            connection.history = history
            connection.number = len(world.connections)
            world.connections.add(connection)
        world.drained(1000)
        self.assertEqual(history.take(), ["drained c=0 quiet=1000"])


class PartitionTest(unittest.TestCase):
    def test_nodes_that_are_cut_off_reach_no_majority_and_the_others_reach_each_other(self):
        rng = random.Random(1)
        for name in list(partitions.SHAPES) * 20:
            for count in (3, 5):
                cut = partitions.draw(rng, count, name)
                held = cut.links if cut.field == "held" else []
                nodes = range(count)
                near = {(a, b) for a in nodes for b in nodes
                        if (a, b) not in held and (b, a) not in held}
                reached = {a: {b for b in nodes if any((a, c) in near and (c, b) in near
                                                       for c in nodes)} for a in nodes}
                for node in nodes:
                    is_cut_off = len(reached[node]) <= count // 2
                    self.assertEqual(node in cut.cut_off, is_cut_off, (name, cut.links))
                    if not is_cut_off:
                        self.assertEqual(reached[node], set(nodes) - cut.cut_off)


class Replaced:
    """Three nodes in one, of which the second is lost. It is removed when that is asked for again,
    and the new one gets its copies late."""

    def __init__(self, data):
        self.data = data
        self.nodes = [self] * 3
        self.done = []
        self.voters = [[1, 3], [1, 3], [1, 3, 4]]

    async def ask(self, what):
        if what == "ranges":
            self.done.append("asked")
            return [{"store": "inbox", "leader": 1, "voters": self.voters.pop(0)}]
        second = 4 if "start 1" in self.done else 2
        return [{"id": n, "name": "node%d" % (i + 1)} for i, n in enumerate((1, second, 3))]

    async def tell(self, *words):
        self.done.append(" ".join(map(str, words)))
        return self.done.count("remove --no-wait 2") == 2

    async def kill(self, _history, node):
        self.done.append("kill %d" % node)

    async def start_one(self, _history, node):
        assert not os.path.exists(self.data)
        self.done.append("start %d" % node)


class ProbeTest(unittest.TestCase):
    @asynchronous
    async def test_the_report_learns_of_silences_between_acks(self):
        record = Record(["1", "2"], 1)
        prober = probes.Prober(workloads.World(Lines(), None, 1), record, 1, "persistent")
        prober.store.outgoing = {1: None, 2: None, 3: None, 4: None}

        def ack_at(seconds):
            prober.stopwatch.clock = lambda: record.began + seconds
            prober.store.outgoing.popitem()
            prober.acked()

        for seconds in (1, 1.25, 3, 3.25):
            ack_at(seconds)
        self.assertEqual(record.data["waits"], [[1, 1.25, 3]])
        self.assertIsNone(prober.stopwatch.since)


class FaultTest(unittest.TestCase):
    @asynchronous
    async def test_a_replacement_lasts_until_the_new_node_has_everything(self):
        cluster = Replaced(tempfile.mkdtemp())
        world = workloads.World(Lines(), None, 1)
        scene = faults.Scene(world, cluster, faults.NoProbes(), Record(["1", "2", "3"], 1))
        await faults.befall(scene, "replacements", 1)
        self.assertEqual(cluster.done, [
            "kill 1", *["remove --no-wait 2"] * 2, "start 1", "asked", "asked", "asked"])

    @asynchronous
    async def test_fail_points_end_with_their_fault(self):
        node = skald.SkaldNode("skald", NodeConfig("nowhere", 1), None)
        node.fail_points = ["guard 8"]
        node.process = mock.Mock(poll=lambda: None)
        node.tell = mock.AsyncMock(return_value=True)
        with self.assertRaises(OSError):
            async with node.failing("sync_ms 50"):
                node.tell.assert_awaited_with("fail", "guard 8", "sync_ms 50")
                raise OSError
        node.tell.assert_awaited_with("fail", "guard 8")
        self.assertEqual(node.fail_points, ["guard 8"])


def parsed(line):
    before, sys.argv = sys.argv, ["chaos"] + line.split()
    try:
        return arguments.parse("")
    finally:
        sys.argv = before


class ArgumentsTest(unittest.TestCase):
    def test_rounds_are_kills_of_one_node_under_full_load(self):
        args = parsed("--checker c --skald s --rounds 50")
        self.assertEqual((args.minutes, args.nodes, args.rate, args.faults, args.workloads),
                         (None, 1, 4000, ["kills"], "W1,W2,W3,W4,W5,W6,W8"))

    def test_without_rounds_a_cluster_gets_every_fault_that_fits(self):
        args = parsed("--seed 1")
        self.assertEqual((args.minutes, args.nodes, args.has_links), (10, 3, True))
        kinds = {name.partition("/")[0] for name in args.faults}
        self.assertEqual(set(faults.FAULTS) - kinds, {"disks", "clocks", "problems"})
        self.assertTrue(args.workloads.endswith(",P"))

    def test_a_cluster_grows_to_five_nodes(self):
        args = parsed("--growth --rounds 50 --rate 9 --workloads W1")
        self.assertEqual((args.nodes, args.rounds, args.has_links), (5, 1, False))

    def test_an_unknown_fault_is_explained(self):
        self.assertIsNone(faults.explain("clocks/ahead"))
        self.assertIn("clocks/ahead, ", faults.explain("kills/ahead") + ", ")

    def test_other_brokers_get_what_their_commands_allow(self):
        args = parsed("--endpoints a:1,b:2 --kill-command k --pause-command p")
        self.assertEqual((args.ports, args.faults), ([1, 2], ["kills", "standstills", "outages"]))


class VerdictTest(unittest.TestCase):
    def test_a_campaign_that_did_too_little_says_so(self):
        args = parsed("--minutes 5 --faults kills,restarts --workloads W1")
        world = workloads.World(Lines(), None, 1)
        world.counts = {"drained": 1, "publishes": 100, "deliveries": 99, "kills": 8}
        world.history.acked = 5000
        self.assertEqual(verdict.too_little(args, world),
                         ["deliveries: 99 of 100", "restarts: 0 of 1"])
        world.counts["kills"] = 7
        world.history.acked = 4999
        self.assertEqual(verdict.too_little(args, world), [
            "faults: 7 of 8", "deliveries: 99 of 100", "restarts: 0 of 1",
            "acked operations: 4999 of 5000"])

    def test_a_broken_link_need_not_cause_wills(self):
        world = workloads.World(Lines(), None, 1)
        world.counts = {"drained": 1, "publishes": 24, "wills": 12, "partitions": 24}
        for shape, missing in (("link", []), ("isolated", ["wills: 12 of 24"])):
            args = parsed("--rounds 24 --nodes 3 --workloads P --faults partitions/" + shape)
            self.assertEqual(verdict.too_little(args, world), missing)


class LogTest(unittest.TestCase):
    def test_nodes_that_lost_each_other_are_told_to_the_checker(self):
        began, at = time.monotonic(), time.time() - 100
        day = datetime.datetime.fromtimestamp(at, datetime.timezone.utc)
        with tempfile.TemporaryDirectory() as folder:
            with open(os.path.join(folder, "node1.log"), "w", encoding="ascii") as file:
                for why in ("the connection is broken; the node is reachable", "it has stopped"):
                    file.write("%sZ warning cluster: lost node2 (1f, 127.0.0.1:1): %s\n" % (
                        day.replace(tzinfo=None).isoformat(timespec="milliseconds"), why))
            option, interval = skald.silences(folder)
        self.assertEqual(option, "--silence")
        since, until = map(int, interval.split("-"))
        self.assertEqual(until - since, 2_000_000)
        self.assertAlmostEqual((since + until) / 2e6, began - 100,
                               delta=0.01 + time.monotonic() - began)


class HistoryTest(unittest.TestCase):
    def test_payloads(self):
        payload = make_payload(12, b"x y")
        self.assertEqual(read_payload(payload), 12)
        for i in range(len(payload)):
            damaged = payload[:i] + bytes((payload[i] ^ 1,)) + payload[i + 1:]
            self.assertEqual(read_payload(damaged), 0, damaged)
        self.assertEqual(read_payload(b"garbage"), 0)

    def test_escape(self):
        self.assertEqual(escape("a b%\x7f/\u00e9"), "a%20b%25%7f/\u00e9")


if __name__ == "__main__":
    unittest.main()
