"""Publishes to $delayed/SECONDS/TOPIC (docs/guides/queues.md)."""
import time

from tests.wire.admin.devices import away
from tests.wire.admin.queues import seen, table
from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import publish_many, store, subscribe_all, work
from tests.wire.tenants.helpers import Lasting
from tools.testbed import ask, check, ctl, equal, until
from tools.testbed.packets import BAD_FILTER, NOT_AUTHORIZED, QUOTA, prop, publish

BAD_TOPIC = 0x90


@slow
@OWN
def test_messages_come_at_their_time_with_their_properties_and_only_then_are_retained():
    with Lasting("") as broker:
        reader, writer = broker.subscriber(("a/#", 1)), broker.client()
        began = time.monotonic()
        writer.ask(publish("$delayed/5/a/late", b"x", 1, 1, retain=True,
                           properties=prop(0x02, 4) + prop(0x03, "text/plain")))
        writer.ask(publish("$delayed/3600/a/never", b"x", 1, 1, retain=True))
        writer.ask(publish("$delayed/1/a/kept", b"x", 1, 1, retain=True))
        came = {}
        for _ in range(2):
            message = reader.next()
            came[message.topic] = (time.monotonic() - began, message.properties.get(0x03))
        check(came["a/kept"][0] > 1 and came["a/late"][0] > 5, f"none is early: {came}")
        equal(came["a/late"][1], b"text/plain")
        until(lambda: "a/kept" in ctl(broker.data, "retained", "#"), "it is retained")
        check("never" not in ctl(broker.data, "retained", "#"), "retained too early")


@OWN
def test_they_survive_a_kill_reach_queues_and_are_listed_and_cancelled():
    with Lasting(table()) as broker:
        data, writer = broker.data, broker.client()
        for delay in (3600, int(time.time()) + 7200, 2):
            equal(publish_many(writer, f"$delayed/{delay}/jobs/a", [b"%d" % delay]), [0])
        broker.kill()
        equal(work(broker.subscriber(("$share/jobs/jobs/#", 1)), 1), [b"2"])
        first, second = ask(data, "peek", "$delayed")["messages"]
        check(abs(second["due_ms"] - first["due_ms"] - 3_600_000) < 60_000, "their times")
        check("only be dropped" in ctl(data, "requeue", "$delayed", fails=True), "the error")
        ctl(data, "drop", "$delayed", str(first["seq"]))
        equal([one["seq"] for one in ask(data, "peek", "$delayed")["messages"]], [second["seq"]])
        ctl(data, "purge", "$delayed", "--yes")
        equal(seen(data, "$delayed")["waiting"], 0)


@OWN
def test_what_a_full_queue_refuses_is_tried_again():
    with Lasting(table(more="max_bytes = 4096")) as broker:
        data, writer = broker.data, broker.client()
        taken = publish_many(writer, "jobs/a", [bytes(500)] * 10).count(0)
        equal(publish_many(writer, "$delayed/1/jobs/a", [b"late" * 125]), [0])
        until(lambda: seen(data, "$delayed")["counts"]["returned"] > 0, "it is refused")
        equal(work(broker.subscriber(("$queue/jobs", 1)), taken + 1)[-1], b"late" * 125)


def publish_all(broker, topic, count, size):
    store(broker.client(), topic, [bytes(size)] * (count // 50 * 50), window=50)


@slow
@OWN
@memory(384)
def test_a_burst_that_falls_due_waits_for_its_receivers():
    limits = "[mqtt]\nmax_group_bytes = 4_000_000\nmax_queued_bytes = 4_000_000\n"
    for spelling in ("a", "$share/g/a"):
        with Lasting(limits + "slow_receiver_timeout_ms = 30000\n") as broker:
            reader = broker.client(properties=prop(0x21, 10))
            subscribe_all(reader, (spelling, 1), codes=[1])
            publish_all(broker, f"$delayed/{int(time.time()) + 3}/a", 6000, 2000)
            equal(len(work(reader, 6000)), 6000)


@slow
@OWN
def test_they_move_into_a_session_though_they_fill_their_tenant():
    with Lasting("[tenant.default]\nTotalPersistentSessionSpaceBytes = 50_000\n") as broker:
        away(broker, "reader", "a")
        taken = publish_many(broker.client(), "$delayed/2/a", [bytes(1000)] * 100).count(0)
        check(10 < taken < 100, f"{taken} are taken")
        until(lambda: seen(broker.data, "$delayed")["counts"]["settled"] == taken, "moved")
        equal(len(work(broker.client("reader", clean=False), taken)), taken)


@slow
@OWN
@memory(384)
def test_retained_ones_stay_on_disk_when_their_tenant_has_no_memory():
    with Lasting("[node]\nqueue_memory_bytes = 20_000_000\n") as broker:
        writer = broker.client()
        resident = prop(0x09, bytes(50_000)) + prop(0x03, "x" * 50_000)  # unlike a payload
        for number in range(300):
            equal(publish_many(writer, f"$delayed/1/a/{number}", [b"x"], retain=True,
                               properties=resident)[0] in (0, QUOTA), True)
        until(lambda: seen(broker.data, "$delayed")["counts"]["returned"] > 0, "refused")
        check(seen(broker.data, "$delayed")["counts"]["settled"] < 200, "they fit")


@OWN
def test_rights_are_those_of_the_topic():
    with Lasting(user("ann", rules="publish = ['a/#']\nsubscribe = ['a/#']")) as broker:
        ann = broker.user("ann")
        equal([publish_many(ann, f"$delayed/60/{topic}", [b"x"])[0] for topic in ("a/b", "b")],
              [0, NOT_AUTHORIZED])
        equal(seen(broker.data, "$delayed")["waiting"], 1)
        equal(ask(broker.data, "may", "ann", "publish", "$delayed/1/a/b")["decision"],
              "allowed")


@OWN
def test_a_bad_delay_is_refused_with_its_reason_and_so_is_exclusive():
    with Lasting("") as broker:
        writer = broker.client()
        for rest in ("soon/a", "5", "5/", "-1/a", "1.5/a", "/a", "1/$delayed/1/a", "42949670/a",
                     "9" * 30 + "/a"):
            equal(publish_many(writer, "$delayed/" + rest, [b"x"]), [BAD_TOPIC], rest)
        broker.wait_for_log("with whole seconds or a Unix time")
        subscribe_all(writer, "$exclusive/a", "$share/$delayed/$delayed/#", "$queue/$delayed",
                      codes=[BAD_FILTER] * 3)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
