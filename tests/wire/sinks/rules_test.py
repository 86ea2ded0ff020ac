"""`select`, sinks of type mqtt and influxdb, and blocked sinks. Real stores: ./dev sinks."""
import json
import re
import sys

from tests.mqtt.connectors.sink.real.cases import SOON, Sinking, arrived, numbers, send, sink_table
from tests.mqtt.connectors.sink.real.targets import Http, Postgresql
from tests.wire.admin.api_site import Site
from tests.wire.auth.guarded import user as user_table
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.sinks.helpers import SERVERS, dead_letters, fresh
from tools.testbed import check, equal, skald, until
from tools.testbed.packets import prop, puback, publish, user

RULE = {"type": "mqtt", "url": None, "user": None, "password": None}
EACH = "FROM messages, json_each(payload_json)"


def take(subscriber, count):
    got = []
    for _ in range(count):
        got.append(subscriber.next())
        if got[-1].qos == 1:
            subscriber.send(puback(got[-1].packet_id))
    return got


@OWN
def test_a_wrong_statement_fails_the_check_and_a_reload():
    target, wrong = fresh(Http), "SELECT topic,\n  celsius FROM messages"
    table = sink_table(target, select=wrong)
    done = skald("node", "--check", "--config", "/dev/stdin", stdin=table)
    line = len(table.splitlines())
    words = f":{line}: [[sink]] select: line 2, column 3: no such column: celsius"
    check(done.returncode != 0 and words in done.stderr, done.stderr)
    with Sinking(target) as node:
        node.config.write(preamble=table)
        check("no such column" in node.ctl("reload", fails=True), "the refusal")
        node.until(state="running")


@OWN
def test_rows_reach_http_and_an_error_makes_a_dead_letter():
    target = fresh(Http)
    select = "SELECT messages.id, time, value FROM messages, json_each(payload)"
    with Sinking(target, select=select, time_format="rfc3339") as node:
        send(node, [b"[]", b"[1,2]", b"ON", b'["once-503"]'])
        node.until(delivered=2, without_rows=1, dead_letters=1, lag_messages=0)
        equal([(one["payload"], one["dead_letter_reason"]) for one in dead_letters(node)],
              [("ON", "`select` fails for it: malformed JSON")])
        rows = [row for _, body in target.requests() for row in json.loads(body)]
        equal([row["value"] for row in rows], [1, 2, "once-503"])
        equal([len({row[name] for row in rows}) for name in ("id", "time")], [3, 3])
        preview = ("sink", "test", "out", "--topic")
        equal(node.ctl(*preview, "in/a", "--payload", "[]"), "(no row)\n")
        check("dead letter: malformed" in node.ctl(*preview, "in/a", fails=True), "the error")
        check("filter" in node.ctl(*preview, "other", fails=True), "the filter")
        node.change(select=f"SELECT value AS payload {EACH}", format="payload")
        target.clear()
        send(node, [b'["a","once-408","b"]'])
        node.until(delivered=1)
    equal([body for _, body in target.requests()], [b"a", b"once-408", b"b"])


@slow
@OWN
def test_a_key_of_topic_and_time_keeps_every_row_of_a_burst():
    target = fresh(Postgresql)
    target.sql("CREATE TABLE series (topic text, time timestamptz, n int, "
               "PRIMARY KEY (topic, time))")
    with Sinking(target, select=f"SELECT 'one' AS topic, value AS n {EACH}", statement=(
            "INSERT INTO series SELECT topic, time, (payload_json->>'n')::int FROM messages "
            "ON CONFLICT DO NOTHING")) as node:
        send(node, [b"[%d,%d,%d]" % (n, n + 100, n + 200) for n in range(100)])
        node.until(delivered=100)
    equal(target.sql("SELECT n FROM series ORDER BY n"), [str(n) for n in range(300)])


@OWN
def test_settings_are_those_of_the_transaction_and_either_key_works():
    target = fresh(Postgresql)
    target.sql("ALTER DATABASE skald SET synchronous_commit = off;"
               "ALTER TABLE mqtt_messages DROP CONSTRAINT mqtt_messages_pkey, ADD settings text "
               "DEFAULT current_setting('synchronous_commit') || "
               "current_setting('statement_timeout')")
    with Sinking(target) as node:
        node.until("needs the primary key (id, time)")
        target.sql("ALTER TABLE mqtt_messages ADD PRIMARY KEY (id)")
        send(node, [b"1"])
        node.until(delivered=1)
    equal(target.sql("SELECT settings FROM mqtt_messages"), ["local30s"])


@slow
@OWN
def test_a_reading_from_1970_blocks_until_its_tries_are_over():
    target = fresh(Postgresql)
    target.sql("CREATE TABLE years (LIKE mqtt_messages, PRIMARY KEY (id, time)) PARTITION BY RANGE "
               "(time); ALTER TABLE years DROP arrival; CREATE TABLE recent PARTITION OF years "
               "FOR VALUES FROM ('2020-01-01') TO (MAXVALUE)")
    keys = {"table": "years",
            "select": "SELECT iif(payload = '2', '1970-01-01', time) AS time, payload "
                      "FROM messages"}
    with Sinking(target, **keys) as node:
        send(node, numbers(0, 5))
        node.until("no partition", delivered=2, blocked_topic="in/2", dead_letters=0)
        node.change(**keys, max_tries=2)
        node.until(delivered=2, dead_letters=1, lag_messages=0, blocked_id="")
        (letter,) = dead_letters(node)
        check(letter["dead_letter_reason"].startswith("after 2 tries, PostgreSQL"), f"{letter}")
    equal(target.sql("SELECT payload_json FROM years ORDER BY time"), ["0", "1", "3", "4"])


@slow
@OWN
@memory(200)
def test_any_node_skips_just_the_message_that_blocks():
    target = fresh(Http)
    with Site(3, sink_table(target)) as site:
        def sink():
            return site.ask("sinks")["sinks"][0]
        until(lambda: sink()["state"] == "running", "the sink runs", SOON)
        check("no message blocks" in site.ctl("sink", "skip", "out", fails=True), "the refusal")
        send(site.node, [b"0", b"status-500", b"2", b"status-500", b"4"])
        for topic in ("in/1", "in/3"):
            until(lambda: sink()["blocked_topic"] == topic, f"{topic} blocks", SOON)
            name = until(lambda: sink()["blocked_id"], "its id")
            until(lambda: f"blocked by the message {name}" in site.ctl("sinks"), "ctl sinks")
            until(lambda: any(f'message="{name}"}} 1' in api.metrics_page()
                              for api in site.apis), "the metric")
            check(name in site.ctl("sink", "skip", "out"), "the answer")
        until(lambda: sink()["lag_messages"] == 0, "the rest", SOON)
        equal(sorted(set(arrived(target))), [0, 2, 4])
        equal([(one["topic"], one["dead_letter_reason"]) for one in dead_letters(site)],
              [(topic, "an operator has skipped it; the server answers 500")
               for topic in ("in/1", "in/3")])


@OWN
def test_lines_go_again_after_an_outage():
    target = fresh(Http)
    with Sinking(target, type="influxdb", url=target.keys["url"].replace("/in", "/write"),
                 resend_s=600) as node:
        send(node, [b'{"celsius":21.5}'])
        node.until(delivered=1, lag_messages=0)
        target.kill()
        target.start()
        node.until(resent=1, delivered=1)
    first, second = [body for _, body in target.requests() if body]
    check(first == second and re.fullmatch(rb"mqtt,topic=in/0 celsius=21.5 \d{19}\n", first),
          f"{first} {second}")


@OWN
def test_an_announced_end_of_a_connection_repeats_no_line():
    target = fresh(Http)
    with Sinking(target, type="influxdb", url=target.keys["url"].replace("/in", "/write"),
                 resend_s=600, text_fields=["value"]) as node:
        for count, payload in enumerate((b"1", b"last-one", b"2", b"3"), 1):
            send(node, [payload])
            node.until(delivered=count)
        equal(node.sink()["resent"], 0)


@OWN
def test_an_echoed_login_is_hidden():
    with Sinking(fresh(Http)) as node:
        send(node, [b"status-400 quote-login"])
        node.until(dead_letters=1)
        reason = dead_letters(node)[0]["dead_letter_reason"]
        check("Basic " in reason and "c2thbGQ6" not in reason, reason)


@OWN
def test_rows_are_published_in_their_tenant_and_enter_no_rule_again():
    target = fresh(Http)
    again = "SELECT topic || '/again' AS topic, payload, qos, retain, properties FROM messages"
    more = (user_table("bob", "secret") + 'tenant = "shop"\n' + user_table("eve", "secret")
            + sink_table(target, name="copy", tenant="shop")
            + sink_table(target, **RULE, name="other", tenant="shop", filter="in/+/again",
                         select=again))
    with Sinking(target, more=more, **RULE, tenant="shop", select=again) as node:
        bob = {"user_name": "bob", "password": "secret"}
        stranger = node.subscriber(("#", 1), user_name="eve", password="secret")
        reader, client = node.subscriber(("in/+/again/#", 1 | 8), **bob), node.client(**bob)
        client.send(publish("in/a", b"\xff", 0, properties=prop(3, "a/b") + user("k", "v")),
                    publish("in/b", b"kept", 1, 1, retain=True), publish("in/c", b"once", 2, 2))
        got = take(reader, 3)
        equal([(one.topic, one.payload, one.qos, one.retain) for one in got],
              [("in/a/again", b"\xff", 0, 0), ("in/b/again", b"kept", 1, 1),
               ("in/c/again", b"once", 1, 0)])
        equal((got[0].properties[3], [name for name, _ in got[0].properties[0x26]]),
              (b"a/b", [b"k", b"skald-id"]))
        until(lambda: sum(len(json.loads(body)) for _, body in target.requests()) == 6, "copies")
        until(lambda: [(one["delivered"], one["lag_messages"]) for one in json.loads(
            node.ctl("--json", "sinks"))["sinks"]] == [(6, 0), (0, 0), (3, 0)], "no circle")
        check(not stranger.readable(0), "another tenant got a row")


@OWN
def test_a_rule_drains_its_own_full_queue_above_the_rate_of_a_client():
    target = fresh(Http)
    rows = "SELECT topic, payload FROM messages, json_each('[1,2,3,4,5,6,7,8,9,10]')"
    with Sinking(target, more="[tenant.default]\nMsgPubPerSec = 100\n", **RULE, select=rows,
                 max_bytes=1024, linger_ms=0) as node:
        taken = sum(send(node, numbers(0, 10)).count(0) for _ in range(50))
        node.until(delivered=taken, lag_messages=0, failures=0)


@OWN
def test_a_rule_drains_a_tenant_that_its_own_queue_has_filled():
    target = fresh(Http)
    for limit in ("TotalQueueBytes", "TotalPersistentSessionSpaceBytes"):
        more = f"[tenant.default]\n{limit} = 200000\n" + sink_table(target, name="db", filter="a")
        with Sinking(target, more=more, **RULE, linger_ms=1000,
                     select="SELECT 'a' AS topic, payload FROM messages") as node:
            def delivered():
                sinks = json.loads(node.ctl("--json", "sinks"))["sinks"]
                return [one["delivered"] for one in sinks]
            taken = send(node, [b"x" * 1000] * 600).count(0)
            check(0 < taken < 600, taken)
            until(lambda: delivered() == [taken, taken], "both sinks drain", SOON)


@OWN
def test_no_row_overtakes_a_refused_one():
    more = "[[queue]]\nname = 'small'\nfilter = 'a'\nmax_bytes = 4096\nwhen_full = 'refuse'\n"
    with Sinking(fresh(Http), more=more, **RULE, retry_max_s=1, linger_ms=500,
                 select="SELECT 'a' AS topic, payload FROM messages") as node:
        payloads = [b"0" * 2500, b"1" * 2500, b"2", b"3"]
        send(node, payloads)
        node.until("quota")
        equal([one.payload for one in take(node.subscriber(("$queue/small", 1)), 4)], payloads)


@OWN
def test_the_properties_of_a_row_have_the_expiry_and_only_the_true_id():
    with Sinking(fresh(Http), **RULE,
                 select="SELECT 'a' AS topic, payload, properties FROM messages") as node:
        reader = node.subscriber(("a", 1))
        node.client().ask(publish("in/a", b"x", 1, 1,
                                  properties=prop(2, 600) + user("skald-id", "forged")))
        found = take(reader, 1)[0].properties
        check(500 < found[2] <= 600 and [len(value) for _, value in found[0x26]] == [36], found)


@OWN
def test_a_skip_is_completed_behind_a_backlog():
    with Sinking(fresh(Http), batch_bytes=4096, retry_max_s=1) as node:
        send(node, [b"status-500", b"status-500"] + [b"1" * 1000] * 300)
        node.until(blocked_topic="in/0")
        node.ctl("sink", "skip", "out")
        node.until(blocked_topic="in/1", dead_letters=1, lag_messages=301)


@OWN
def test_a_refused_row_waits_or_becomes_a_dead_letter():
    target = fresh(Http)
    more = ("[tenant.default]\nMaxTopicLength = 40\nRetainEnabled = false\n"
            "[[queue]]\nname = 'small'\nfilter = 'out/full'\nmax_bytes = 1024\n"
            "when_full = 'refuse'\n")
    select = "SELECT 'out/' || payload AS topic, payload = 'kept' AS retain FROM messages"
    with Sinking(target, more=more, **RULE, select=select) as node:
        reader = node.subscriber(("out/last", 1))
        send(node, [b"x" * 50, b"kept", b"a/#", b"last"])
        equal(take(reader, 1)[0].payload, b"last")
        node.until(delivered=1, dead_letters=3)
        filler = node.client()
        until(lambda: filler.ask(publish("out/full", b"x" * 200, 1, 1)).reason == 0x97, "no room")
        until(lambda: filler.ask(publish("out/full", b"", 1, 1)).reason == 0x97, "none at all")
        send(node, [b"full"])
        node.until("quota", blocked_topic="in/0", lag_messages=1)
        node.ctl("purge", "small", "--yes")
        node.until(delivered=2, dead_letters=3, blocked_id="")


@OWN
def test_check_and_route_say_that_rules_do_not_chain():
    target = fresh(Http)
    second = sink_table(target, **RULE, name="second", filter="warm/#",
                        select="SELECT 'alarm' AS topic, payload FROM messages")
    with Sinking(target, more=second, **RULE,
                 select="SELECT 'warm/' || topic AS topic, payload FROM messages") as node:
        done = skald("node", "--check", "--config", node.config.path)
        done.check_returncode()
        equal(re.findall(r"rows of the rule (\w+) .* of the rule (\w+)", done.stdout + done.stderr),
              [("out", "second")])
        check("a rule never gets" in node.ctl("route", "warm/in/a"), "route")


if __name__ == "__main__":
    with SERVERS:
        sys.exit(main(globals()))
