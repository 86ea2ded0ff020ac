"""Long trials of sinks with real targets: ./dev sinks [--only TARGET] [TRIAL...]

kills   300,000 messages on three nodes, while the sink's node and the target are killed five times
        each, and the target is once away for two minutes; for PostgreSQL also restores
bad     one bad message among 1,000; faults of all messages, a wrong password for a minute; and
        what only Kafka has
hang    a target stands still while 1 GiB fills the queue
speed   CPU and rate beside a consumer in Python; not among the default trials
"""
import argparse
import collections
import contextlib
import json
import sys
import threading
import time

from tests.mqtt.sink.real import cases
from tests.mqtt.sink.real.cases import Sinking, numbers, seen, send, sink_table
from tests.mqtt.sink.real.targets import HERE, PASSWORD, Http, Kafka, Postgresql, output
from tests.wire.admin.ctl_test import ctl
from tests.wire.certificates import Authority
from tools.testbed import Cluster, Node, Server, WireError, check, elapse, equal, until
from tools.testbed.packets import publish, user

TARGETS = {"http": Http, "postgresql": Postgresql, "kafka": Kafka}
LONG = 180


class Devices(threading.Thread):
    """Publishes rising numbers at all nodes in turn, until `wanted` are acknowledged. No number
    is sent twice, because a publish that is repeated is a new message."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.wanted, self.acked, self.ends = cluster, 0, set(), False

    def run(self):
        turn = 0
        while not self.ends:
            turn += 1
            node = self.cluster.nodes[turn % 3]
            if not node or not node.port or len(self.acked) >= self.wanted:
                elapse(0.01)
                continue
            with contextlib.suppress(WireError, OSError), contextlib.closing(node.client()) as one:
                one.send(*(publish(f"in/{n % 50}", str(turn * 500 + n).encode(), 1, n + 1)
                           for n in range(500)))
                for _ in range(500):
                    if (ack := one.next()).type == 4 and ack.reason < 0x80:
                        self.acked.add(turn * 500 + ack.packet_id - 1)


def runner(cluster):
    """The index of the node on which the sink runs well, or None."""
    data = cluster.data(next(index for index, node in enumerate(cluster.nodes) if node))
    sink = seen(data)
    return next((int(one["name"][4:]) - 1 for one in json.loads(ctl(data, "--json", "nodes"))
                 if one["id"] == sink["node"] and sink["state"] == "running"), None)


def audit(target, acked):
    ids, last, rows, late = collections.defaultdict(set), {}, target.rows(), 0
    for name, topic, payload in rows:
        number = int(payload)
        if number in acked and number not in ids:
            late += number < last.get(topic, 0)
            last[topic] = number
        ids[number].add(name)
    wrong = {"lost": len(acked - set(ids)), "out of order": late,
             "with two ids": sum(len(one) > 1 for one in ids.values()),
             "with the id of another": sum(map(len, ids.values())) - len({row[0] for row in rows})}
    words = f"{len(acked)} acknowledged, {len(rows) - len(ids)} second copies, {wrong}"
    check(not any(wrong.values()), words)
    check(len(rows) == len(ids) or not isinstance(target, Postgresql), words)
    return words


def campaign(target, count, faults):
    """Each fault comes while messages flow: "node", "target", or the seconds of an outage."""
    with Cluster(start=False, admin=True, loops=1) as cluster:
        for config in cluster.configs:
            config.write(preamble=sink_table(target))
        cluster.start_all()
        until(lambda: cluster.has_voters(3), "three voters", LONG)
        devices, share = Devices(cluster), -(-count // len(faults))
        devices.start()
        for fault in faults:
            cluster.wait_until_ready(LONG)
            while (index := runner(cluster)) is None:
                until(lambda: runner(cluster) is not None, "the sink runs", LONG)
            devices.wanted += share
            until(lambda: len(devices.acked) >= devices.wanted - share * 2 // 3, "load", LONG)
            if fault == "node":
                cluster.kill(index)
                until(lambda: runner(cluster) is not None, "another node takes over", LONG)
                cluster.start(index)
            else:
                target.kill()
                elapse(0.5 if fault == "target" else fault)
                target.start()
            until(lambda: len(devices.acked) >= devices.wanted, "acks", LONG)
        devices.ends = True
        devices.join()
        cluster.wait_until_ready(LONG)
        until(lambda: [one["waiting"] + one["claimed"] for one in json.loads(
            ctl(cluster.data(0), "--json", "queues"))["queues"]] == [0, 0], "empty queues", LONG)
    return audit(target, devices.acked)


def kills(target):
    words = campaign(target, 300_000, ["node", "target"] * 3 + [120] + ["node", "target"] * 2)
    if not isinstance(target, Postgresql):
        return words
    cases.restored(target)
    return words + "; after restores, each message is there once"


def only_kafka(target):
    target.clear(**{"max.message.bytes": "10000"})  # less than a batch
    tls = {"url": f"kafkas://127.0.0.1:{target.tls_port}", "key": "client_id"}
    with Sinking(target, **tls, ca_file=Authority(target.place, "other").file) as node:
        node.client("meter").ask(publish("in/a", b"0", 1, 1, properties=user("id", "mine")))
        node.until("certificate", state="failing")
        node.change(**tls, ca_file=target.authority.file)
        node.drained()
        (record,) = target.records()
        equal((record.key(), record.headers()[1], record.headers()[-1]),
              (b"meter", ("topic", b"in/a"), ("user.id", b"mine")))
        check(abs(record.timestamp()[1] / 1000 - time.time()) < 600, "the timestamp")
        send(node, numbers(1, 1000))
        node.drained()
        equal(cases.arrived(target), list(range(1000)))
        node.change(sasl="SCRAM-SHA-256")
        if target.library.libversion()[1] < 0x020601ff:
            node.until("cannot log in to Kafka 4 with SCRAM", state="failing")
        else:
            node.until(state="running")


def bad(target):
    cases.bad_messages(target)
    if isinstance(target, Kafka):
        only_kafka(target)
    cases.faults_of_all(target, 60)
    return (f"999 arrive and 1 is a dead letter for each of {list(target.bad)}; "
            f"0 dropped for each of {list(target.faults)}")


def hang(target):
    return f"acks until the queue was full; memory grew by {cases.hanging(target, 1024) >> 20} MB"


def measure(servers, count, wait):
    """(microseconds of CPU for a message, messages a second), until the target has all."""
    began, cpu = time.monotonic(), sum(one.cpu_seconds() for one in servers)
    output(Node.program, "bench", "pub", "-p", str(servers[0].port), "-n", "10", "-q", "1", "-s",
           "200", "-t", "in/%i", "-c", str(count // 10), "--quiet")
    wait()
    return ((sum(one.cpu_seconds() for one in servers) - cpu) * 1e6 / count,
            count / (time.monotonic() - began))


def speed(target, count=500_000):
    kind = target.keys["type"]
    if kind == "http":
        return "not measured"
    if kind == "kafka":
        keys, to = {}, (target.client["bootstrap.servers"], target.keys["topic"])
    else:
        keys = {"table": "fast", "url": target.keys["url"] + "?sslmode=disable"}
        to = (f"{keys['url']}&user=skald&password={PASSWORD}", "plain")
        target.sql("CREATE TABLE plain (topic text, qos smallint, payload bytea)")
    with Sinking(target, **keys) as node:
        def delivered():
            while node.sink()["lag_messages"]:
                elapse(0.25)  # each question costs the CPU of a thousand messages
        node.until(state="running")
        ours = measure([node], count, delivered)
        equal(node.sink()["delivered"], count, "delivered")
    with Node(arguments=("--port", "0", "--data", f"{target.place}/node")) as node, \
            Server([sys.executable, f"{HERE}/consumer.py", str(node.port), kind, *to,
                    str(count // 5)]) as consumer:
        consumer.wait_for_log("ready")
        theirs = measure([node, consumer], count // 5, lambda: consumer.wait_for_log("done", LONG))
    words = (f"sink {ours[0]:.1f} us a message, {ours[1]:.0f}/s; with paho {theirs[0]:.1f} us, "
             f"{theirs[1]:.0f}/s; ratio of CPU {ours[0] / theirs[0]:.2f}")
    check(ours[0] <= 0.2 * theirs[0] and ours[1] >= 50_000, words)
    return words


def main():
    trials = {one.__name__: one for one in (kills, bad, hang, speed)}
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("program")
    parser.add_argument("trial", nargs="*", default=["bad", "hang", "kills"])
    parser.add_argument("--only", choices=TARGETS, action="append")
    arguments = parser.parse_intermixed_args()
    if not set(arguments.trial) <= set(trials):
        parser.error("there is no such trial")
    Node.program = arguments.program
    for kind in arguments.only or TARGETS:
        with TARGETS[kind]() as target:
            for name in arguments.trial:
                target.clear()
                print(f"{kind} {name}: {trials[name](target)}", flush=True)


if __name__ == "__main__":
    main()
