"""Follows the recipes of docs/guides/time-series.md with real stores, and reads back."""
import json
import re
import shlex
import time
import tomllib

import psycopg

from tests.docs.page import blocks
from tests.mqtt.connectors.sink.real.cases import SOON, Sinking, numbers, send
from tests.mqtt.connectors.sink.real.stores import GUIDE, Influxdb, VictoriaMetrics, shown
from tests.mqtt.connectors.sink.real.targets import PASSWORD
from tools.testbed import check, equal, until
from tools.testbed.packets import publish

# Each payload, with the fields that it must give. All have tripped a store.
AWKWARD = [
    (b"21", {"value": 21}), (b"21.5", {"value": 21.5}), (b"true", {"value": 1}),
    (b'{"a":21}', {"a": 21}),
    (b'{"a":"unavailable","b":1e-3}', {"a_text": "unavailable", "b": 0.001}),
    (b'{"time":1,"timestamp":2,"topic":3}', {"time_": 1, "timestamp_": 2, "topic_2": 3}),
    (b'{"POWER":1,"Power":2}', {"POWER": 1, "Power_2": 2}),
    (b'{"switch:0":{"PM2.5":[7]}}', {"switch_0_PM2_5_0": 7}), (b"[4]", {"0": 4}),
    (b'{"large":1e21}', {"large": 1e21})]


def burst(node, payloads, topic="in/a"):
    client = node.client()
    client.send(*(publish(topic, one, 1, n + 1) for n, one in enumerate(payloads)))
    equal({client.next().reason for _ in payloads}, {0}, "acks")


def expect_points(store, measurement, wanted):
    """`wanted`: (tags, field, value) of each. Returns the points."""
    wanted = [one for one in wanted if "text_fields" not in store.keys or "_text" not in one[1]]

    def plain(points):
        return sorted((sorted(one[0].items()), one[1], one[2]) for one in points)
    until(lambda: len(store.points(measurement)) >= len(wanted), f"the {measurement} points", SOON)
    points = store.points(measurement)
    equal(plain(points), plain(wanted), measurement)
    return points


def devices(store):
    """The store must hold what the lines in the guide say."""
    names = []
    for block in blocks(GUIDE):
        if block.language != "sh" or "measurement" not in block.text:
            continue
        (keys,) = tomllib.loads(block.text.split("EOF")[1][1:])["sink"]
        words = shlex.split(block.commands()[-1].replace("\\\n", ""))
        wanted, times = [], set()
        for series, fields, stamp in map(str.split, re.findall(r"^\w.*", block.output, re.M)):
            tags = dict(re.findall(r",(\w+)=([^,]+)", series))
            wanted += [(tags, name, json.loads(value))
                       for name, value in re.findall(r"(\w+)=([^,]+)", fields)]
            times |= {int(stamp) // 10**6} if stamp.isdigit() else set()
        with Sinking(store, **{**keys, "url": store.keys["url"]}) as node:
            burst(node, [words[-1].encode()], words[words.index("--topic") + 1])
            node.until(delivered=1)
        got = {one.time_ms for one in expect_points(store, keys["measurement"], wanted)}
        check(got == times or not times and all(abs(one / 1000 - time.time()) < 600 for one in got),
              f"the times {got}")
        names.append(keys["name"])
    equal(len(names), 10, "recipes")
    return names


def line_store(store):
    topic = 'in/a b,c=d"é'
    with Sinking(store) as node:
        node.ctl("sink", "test", "out")
        burst(node, [b'{"celsius":%d.5}' % n for n in range(100)] + [b"ON", b"nan"], topic)
        node.drained()
        expect_points(store, "mqtt", [({"topic": topic}, "celsius", n + 0.5) for n in range(100)]
                      + [({"topic": topic}, "value_text", text) for text in ("ON", "nan")])
        node.change(measurement="awkward", tags=["topic", "username"])
        for n, (payload, _) in enumerate(AWKWARD):
            burst(node, [payload], f"in/{n}\\")
        node.until(delivered=len(AWKWARD), dead_letters=0)
        expect_points(store, "awkward", [({"topic": f"in/{n}%5c"}, *field)
                                         for n, (_, fields) in enumerate(AWKWARD)
                                         for field in fields.items()])
        if isinstance(store, VictoriaMetrics):
            keeps_json_from_victoria_metrics(store, node)
        else:
            node.change(measurement="words", text_fields=["value"])
            burst(node, ['"é, \\"=\\\\"'.encode()])
            node.until(delivered=1)
            expect_points(store, "words", [({"topic": "in/a"}, "value", 'é, "=\\')])
        if isinstance(store, Influxdb):
            node.change(url=store.keys["url"] + "-missing")
            node.until('database not found: \\"iot-missing', state="failing")
    return f"a burst of 100, {len(AWKWARD)} awkward payloads and {devices(store)} were read back"


def keeps_json_from_victoria_metrics(store, node):
    for n, path in enumerate(("/api/v1/import", "/api/v1/import/prometheus", "/write")):
        node.change(type="http", url=store.base + path)
        burst(node, numbers(n, n + 1))
        node.until(delivered=0, lag_messages=n + 1, error="stores none")
    node.change(measurement="kept")
    node.drained()
    expect_points(store, "kept", [({"topic": "in/a"}, "value", n) for n in range(3)])


def clickhouse(store):
    with Sinking(store) as node:
        burst(node, [b'{"celsius":\n%d.5}' % n for n in range(100)] + [b"ON", b"21"])
        node.until(delivered=100, without_rows=2, dead_letters=0)
    rows = store.query("SELECT toFloat64(time), payload.celsius::Float64 FROM readings FINAL "
                       "ORDER BY time")
    equal([celsius for _, celsius in rows], [n + 0.5 for n in range(100)], "readings by time")
    check(all(abs(at - time.time()) < 600 for at, _ in rows), f"the time {rows[0]}")
    equal(store.query("SELECT toInt32(uniqExact(time)) FROM readings"), [[100]], "times")
    return "100 readings were read back from a JSON column, each with its own time of today"


def timescaledb(store):
    (hypertable,) = shown("timescaledb", "sql")
    with Sinking(store) as node:
        burst(node, numbers(0, 100))
        node.until(delivered=100)
        store.sql("ALTER TABLE mqtt_messages DROP CONSTRAINT mqtt_messages_pkey, "
                  "ADD PRIMARY KEY (id)")  # the sink also takes this key
        burst(node, numbers(100, 200))
        node.until(delivered=200)
        store.sql("ALTER TABLE mqtt_messages DROP CONSTRAINT mqtt_messages_pkey, "
                  "ADD PRIMARY KEY (id, time);" + hypertable)
        burst(node, numbers(200, 300))
        node.until(delivered=300, dead_letters=0)
        node.change(select="SELECT '1970-01-02' AS time FROM messages")
        burst(node, [b"-1"])
        node.until(delivered=1)
    equal(store.sql("SELECT payload_json FROM mqtt_messages ORDER BY time"),
          [str(n) for n in range(-1, 300)], "rows by time")
    check(len(store.sql("SELECT show_chunks('mqtt_messages')")) >= 2, "chunks")
    return "301 rows were read back from the hypertable, one of them from 1970"


def pgbouncer(store):
    store.sql("ALTER TABLE mqtt_messages ADD settings text DEFAULT "
              "current_setting('synchronous_commit') || current_setting('statement_timeout')")
    url = f"{store.keys['url']}?user=skald&password={PASSWORD}"
    others = [psycopg.connect(url) for _ in range(4)]

    def settings_of_others():
        """Each is in a transaction, and so has a connection to the server to itself."""
        found = {one.execute("SELECT current_setting('synchronous_commit'), "
                             "current_setting('statement_timeout')").fetchone() for one in others}
        for one in others:
            one.commit()
        return found
    settings_of_others()
    with Sinking(store) as node:
        for n in range(10):
            send(node, numbers(30 * n, 30 * n + 30))
            node.until(delivered=30 * n + 30)
            equal(settings_of_others(), {("off", "0")}, "the settings of other programs")
        store.kill()
    store.start()
    equal(store.sql("SELECT settings, count(*) FROM mqtt_messages GROUP BY 1"), ["local30s|300"])
    return "300 delivered, 300 rows after a crash; other programs keep their settings"
