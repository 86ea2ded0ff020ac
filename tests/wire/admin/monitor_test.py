"""How a node is seen from outside: metrics, health, $SYS, events, the service manager."""
import json
import os
import re
import signal
import socket
import sys
import time

from tests.wire import bounds
from tests.wire.admin.monitored import TENANTS, Seen, hashed, of, two_tenants, user, values_of
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, Bystander, folder, main, measured, memory, slow
from tests.wire.messages import publish_batches
from tools.testbed import (ROOT, Node, ask, check, elapse, equal, free_ports, read_file, until,
                           write_file)
from tools.testbed.packets import (PINGREQ, PINGRESP, prop, puback, publish, suback, subscribe,
                                   unsuback, unsubscribe)

FORBIDDEN = 0x87


def exposition(text):
    """{(name, labels): value} and {name: type} of Prometheus' text format, read strictly: one HELP
    and one TYPE a family, before its samples, which stand together; no series twice."""
    check(text.endswith("\n"), "the last line has no end")
    helped, types, closed, family, values = set(), {}, set(), None, {}
    label = r'[a-z_]+="(?:[^"\\\n]|\\[\\n"])*"'
    for line in text.splitlines():
        if line.startswith("# "):
            _, word, name, rest = line.split(" ", 3)
            if word == "HELP":
                check(name not in helped and rest, f"HELP: {line}")
                helped.add(name)
            else:
                equal(word, "TYPE", line)
                check(name in helped and name not in types, f"TYPE: {line}")
                check(rest in ("counter", "gauge", "histogram"), line)
                check((rest == "counter") == name.endswith("_total"), f"a counter's name: {line}")
                types[name] = rest
            closed |= {family} - {name}
            check(name not in closed, f"{name} comes back")
            family = name
            continue
        found = re.fullmatch(rf"([a-z_]+)(?:\{{({label}(?:,{label})*)\}})? ([0-9.e+-]+|\+Inf)",
                             line)
        check(found, f"a sample: {line!r}")
        name, labels, value = found.groups()
        parts = [family + end for end in ("_bucket", "_sum", "_count")]
        check(name in (parts if types.get(family) == "histogram" else [family]),
              f"a sample of {family}: {line}")
        keys = [one.split("=")[0] for one in re.findall(label, labels or "")]
        equal(len(keys), len(set(keys)), f"a label twice: {line}")
        series = (name, labels or "")
        check(series not in values, f"twice: {line}")
        values[series] = float(value)
    return values, types


# -- metrics, health

@OWN
def test_metrics_count_what_clients_do():
    with Seen() as broker:
        client = broker.subscriber(("a/#", 1), name="secret-id")
        client.send(publish("a/secret-topic", "12345", 1, 1))
        equal({client.next().type, client.next().type}, {3, 4})
        broker.until_metric(of("skald_publishes_received_total"), 1)
        values = broker.metrics()
        for name, wanted in (("skald_clients_connected", 1), ("skald_client_connects_total", 1),
                             ("skald_publishes_sent_total", 1), ("skald_subscriptions", 1),
                             ("skald_publishes_received_payload_bytes_total", 5),
                             ("skald_publishes_sent_payload_bytes_total", 5)):
            equal(values[of(name)], wanted, name)
        check(values[of("skald_received_bytes_total")] > 30, "bytes received")
        check(values[of("skald_sent_bytes_total")] > 20, "bytes sent")
        equal(values["skald_ready"], 1)
        text = broker.http("/metrics")[1]
        check("secret" not in text, "a client id or a topic in the metrics")
        client.close()
        broker.until_metric(of("skald_clients_connected"), 0)
        broker.until_metric(of("skald_subscriptions"), 0)


@OWN
def test_rules_and_bridges_are_counted_apart():
    own = ("[[bridge]]\nname = 'b'\naddresses = ['127.0.0.1:1']\ntopics = ['out out 1']\n"
           "[[sink]]\nname = 'r'\nfilter = 'in'\ntype = 'mqtt'\n"
           "select = \"SELECT 'row' AS topic, payload FROM messages\"\n")
    with Seen(own, data=True) as broker:
        client = broker.subscriber(("row", 0))
        # While the bridge makes its session, a message would be sent to it, and counted.
        until(lambda: any("$bridge/b [bridge:0] disconnected" in line for line in broker.log),
              "the bridge's session")
        equal(publish_batches(client, [("out", "x")]), [0], "the bridge's subscription")
        client.send(publish("in", "x", 1, 1))
        equal({client.next().type, client.next().type}, {3, 4})
        broker.until_metric(of("skald_publishes_sent_total"), 2)
        broker.until_metric(of("skald_queued_messages"), 1)

        def overview():
            stats = ask(broker.data, "stats")["nodes"][0]
            return [stats[name] for name in ("clients", "received", "sent", "queued")]
        until(lambda: overview() == [1, 2, 1, 0], "the overview")
        for name, wanted in (("clients_connected", 1), ("internal_clients_connected", 2),
                             ("internal_publishes_sent_total", 1)):
            equal(broker.metric(of("skald_" + name)), wanted, name)
        check(broker.metric(of("skald_internal_publishes_received_total")) >= 1, "the row")


@OWN
def test_http_health_and_what_it_refuses():
    with Seen() as broker:
        until(lambda: broker.http("/readyz") == (200, "ok\n"), "ready")
        equal(broker.http("/livez"), (200, "ok\n"))
        equal(broker.http("/elsewhere")[0], 404)
        equal(broker.http("/metrics?x=1")[0], 200)
        equal(broker.http("/metrics", "HEAD"), (200, ""))
        check(broker.http("/metrics", "POST")[0] in (405, 501), "POST")
        equal(broker.http("/" + "a" * 9000)[0] // 100, 4, "a long path")
        for junk in (b"\x10\x0c\x00\x04MQTT\x05\x02\0\0\0\0", b"GET\r\n\r\n", b"\xff" * 100):
            with socket.create_connection(("127.0.0.1", broker.admin)) as link:
                link.sendall(junk)
        broker.subscriber("still")
        equal(broker.http("/livez")[0], 200)


@slow
@OWN
@measured
def test_http_clients_that_are_slow_or_many():
    """They are closed after 10 s however they trickle, and never keep out who asks at once; clients
    of the broker notice nothing."""
    with Seen(descriptors=1024) as broker:  # which leaves 32 places
        until(lambda: broker.http("/readyz") == (200, "ok\n"), "ready")
        bystander = Bystander(broker)
        before = broker.sockets()
        crowd = []
        for number in range(500):
            crowd.append(socket.create_connection(("127.0.0.1", broker.admin)))
            end = b"Host: " if number % 2 else b"\r\n"  # half a head, or an answer is not taken
            crowd[-1].sendall(b"GET /metrics HTTP/1.1\r\n" + end)
        begun = time.monotonic()
        equal(broker.http("/livez"), (200, "ok\n"))
        bounds.seconds(time.monotonic() - begun, 5, "an answer beside the crowd")
        check(broker.sockets() <= before + 33, "connections to the endpoint")
        bystander.well("a client beside 500 connections to the endpoint")
        while time.monotonic() < begun + 9:
            for link in crowd[-9::2]:
                link.sendall(b"x")
            elapse(0.5)
        until(lambda: broker.sockets() <= before + 1, "they are closed")
        text = broker.http("/metrics")[1]

        def count(name):
            return float(re.search(rf"skald_http_{name}_total (\d+)", text).group(1))
        check(count("displaced") >= 460, "displaced")
        check(count("timeouts") >= 5, "timeouts")


def two_listeners(place):
    """The first one with TLS, so that there is a certificate."""
    certificate, key = Authority(place).sign("localhost")
    return (f'protocol = "tls"\ncertificate_file = "{certificate}"\nkey_file = "{key}"\n'
            "[[listener]]\nport = 0\n")


@OWN
def test_every_metric_is_documented():
    """docs/reference/metrics.md holds this table between two markers. UPDATE_GOLDEN=1 rewrites it
    there."""
    more = ("[tenant.t]\nTotalConnections = 5\n[[bridge]]\nname = 'b'\n"
            "addresses = ['127.0.0.1:1']\ntopics = ['x']\n[[queue]]\nname = 'q'\nfilter = 'q'\n"
            "[[sink]]\nname = 's'\nfilter = 's'\nurl = 'http://127.0.0.1:1'\n"
            "[[stream]]\nname = 'p'\nfilter = 'p'\n")
    with folder() as place, Seen(two_listeners(place) + more, data=True) as broker:
        until(lambda: "MQTT" in broker.ports, "the plain listener")  # the second one
        broker.port = broker.ports["MQTT"]
        broker.client("c").close()
        until(lambda: broker.metric(of("skald_internal_clients_connected")) > 0, "the bridge")
        broker.until_metric(of("skald_client_connects_total"), 1)
        broker.until_metric(of("skald_queues"), 4)  # two are for dead letters
        until(lambda: "skald_stream_messages{" in broker.http("/metrics")[1], "the stream")
        table = reference(broker.http("/metrics")[1])
    path = os.path.join(ROOT, "docs/reference/metrics.md")
    before, begin, rest = read_file(path).partition("<!-- metrics: begin -->\n")
    told, end, after = rest.partition("<!-- metrics: end -->")
    check(begin and end, "the markers of docs/reference/metrics.md")
    if os.environ.get("UPDATE_GOLDEN"):
        write_file(path, before + begin + table + end + after)
        return
    differ = sorted(set(table.splitlines()) ^ set(told.splitlines()))
    check(table == told,
          f"run with UPDATE_GOLDEN=1, and commit docs/reference/metrics.md: {differ}")


def documented():
    """{metric: its labels} of docs/reference/metrics.md, which the case above compares with a
    node."""
    with open(os.path.join(ROOT, "docs/reference/metrics.md"), encoding="utf-8") as file:
        rows = re.findall(r"^\| `(\w+)` \| (\w+) \| (.*?) \|", file.read(), re.MULTILINE)
    known = {}
    for name, kind, labels in rows:
        known[name + ("_bucket" if kind == "histogram" else "")] = set(re.findall(r"\w+", labels))
    return known


@OWN
def test_dashboard_and_alerts_name_metrics_and_labels_that_exist():
    known = documented()
    with open(os.path.join(ROOT, "tools", "grafana", "dashboard.json"), encoding="utf-8") as file:
        panels = [panel for panel in json.load(file)["panels"] if panel["type"] != "row"]
    asked = [(one["expr"], re.findall(r"{{(\w+)}}", one["legendFormat"]))
             for panel in panels for one in panel["targets"]]
    with open(os.path.join(ROOT, "tools", "grafana", "alerts.yml"), encoding="utf-8") as file:
        for rule in file.read().split("- alert: ")[1:]:
            asked.append((re.search(r"expr: (.*)", rule).group(1),
                          re.findall(r"\$labels\.(\w+)", rule)))
    check(len(asked) > 30, "expressions")
    for expression, shown in asked:
        metrics = re.findall(r"\b(?:skald|process)_\w+|\bup\b", expression)
        check(metrics, f"a metric in {expression}")
        labels = {"instance", "job", "le"}
        for metric in metrics:
            check(metric == "up" or metric in known, f"{metric}: no such metric, in {expression}")
            labels |= known.get(metric, set())
        used = set(shown) | set(re.findall(r"(\w+)(?:=~|!=|!~|=)\"", expression))
        for group in re.findall(r"by \(([^)]*)\)", expression):
            used |= set(re.findall(r"\w+", group))
        check(used <= labels, f"{used - labels}: no such labels, in {expression}")


@OWN
def test_metrics_before_the_node_serves():
    """It waits for a seed that is not there; the first request comes before any figure."""
    port = free_ports(1)[0]
    seeds = f'"127.0.0.1:{port}", "127.0.0.1:{free_ports(1)[0]}"'
    broker = Seen(f"[cluster]\nport = {port}\nseed_endpoints = [{seeds}]\n", data=True, wait=False)

    def asked():
        try:
            return broker.http("/metrics")
        except ConnectionRefusedError:
            return None
    try:
        until(asked, "an answer")
        equal(broker.metric("skald_ready"), 0)
    finally:
        equal(broker.stop(), 0, "exit code of a node that never served")


def reference(metrics):
    """The metrics as a Markdown table, from their HELP, TYPE and labels."""
    rows = ["| metric | kind | labels | meaning |", "|---|---|---|---|"]
    samples = [line for line in metrics.splitlines() if not line.startswith("#")]
    for name, text, kind in re.findall(r"# HELP (\S+) (.*)\n# TYPE \S+ (\S+)", metrics):
        labels = [re.findall(r'(\w+)="', line) for line in samples
                  if re.match(name + "(_bucket)?[{ ]", line)]
        if not labels and name.startswith("skald_peer_"):  # a node alone has no peers
            whole = re.search("connect|relay|round_trip", name)
            labels = [["peer"] if whole else ["peer", "channel"]]
        if not labels and name == "skald_range_voters":  # nor ranges with voters elsewhere
            labels = [["store", "range"]]
        if not labels and name == "skald_nodes_may_fail":
            labels = [[]]
        check(labels, f"{name} has no value")
        shown = " ".join(f"`{label}`" for label in labels[0] if label != "le")
        rows.append(f"| `{name}` | {kind} | {shown} | {text} |")
    return "\n".join(rows) + "\n"


@OWN
def test_metrics_are_well_formed_and_their_counters_grow():
    limited = "[tenant.red]\nTotalConnections = 5\n"
    with two_tenants(data=True) as broker:
        texts = [broker.http("/metrics")[1]]
        red = user(broker, "red/u", "r").subscribe(("$share/g/a", 1), ("a", 1))
        red.send(publish("a", "x", 1, 1, retain=True))
        equal(sorted(red.next().type for _ in range(3)), [3, 3, 4])
        broker.until_metric(of("skald_publishes_received_total", "red"), 1)
        equal(broker.metric(of("skald_subscriptions", "red")), 2)
        equal(broker.metric(of("skald_shared_subscriptions", "red")), 1)
        texts.append(broker.http("/metrics")[1])
        write_file(broker.path("node.toml"), limited, "a")
        broker.process.send_signal(signal.SIGHUP)
        broker.wait_for_log("reload: 2 users, 2 tenants")
        user(broker, "blue/u", "b")
        broker.until_metric(of("skald_client_connects_total", "blue"), 1)
        texts.append(broker.http("/metrics")[1])
        before = {}
        for text in texts:
            values, types = exposition(text)
            for (name, labels), value in before.items():
                family = re.sub("_(bucket|sum|count)$", "", name)
                if types.get(name, types.get(family)) == "gauge":
                    continue
                check(values.get((name, labels), -1) >= value, f"{name}{{{labels}}} goes back")
            before = values
        buckets = [v for (name, _), v in before.items() if name == "skald_log_sync_seconds_bucket"]
        check(len(buckets) > 3 and buckets == sorted(buckets), f"buckets: {buckets}")
        equal(buckets[-1], before["skald_log_sync_seconds_count", ""], "of all bounds")


@slow
@OWN
@memory(96)  # of it $SYS has two thirds
def test_metrics_of_very_many_tenants_are_bounded():
    table = '[[user]]\nname = "t%04d/u"\npassword = "%s"\n'
    password = hashed()
    with Seen("".join(table % (number, password) for number in range(1010))) as broker:
        for number in range(1010):
            user(broker, f"t{number:04d}/u").close()
        until(lambda: "skald_tenants_not_listed 10\n" in broker.http("/metrics")[1], "all are seen")
        text = broker.http("/metrics")[1]
        values, _ = exposition(text)
        tenants = {labels for name, labels in values if name == "skald_client_connects_total"}
        equal(len(tenants), 1000)
        check('"t0999"' in text and "t1000" not in text, "the first by name")


@OWN
def test_http_is_off_unless_asked_for():
    with Node() as broker:
        check(not broker.logged("metrics"), "no endpoint")


# -- $SYS

@slow
@OWN
def test_sys_values_for_a_new_subscriber_and_their_updates():
    names = ("version", "uptime", "clients/total", "clients/connected", "clients/disconnected",
             "clients/expired", "shared_subscriptions/count", "clients/active", "clients/inactive",
             "clients/maximum", "messages/received", "messages/sent", "messages/stored",
             "store/messages/count", "store/messages/bytes", "publish/messages/received",
             "publish/messages/sent", "publish/messages/dropped", "publish/bytes/received",
             "publish/bytes/sent", "bytes/received", "bytes/sent", "subscriptions/count",
             "retained messages/count", "load/messages/received/1min", "load/connections/15min")
    for version in (4, 5):
        with Seen() as broker:
            first = broker.client("first", version)
            broker.until_metric(of("skald_clients_connected"), 1)
            first.exchange(publish("r", "x", 1, 1, version, retain=True),
                           puback(1, 0x10 if version == 5 else None))
            # Its values are there once the monitor has seen the tenant.
            watcher = broker.subscriber(("$SYS/#", 2), version=version)
            got = values_of(watcher, lambda got: all(f"$SYS/broker/{n}" in got for n in names)
                            and got["$SYS/broker/clients/connected"][0] == "2"
                            and got["$SYS/broker/retained messages/count"][0] == "1")
            check(re.fullmatch(r"skald \d+\.\d+\.\d+", got["$SYS/broker/version"][0]), "version")
            check(re.fullmatch(r"\d+ seconds", got["$SYS/broker/uptime"][0]), "uptime")
            late = broker.subscriber("$SYS/broker/uptime", "$SYS/+/clients/connected",
                                     version=version)
            got = values_of(late, lambda got: len(got) == 2)
            equal(got["$SYS/broker/clients/connected"][1], 1, "RETAIN of a first value")
            values_of(late, lambda got: got.get("$SYS/broker/clients/connected") == ("3", 0)
                      and "$SYS/broker/uptime" in got)


@OWN
def test_sys_is_of_no_wildcard_and_nobody_publishes_to_it():
    with Seen() as broker:
        wild = broker.subscriber("#", "+/broker/uptime", "+/#")
        watcher = broker.subscriber("$SYS/broker/uptime")
        values_of(watcher, lambda got: len(got) == 1)
        values_of(watcher, lambda got: len(got) == 1)
        wild.exchange(PINGREQ, PINGRESP)
        wild.exchange(publish("$SYS/broker/uptime", "evil", 1, 1), puback(1, FORBIDDEN))
        wild.exchange(publish("$SYS/broker/uptime", "evil", 1, 2, retain=True),
                      puback(2, FORBIDDEN))
        fresh = broker.subscriber("$SYS/broker/uptime")
        for value, _ in values_of(fresh, lambda got: len(got) == 1).values():
            check(value.endswith("seconds"), value)
        equal(broker.client().ask(subscribe(1, "$share/g/$SYS/#")).codes, [0x83])


@OWN
def test_sys_ends_with_unsubscribe_and_heeds_retain_handling():
    with Seen() as broker:
        watcher = broker.subscriber("$SYS/broker/uptime")
        values_of(watcher, lambda got: len(got) == 1)
        watcher.send(unsubscribe(2, "$SYS/broker/uptime"))
        while watcher.next().type != 11:
            pass
        for each in [broker.subscriber("$SYS/broker/version") for _ in range(2)]:
            values_of(each, lambda got: len(got) == 1)  # now both loops have been told
        never = broker.subscriber(("$SYS/broker/version", 0x20))  # retain handling 2
        other = broker.subscriber("$SYS/broker/uptime")
        for _ in range(3):
            other.next()
        watcher.exchange(PINGREQ, PINGRESP)
        never.exchange(PINGREQ, PINGRESP)


@slow
@OWN
def test_sys_reaches_persistent_sessions_also_after_they_return():
    with Seen(data=True) as broker:
        expiry = prop(0x11, 1000)
        client = broker.client("p", properties=expiry).subscribe(("$SYS/broker/uptime", 1))
        values_of(client, lambda got: len(got) == 1)
        values_of(client, lambda got: len(got) == 1)
        client.close()
        client = broker.client("p", clean=False, properties=expiry)
        equal(client.connack.present, 1)
        values_of(client, lambda got: len(got) == 1)
        client.send(unsubscribe(2, "$SYS/broker/uptime"))
        while (packet := client.next()).type != 11:
            pass
        equal(packet.data, unsuback(2, 0))
        other = broker.subscriber("$SYS/broker/uptime")
        for _ in range(3):
            other.next()
        client.exchange(PINGREQ, PINGRESP)
        equal(broker.metric(of("skald_queued_messages")), 0, "$SYS in a queue")


@OWN
def test_stats_are_a_tenants_own():
    with two_tenants() as broker:
        for number in range(5):
            user(broker, "red/u", f"canary-{number}").send(publish("canary-topic", "canary"))
        blue = user(broker, "blue/u", "x")
        broker.until_metric(of("skald_publishes_received_total", "red"), 5)
        equal(broker.metric(of("skald_publishes_received_total", "blue")), 0)
        equal(blue.ask(subscribe(1, "$SYS/#")).codes, [0])
        got = values_of(blue, lambda got: len(got) > 40 and "$SYS/broker/uptime" in got)
        equal(got["$SYS/broker/clients/connected"][0], "1")
        equal(got["$SYS/broker/publish/messages/received"][0], "0")
        check("canary" not in str(got) + broker.http("/metrics")[1], "a canary in sight")


@OWN
def test_sys_of_operators_is_that_of_the_node():
    """Those of another tenant see nothing of it, whatever they subscribe to."""
    config = TENANTS % (hashed(), hashed()) + (
        '[[user]]\nname = "ops/u"\npassword = "%s"\n' % hashed())
    with Seen(config, env={"admin.tenant": "ops"}) as broker:
        red = user(broker, "red/u", "r").subscribe("$share/g/canary/#")
        for _ in range(5):
            red.send(publish("canary-topic", "canary"))
        red.exchange(publish("canary-kept", "canary", 1, 1, retain=True), puback(1, 0x10))
        blue = user(broker, "blue/u", "b")
        broker.until_metric(of("skald_publishes_received_total", "red"), 6)
        ops = user(broker, "ops/u", "o").subscribe("$SYS/#")
        wanted = {"clients/connected": "3", "publish/messages/received": "6",
                  "retained messages/count": "1", "shared_subscriptions/count": "1",
                  "connections/socket/count": "3"}
        got = values_of(ops, lambda got: "$SYS/broker/load/sockets/15min" in got and all(
            got[f"$SYS/broker/{name}"][0] == value for name, value in wanted.items()))
        for name in ("heap/current", "heap/maximum"):
            check(int(got[f"$SYS/broker/{name}"][0]) > 1 << 20, name)
        check("canary" not in str(got), "a canary in sight")
        blue.subscribe("$SYS/#")
        got = values_of(blue, lambda got: len(got) > 40 and "$SYS/broker/uptime" in got)
        equal(got["$SYS/broker/clients/connected"][0], "1")
        equal(got["$SYS/broker/publish/messages/received"][0], "0")
        check(not [topic for topic in got if "heap" in topic or "socket" in topic], "of the node")


# -- events

@OWN
def test_events_are_counted_and_written_as_json():
    with two_tenants(env={"log.format": "json", "log.level": "info"}) as broker:
        user(broker, "blue/u", "b", "wrong", 0x86)
        blue = user(broker, "blue/u", "b\"\\\x01")
        blue.exchange(publish("for/bidden", "x", 1, 1), puback(1, FORBIDDEN))
        equal(blue.ask(subscribe(1, "no")).codes, [FORBIDDEN])
        old = user(broker, "red/u", "same")
        user(broker, "red/u", "same")
        old.expect_end(0x8E)
        kinds = ("UNAUTHENTICATED_CLIENT", "CLIENT_CONNECTED", "PUB_ACTION_DISALLOW",
                 "SUB_ACTION_DISALLOW", "KICKED")

        def events():
            lines = [json.loads(line) for line in list(broker.log)]
            return {line["event"]: line for line in lines if "event" in line}
        until(lambda: set(kinds) <= set(events()), f"{kinds}: {events()}")
        refused = events()["PUB_ACTION_DISALLOW"]
        equal((refused["tenant"], refused["client_id"], refused["what"]),
              ("blue", "b\"\\x5c\\x01", "for/bidden"))
        kicked = events()["KICKED"]
        equal((kicked["tenant"], kicked["client_id"], kicked["address"]),
              ("red", "same", "127.0.0.1"))
        check("session taken over" in kicked["message"], "Mosquitto's words")
        for kind in kinds:
            name = f'skald_events_total{{kind="{kind}"}}'
            until(lambda: broker.metric(name) >= 1, f"{name}")


@slow
@OWN
def test_events_of_limits_and_drops():
    # One loop: a publisher on another one would be held by bytes, not by the message.
    env = {"node.loops": 1, "mqtt.max_queued_messages": 1, "mqtt.max_inflight": 20}
    with two_tenants(env=env) as broker:
        blue = user(broker, "blue/u", "b").subscribe("free")
        blue.subscribe("$SYS/x")
        blue.exchange(subscribe(1, "$SYS/y"), suback(1, 0x97))
        broker.wait_for_log("OUT_OF_TENANT_RESOURCE tenant=blue client_id=b .*what=subscriptions")
        user(broker, "red/u", "r").subscribe(("t", 1))
        sender = user(broker, "red/u", "s")
        for number in range(1, 41):  # 20 are sent, 1 waits, and what came before its publisher did
            sender.exchange(publish("t", "x", 1, number), puback(number))
        broker.wait_for_log(r"OVERFLOWED tenant=red reason=queue_full count=\d+ most_of=\S+")
        dropped = of("skald_messages_dropped_total", "red", reason="queue_full")
        until(lambda: broker.metric(dropped) >= 18, "dropped messages")
        # The event sums the drops up, and so follows them.
        until(lambda: broker.metric('skald_events_total{kind="OVERFLOWED"}')
              == broker.metric(dropped), "an event for each drop")


@OWN
def test_events_of_what_is_done():
    with Seen(env={"log.level": "debug"}) as broker:
        client = broker.client("c", will=("gone", b"", 0, False, b"")).subscribe(("a", 1))
        equal(client.ask(unsubscribe(2, "a")).type, 11)
        client.send(publish("kept\n", "x", retain=True), publish("kept\n", "", retain=True))
        client.exchange(PINGREQ, PINGRESP)
        client.reset()
        for kind in ("SUB_ACKED", "UNSUB_ACKED", "MSG_RETAINED", "RETAIN_MSG_CLEARED",
                     "WILL_DISTED"):
            broker.wait_for_log(f" {kind} tenant=")
        check(broker.logged(r"MSG_RETAINED tenant=\S+ what=kept\\x0a"), "an escaped topic")


@OWN
def test_events_of_one_kind_are_limited_a_second():
    with two_tenants() as broker:
        client = user(broker, "blue/u", "flood")
        client.send(b"".join(publish("for/bidden", "x") for _ in range(8000)))
        client.exchange(PINGREQ, PINGRESP)
        until(lambda: broker.metric('skald_events_total{kind="PUB_ACTION_DISALLOW"}') == 8000,
              "events")
        until(lambda: broker.logged("more were not written"), "what was left out")
        check(len(broker.logged("for/bidden")) <= 3000, "lines of at most three seconds")


# -- the service manager

@OWN
def test_service_manager_is_told():
    with folder() as place:
        path = os.path.join(place, "notify")
        manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        manager.bind(path)
        manager.settimeout(10)
        os.environ.update(NOTIFY_SOCKET=path, WATCHDOG_USEC="600000")
        try:
            broker = Node()
        finally:
            del os.environ["NOTIFY_SOCKET"], os.environ["WATCHDOG_USEC"]

        def told(word):
            while word not in manager.recv(999).split(b"\n"):
                pass
        with broker:
            told(b"READY=1")
            for _ in range(3):
                told(b"WATCHDOG=1")
            broker.process.send_signal(signal.SIGHUP)
            told(b"RELOADING=1")
            told(b"READY=1")
            broker.process.send_signal(signal.SIGTERM)
            told(b"STOPPING=1")
        manager.close()


if __name__ == "__main__":
    sys.exit(main(globals()))
