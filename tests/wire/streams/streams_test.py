"""Streams as MQTT clients and operators meet them (docs/guides/streams.md)."""
import os
import re
import time

from tests.wire.admin.queues import until_metrics
from tests.wire.admin.served import Served
from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.messages import leave, numbers, publish_many, quiet, store, subscribe_all
from tests.wire.messages import work as take
from tests.wire.nodes import node
from tests.wire.streams.helpers import ALL, KEPT, described, table
from tests.wire.tenants.helpers import Lasting
from tools.testbed import READY, Cluster, Node, ask, check, ctl, elapse, equal, packets, until
from tools.testbed.packets import (BAD_FILTER, NOBODY, NOT_AUTHORIZED, QUOTA, prop, publish,
                                   subscribe, unsubscribe)


@OWN
def test_the_past_survives_a_kill_and_turns_into_the_present():
    with Lasting(table()) as broker:
        writer = broker.client(version=4)
        writer.send(publish("s/kitchen/t", b"zero", version=4))
        store(writer, "s/kitchen/t", numbers(500))
        store(writer, "s/hall/t", [b"other"])
        broker.kill()
        reader = broker.client(version=4)
        subscribe_all(reader, ("$replay/past/24h/s/kitchen/#", 2), codes=[1])
        first = reader.next()
        equal((first.topic, first.payload, first.qos), ("$replay/past/24h/s/kitchen/t", b"zero", 0))
        store(broker.client(), "s/kitchen/t", numbers(500, 500))
        equal(take(reader, 1000), numbers(1000))
        quiet(reader)


@OWN
def test_the_spelling_of_emqx_and_the_properties():
    def reader(pattern, start):
        return broker.subscriber((pattern, 1), properties=packets.user("stream-offset", start))

    with Lasting(table("partitions = 1")) as broker:
        writer = broker.client()
        writer.ask(publish("s/a", b"old", 1, 1, properties=packets.user("own", "x")))
        message = reader("$stream/past", "earliest").next()
        names, values = zip(*message.properties[0x26])
        equal((message.topic, names), ("s/a", (b"own", b"ts", b"partition", b"offset")))
        equal(values[2:], (b"0", b"0"))
        check(abs(int(values[1]) / 1e6 - time.time()) < 600, "ts is in microseconds")
        elapse(0.2)
        between = str(int(time.time() * 1e6))
        elapse(0.2)
        store(writer, "s/a", [b"middle"])
        latest = broker.subscriber(("$stream/past/s/a", 1))
        store(writer, "s/a", [b"new"])
        equal(take(latest, 1), [b"new"])
        equal(take(reader("$stream/past/s/+", between), 2), [b"middle", b"new"])


@OWN
def test_a_position_outlasts_a_subscribe_an_unsubscribe_and_a_restart():
    def connect():
        return broker.client("reader", clean=False, properties=KEPT + prop(0x21, 1))

    with Lasting(table()) as broker:
        store(broker.client(), "s/a", numbers(6))
        reader = connect()
        subscribe_all(reader, (ALL, 1), codes=[1])
        equal(take(reader, 2), numbers(2))
        open_id = reader.next().packet_id
        leave(reader)
        until(lambda: ask(broker.data, "clients", "--state", "away")["clients"], "it left")
        broker.kill()
        reader = connect()
        again = reader.next()
        check(again.packet_id != open_id and not again.dup, "it comes as a new publish")
        equal(reader.ask(subscribe(9, (ALL, 1))).codes, [1])
        equal(reader.ask(unsubscribe(9, ALL)).codes, [0])
        reader.send(packets.puback(again.packet_id))
        quiet(reader)
        leave(reader)
        reader = connect()
        subscribe_all(reader, (ALL, 1), codes=[1])
        equal([again.payload, *take(reader, 3)], numbers(4, 2))
        equal(broker.subscriber((ALL, 1), name="reader").next().payload, b"0", "a new session")


@OWN
def test_bad_subscriptions_are_refused_with_a_reason():
    with Lasting(table()) as broker:
        client = broker.client()
        for pattern, words in (("$stream/none", "no stream"), ("$replay/+/1h/s/#", "no stream"),
                               ("$replay/past/yesterday/s/#", "must be earliest"),
                               ("$replay/past/#", "must be earliest"),
                               ("$replay/past/1h", "must follow"),
                               ("$replay/past/1h/#", "narrower"),
                               ("$stream/past/t/#", "narrower"),
                               ("$share/g/$stream/past", "cannot share")):
            answer = client.ask(subscribe(1, pattern))
            equal(answer.codes, [BAD_FILTER], pattern)
            check(words.encode() in answer.properties[0x1F], f"{pattern}: {answer.properties}")
        subscribe_all(broker.client(version=4), "$stream/none", codes=[0x80])
        broker.wait_for_log("no stream of this name")
        for topic in ("$stream/past/s/a", "$replay/past/1h/s/a"):
            check(publish_many(broker.client(), topic, [b"x"])[0] >= 0x80, topic)
        codes = client.ask(subscribe(1, *(f"$stream/past/s/{at}" for at in range(66)))).codes
        equal(codes, [0] * 64 + [QUOTA] * 2)


@OWN
def test_rights_are_those_of_the_topics_at_the_time_of_sending():
    def users(part):
        return (table() + table("tenant = 'red'") + user("all") + user("red/all") +
                user("none", rules="subscribe = ['t/#']") +
                user("part", rules=f"subscribe = ['s/#']\nreceive = [{part}]") +
                user("named", rules="subscribe = ['$stream/other']\nreceive = ['#']"))

    with Lasting(users("'s/a/1', 's/a/2'")) as broker:
        writer = broker.user("all")
        for topic in ("s/a/3", "s/a/1"):
            store(writer, topic, [topic.encode()])
        store(broker.user("red/all"), "s/a/1", [b"red"])
        for name in ("none", "named"):
            subscribe_all(broker.user(name), ALL, "$stream/past", codes=[NOT_AUTHORIZED] * 2)
        part, red = broker.user("part"), broker.user("red/all")
        for reader, payload in ((part, b"s/a/1"), (red, b"red")):
            subscribe_all(reader, (ALL, 1), codes=[1])
            equal(take(reader, 1), [payload])
        broker.reload(users("'s/a/2'"))
        for topic in ("s/a/1", "s/a/2"):
            store(writer, topic, [topic.encode()])
        equal(take(part, 1), [b"s/a/2"])
        quiet(red)


@OWN
def test_an_expired_message_is_skipped_but_stays_in_the_history():
    with Lasting(table()) as broker:
        writer = broker.client()
        for seconds in (1, 1000):
            writer.ask(publish("s/a", str(seconds), 1, 1, properties=prop(0x02, seconds)))
        elapse(2.1)
        message = broker.subscriber((ALL, 1)).next()
        check(message.payload == b"1000" and message.properties[0x02] < 1000, message.properties)
        equal(len(ask(broker.data, "history", "s/a")["messages"]), 2)


@OWN
def test_a_rate_slows_each_replay():
    with Lasting(table("replay_rate = 100")) as broker:
        store(broker.client(), "s/a", numbers(200))
        began = time.monotonic()
        equal(take(broker.subscriber((ALL, 1)), 200), numbers(200))
        check(time.monotonic() - began > 1.5, "200 messages came too fast")


@slow
@OWN
@memory(100)
def test_a_reader_that_stops_holds_only_its_position_and_may_be_overtaken():
    with Served(table("max_bytes = 4000000\npartitions = 1")) as broker:
        jobs = [one.ljust(1000) for one in numbers(9000)]
        writer = broker.client()
        store(writer, "s/a", jobs[:3000])
        reader = broker.client(properties=prop(0x21, 1))
        subscribe_all(reader, (ALL, 1), codes=[1])
        until_metrics(broker, "skald_stream_readers 1", "skald_stream_buffer_bytes 0")
        store(writer, "s/a", jobs[3000:])
        kept = broker.ask("streams")["streams"][0]
        check(3_700_000 < kept["bytes"] <= 4_000_000, kept)
        equal(take(reader, 1 + kept["messages"]), [jobs[0], *jobs[-kept["messages"]:]])
        of = 'tenant="default",stream="past"'
        until_metrics(broker, 'skald_stream_overtaken_total{tenant="default"} 1',
                      f"skald_stream_messages{{{of}}} {kept['messages']}",
                      f"skald_stream_appended_total{{{of}}} 9000")
        equal(broker.ask("usage")["holders"][0]["name"], "past/0")


def metric(broker, name):
    text = broker.metrics_page()
    return sum(float(one) for one in re.findall(rf"^{name}(?:{{.*}})? (\S+)$", text, re.M))


@OWN
def test_a_reader_of_a_quiet_key_is_not_overtaken_by_a_busy_one():
    with Served(table("max_bytes = 20000\npartitions = 1")) as broker:
        writer, reader = broker.client(), broker.subscriber(("$stream/past/s/quiet", 1))
        for payload in numbers(3):
            store(writer, "s/quiet", [payload])
            equal(take(reader, 1), [payload])
            quiet(reader)
            for _ in range(50):
                store(writer, "s/busy", [bytes(1000)])
        leave(reader)
        until_metrics(broker, "skald_stream_readers 0")
        equal(metric(broker, "skald_stream_overtaken_total"), 0)


@OWN
def test_slow_readers_hold_little_memory():
    with Served(table("replay_rate = 5")) as broker:
        writer = broker.client()
        for key in range(20):
            store(writer, f"s/{key}", [bytes(1000)] * 100)
        readers = [broker.subscriber((ALL, 0)) for _ in range(20)]
        for reader in readers:
            reader.next()
        until_metrics(broker, "skald_stream_readers 20")
        check(metric(broker, "skald_stream_buffer_bytes") < 20 * 100_000, "each holds a megabyte")


@OWN
@memory(150)
def test_large_messages_are_fetched_one_at_a_time_and_in_order():
    with Served() as broker:
        equal(broker.command("stream-add", name="past", filter="s/#", partitions=64)[0], 200)
        writer = broker.client()
        for key in range(24):
            store(writer, f"s/{key}", [b"%d " % key + bytes(500_000)])
            elapse(0.005)  # partitions are merged by the millisecond of receipt
        newest = broker.ask("history", filter="s/#", newest_first="true")["messages"][0]
        equal(newest["topic"], "s/23")
        equal(broker.command("stream-set", name="past", replay_rate="5")[0], 200)
        reader = broker.subscriber((ALL, 0))
        found = [reader.next()]
        until_metrics(broker, "skald_stream_readers 1")
        check(metric(broker, "skald_stream_buffer_bytes") < 2_000_000, "each partition holds one")
        equal(broker.command("stream-set", name="past", replay_rate="0")[0], 200)
        found += [reader.next() for _ in range(23)]
        equal([one.payload.split()[0] for one in found], numbers(24))


@OWN
def test_the_short_form_is_unsubscribed_after_its_stream_is_gone():
    with node() as (broker, data):
        ctl(data, "stream", "add", "past", "s/#")
        reader = broker.subscriber(("$stream/past", 1))
        ctl(data, "stream", "delete", "past", "--yes")
        equal([reader.ask(unsubscribe(1, "$stream/past")).codes for _ in range(2)], [[0], [0x11]])


@OWN
def test_a_session_that_is_full_of_positions_is_told_so():
    with Lasting(table() + "[tenant.default]\nMaxTopicFiltersPerInbox = 1\n") as broker:
        reader = broker.client("reader", clean=False, properties=KEPT)
        subscribe_all(reader, (ALL, 1), codes=[1])
        equal(reader.ask(unsubscribe(1, ALL)).codes, [0])
        answer = reader.ask(subscribe(1, "plain"))
        check(answer.codes == [QUOTA] and b"positions" in answer.properties[0x1F], answer)


@slow
@OWN
def test_commands():
    with node() as (broker, data):
        ctl(data, "stream", "add", "past", "s/#")
        ctl(data, "stream", "add", "past", "s/#")
        for line, words in (("add past t/#", "exists with other"), ("add a/b x", "name must"),
                            ("add a x/#/y", "filter"), ("add a $share/g/x", "filter"),
                            ("add a x --partitions 65", "partitions must"),
                            ("add a x --max-bytes 1", "max_bytes must"),
                            ("add a x --tenant none", "no tenant"), ("set past", "at least one"),
                            ("set none --max-age-s 1", "no stream"), ("purge past", "--yes"),
                            ("delete past", "--yes")):
            check(words in ctl(data, "stream", *line.split(), fails=True), line)
        writer, reader = broker.client(), broker.subscriber((ALL, 1))
        store(writer, "s/a", numbers(2))
        equal(take(reader, 2), numbers(2))
        check(re.search(r"\npast +s/# +2 ", ctl(data, "streams")), "the list")
        check(re.search("past.*into the stream", ctl(data, "route", "s/a")), "the route")
        ctl(data, "stream", "purge", "past", "--yes")
        equal(described(data)["messages"], 0)
        ctl(data, "stream", "delete", "past", "--yes")
        equal(publish_many(writer, "s/a", [b"x"]), [NOBODY])
        ctl(data, "stream", "add", "past", "s/#", "--partitions", "3")
        store(writer, "s/a", [b"new"])
        equal(take(reader, 1), [b"new"], "the reader goes on in the new stream")
        ctl(data, "stream", "set", "past", "--max-age-s", "1")
        until(lambda: described(data)["messages"] == 0, "it is too old")


@OWN
def test_a_tenant_that_is_full_is_refused_and_keeps_its_past():
    with Lasting(table() + "[tenant.default]\nTotalQueueBytes = 4096\nTotalQueues = 1\n") as broker:
        data = broker.data
        reasons = publish_many(broker.client(), "s/a", [bytes(500)] * 20)
        kept = described(data)["messages"]
        check(5 < kept < 10, kept)
        equal(reasons, [0] * kept + [QUOTA] * (20 - kept))
        ctl(data, "limit", "default", "TotalQueueBytes", "9000000000")
        until(lambda: "TotalQueues" in ctl(data, "stream", "add", "more", "x", fails=True),
              "the refusal names it, once the new limit holds")


@OWN
def test_a_backup_has_streams_and_positions():
    with node() as (broker, data), folder() as place:
        ctl(data, "stream", "add", "past", "s/#")
        reader = broker.subscriber((ALL, 1), name="reader", clean=False, version=4)
        store(broker.client(), "s/a", numbers(3))
        take(reader, 3)
        leave(reader)
        store(broker.client(), "s/a", numbers(3, 3))
        file, copy = os.path.join(place, "backup"), os.path.join(place, "copy")
        ctl(data, "backup", file)
        with Node(arguments=("--port", "0", "--data", copy, "--restore", file)) as restored:
            store(restored.client(), "s/a", [b"6"])
            equal(take(restored.client("reader", 4, clean=False), 4), numbers(4, 3))
            equal(take(restored.subscriber((ALL, 1)), 7), numbers(7))


@slow
@OWN
@memory(400)
def test_a_reader_goes_on_at_another_node():
    with Cluster(spread=True) as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        until(cluster.has_spread_leaders, "leaders stay where they are", READY)
        ctl(cluster.data(1), "stream", "add", "past", "s/#")
        writers = [one.client() for one in cluster.nodes]
        for key in range(30):
            store(writers[key % 3], f"s/{key}", numbers(10, key * 10))
        equal(len({one["node"] for one in described(cluster.data(2))["parts"]}), 3, "leaders")
        reader = cluster.nodes[0].subscriber((ALL, 1), name="reader", clean=False, version=4)
        got = take(reader, 150)
        cluster.kill(0)
        until(lambda: not ask(cluster.data(1), "status")["waits"], "it serves", READY)
        reader, seen = cluster.nodes[1].client("reader", 4, clean=False), dict.fromkeys(got)
        while len(seen) < 300:
            seen.update(dict.fromkeys(take(reader, 1)))
        equal(sorted(seen, key=lambda one: int(one) // 10), numbers(300), "in order for each key")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
