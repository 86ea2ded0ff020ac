"""Long trials of sinks with real targets: ./dev sinks [--only TARGET] [TRIAL...]

kills   300,000 messages on three nodes, while the sink's node and the target are killed five times
        each, and the target is once away for two minutes; for PostgreSQL also restores
bad     one bad message among 1,000; faults of all messages, a wrong password for a minute; and
        what only Kafka has
hang    a target stands still while 1 GiB fills the queue
recipes what docs/guides/time-series.md says of a store and of devices, read back from the store
trickle 500 readings a second, of which the store refuses 2 %, to InfluxDB or PostgreSQL 30 ms away
sparkplug  pysparkplug and Tahu by alias, with rebirths, to InfluxDB while the sink's node is killed
speed   CPU and rate beside a consumer in Python; not among the default trials

Time-series stores and PgBouncer have `recipes`, and most have `kills` with 100,000 readings.
"""
import argparse
import collections
import contextlib
import functools
import json
import sys
import tempfile
import threading
import time

from tests.mqtt.connectors.sink.real import cases, sparkplug, stores
from tests.mqtt.connectors.sink.real.cases import Sinking, numbers, seen, send, sink_table
from tests.mqtt.connectors.sink.real.targets import HERE, PASSWORD, Http, Kafka, Postgresql, output
from tests.wire.certificates import Authority
from tests.wire.harness import Skip
from tools.testbed import Cluster, Node, Server, WireError, check, ctl, elapse, equal, until
from tools.testbed.packets import puback, publish, user
from tools.testbed.relay import Relay

LONG = 180
READINGS = {
    "one field": b'{"celsius":21.5}',
    "Zigbee2MQTT": b'{"battery":97,"humidity":48.25,"last_seen":"2026-01-02T03:04:05Z",'
                   b'"linkquality":87,"power_outage_count":3,"pressure":1009.4,"temperature":21.53,'
                   b'"update":{"state":"idle"},"occupancy":false,"voltage":2985}'}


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


def audit_readings(store, acked):
    with contextlib.suppress(WireError):  # a store shows its newest points a moment later
        until(lambda: acked <= {one.value for one in store.points("mqtt")}, "all readings", 30)
    points, times = store.points("mqtt"), collections.defaultdict(set)
    for one in points:
        times[one.value].add(one.exact_time)
    wrong = {"lost": len(acked - set(times)),
             "with two times": sum(len(one) > 1 for one in times.values()),
             "in another series": sum(one.tags != {"topic": f"in/{int(one.value) % 50}"}
                                      for one in points)}
    words = f"{len(acked)} acknowledged, {len(points) - len(times)} second copies, {wrong}"
    check(not any(wrong.values()), words)
    check(len(points) == len(times) or isinstance(store, stores.VictoriaMetrics), words)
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
            if isinstance(target, stores.VictoriaMetrics):
                elapse(15)  # two faults within `resend_s` are a known gap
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
    has_lines = isinstance(target, stores.LineStore)
    return (audit_readings if has_lines else audit)(target, devices.acked)


def kills(target):
    words = campaign(target, 300_000, ["node", "target"] * 3 + [120] + ["node", "target"] * 2)
    if not isinstance(target, Postgresql):
        return words
    cases.restored(target)
    return words + "; after restores, each message is there once"


def fewer_kills(target):
    return campaign(target, 100_000, ["node", "target"] * 3)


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
        target.clear()
        node.change(select="SELECT 'rows' AS topic, value AS n FROM messages, json_each(payload)")
        send(node, [b"[1,2]"])
        node.until(delivered=1)
        equal([row[1:] for row in target.rows()], [("rows", '{"n":1}'), ("rows", '{"n":2}')])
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


def publish_noise(node, count):
    output(Node.program, "bench", "pub", "-p", str(node.port), "-n", "10", "-q", "1", "-s", "200",
           "-t", "in/%i", "-c", str(count // 10), "--quiet")


def publish_readings(payload, node, count):
    """Like publish_noise(): ten clients, each with 100 publishes in flight."""
    clients = [(node.client(), b"".join(publish(f"in/{n}", payload, 1, i + 1) for i in range(100)))
               for n in range(10)]
    acks = [puback(i + 1) for i in range(100)]
    for _ in range(count // 1000):
        for client, packets in clients:
            client.send(packets)
        for client, _ in clients:
            client.expect(*acks)


def measure(servers, count, load, wait):
    """(microseconds of CPU for a message, messages a second), until the target has all."""
    began, cpu = time.monotonic(), sum(one.cpu_seconds() for one in servers)
    load(servers[0], count)
    wait()
    return ((sum(one.cpu_seconds() for one in servers) - cpu) * 1e6 / count,
            count / (time.monotonic() - began))


def compare(target, keys, to, load, count=500_000):
    """Returns the ratio of CPU, the sink's rate, and both in words."""
    with Sinking(target, **keys) as node:
        def delivered():
            while node.sink()["lag_messages"]:
                elapse(0.25)  # each question costs the CPU of a thousand messages
        node.until(state="running")
        ours = measure([node], count, load, delivered)
        equal(node.sink()["delivered"], count, "delivered")
    with Node(arguments=("--port", "0", "--data", tempfile.mkdtemp(dir=target.place))) as node, \
            Server([sys.executable, f"{HERE}/consumer.py", str(node.port), target.keys["type"], *to,
                    str(count // 5)]) as consumer:
        consumer.wait_for_log("ready")
        theirs = measure([node, consumer], count // 5, load,
                         lambda: consumer.wait_for_log("done", LONG))
    return ours[0] / theirs[0], ours[1], (
        f"sink {ours[0]:.1f} us a message, {ours[1]:.0f}/s; with paho {theirs[0]:.1f} us, "
        f"{theirs[1]:.0f}/s; ratio of CPU {ours[0] / theirs[0]:.2f}")


def speed(target):
    if isinstance(target, Kafka):
        keys, to = {}, (target.client["bootstrap.servers"], target.keys["topic"])
    else:
        keys = {"table": "fast", "url": target.keys["url"] + "?sslmode=disable"}
        to = (f"{keys['url']}&user=skald&password={PASSWORD}", "plain")
        target.sql("CREATE TABLE plain (topic text, qos smallint, payload bytea)")
    ratio, rate, words = compare(target, keys, to, publish_noise)
    check(ratio <= 0.2 and rate >= 50_000, words)
    return words


def speed_of_readings(store):
    ratios, words = [], ""
    for name, payload in READINGS.items():
        store.clear()
        ratio, _, said = compare(store, {}, (f"{store.keys['url']}&u=skald&p={PASSWORD}", "plain"),
                                 functools.partial(publish_readings, payload))
        equal([set(one["values"][0][1:]) - {None} for one in store.query(
            "SELECT count(*) FROM mqtt, plain")], [{500_000}, {100_000}], "stored readings")
        ratios.append(ratio)
        words += f"\n  {name}: {said}"
    check(max(ratios) <= 0.3, words)
    return words


def trickle(target):
    keys = {"select": "SELECT iif(payload = 'forbidden', '1970-01-01', time) AS time, "
                      "CAST(payload AS real) AS value FROM messages"}
    if is_influxdb := isinstance(target, stores.Influxdb):
        target.query("ALTER RETENTION POLICY autogen ON iot DURATION 30d")
    with Relay(target.port) as link:
        link.forth.delay_s = link.back.delay_s = 0.015
        url = target.keys["url"].replace(str(target.port), str(link.port))
        with Sinking(target, url=url, **(keys if is_influxdb else {})) as node:
            began = time.monotonic()
            for first in range(0, 15_000, 50):
                send(node, [b"forbidden", *numbers(first + 1, first + 50)])
                elapse(max(0, began + (first + 50) / 500 - time.monotonic()))
            words = f"{node.sink()['delivered']} of 14700 good rows after 30 s"
            check(node.sink()["delivered"] >= 14_200, words)
            node.until(delivered=14_700, dead_letters=300, lag_messages=0)
    equal(len(target.points("mqtt") if is_influxdb else target.rows()), 14_700, "rows read back")
    return words + "; then all were read back, beside 300 dead letters"


def trials_of_targets():
    # It needs a package that only ./dev sinks installs.
    from tests.mqtt.connectors.sink.real import recipes
    usual = {"bad": bad, "hang": hang, "kills": kills}
    of_lines = {"recipes": recipes.line_store, "kills": fewer_kills}
    return {Http: usual, Postgresql: {**usual, "speed": speed, "trickle": trickle},
            Kafka: {**usual, "speed": speed},
            stores.Influxdb: {**of_lines, "speed": speed_of_readings, "trickle": trickle,
                              "sparkplug": functools.partial(sparkplug.kills, runner=runner)},
            stores.VictoriaMetrics: of_lines, stores.Questdb: of_lines,
            stores.Pgbouncer: {"recipes": recipes.pgbouncer, "kills": fewer_kills},
            stores.Timescaledb: {"recipes": recipes.timescaledb},
            stores.Clickhouse: {"recipes": recipes.clickhouse}}


def main():
    targets = {kind.__name__.lower(): (kind, its) for kind, its in trials_of_targets().items()}
    parser = argparse.ArgumentParser(usage=__doc__.replace("%", "%%"))
    parser.add_argument("program")
    parser.add_argument("trial", nargs="*",
                        default=["bad", "hang", "recipes", "sparkplug", "trickle", "kills"])
    parser.add_argument("--only", choices=targets, action="append")
    arguments = parser.parse_intermixed_args()
    if not set(arguments.trial) <= {name for _, trials in targets.values() for name in trials}:
        parser.error("there is no such trial")
    Node.program = arguments.program
    for title in arguments.only or targets:
        kind, trials = targets[title]
        if not set(arguments.trial) & set(trials):
            continue
        try:
            with kind() as target:
                for name in filter(trials.get, arguments.trial):
                    target.clear()
                    print(f"{title} {name}: {trials[name](target)}", flush=True)
        except Skip as why:
            print(f"{title}: skipped, {why}", flush=True)


if __name__ == "__main__":
    main()
