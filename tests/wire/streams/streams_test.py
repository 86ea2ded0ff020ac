"""Streams on a real node: a kill, the log, memory and backups. Their rules are in
tests/scripts/streams."""
import os
import re

from tests.wire.admin.queues import until_metrics
from tests.wire.admin.served import Served
from tests.wire.harness import OWN, folder, main, memory
from tests.wire.messages import leave, numbers, quiet, store, subscribe_all
from tests.wire.messages import work as take
from tests.wire.nodes import node
from tests.wire.streams.helpers import ALL, table
from tests.wire.tenants.helpers import Lasting
from tools.testbed import Node, check, ctl, elapse, equal
from tools.testbed.files import read_file
from tools.testbed.packets import publish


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
def test_the_log_tells_why_a_subscription_is_refused():
    with Lasting(table()) as broker:
        subscribe_all(broker.client(version=4), "$stream/none", codes=[0x80])
        broker.wait_for_log("no stream of this name")


def bytes_read_by(broker):
    return int(re.search(r"rchar: (\d+)", read_file(f"/proc/{broker.process.pid}/io")).group(1))


@OWN
@memory(200)
def test_replays_that_match_nothing_load_a_large_message_once():
    size = 4 << 20
    with Lasting(table()) as broker:
        writer = broker.client()
        for _ in range(4):
            store(writer, "s/key/large", [os.urandom(size)])
        store(writer, "s/key/small", [b"end"])
        broker.kill()  # empties the caches
        reader, before = broker.client(), bytes_read_by(broker)
        # Only the last message matches, which shows that a replay has passed the others.
        replays = [(f"$replay/past/{hours}h/s/key/small", 0) for hours in range(1, 65)]
        subscribe_all(reader, *replays, codes=[0] * 64)
        equal([reader.next().payload for _ in range(64)], [b"end"] * 64)
        loads = (bytes_read_by(broker) - before) // size
        check(loads < 32, f"it has loaded {loads} large messages")


def metric(broker, name):
    text = broker.metrics_page()
    return sum(float(one) for one in re.findall(rf"^{name}(?:{{.*}})? (\S+)$", text, re.M))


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


if __name__ == "__main__":
    raise SystemExit(main(globals()))
