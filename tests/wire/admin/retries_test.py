"""What ordinary workers do to a queue: they fail, hang, restart and route by filter
(docs/guides/queues.md). Also the commands for single messages."""
import time

from tests.wire.admin.queues import names, seen, table
from tests.wire.harness import OWN, main, slow
from tests.wire.messages import KEPT, leave, publish_many, subscribe_all, work
from tests.wire.nodes import node
from tests.wire.tenants.helpers import Lasting
from tools.testbed import ask, check, ctl, equal, free_ports, until
from tools.testbed.packets import BAD_FILTER, disconnect, prop, puback, publish, user

FAILED = 0x80
JOBS = [b"%d" % number for number in range(20)]


def queues(more="", deliveries=3):
    return ("[[queue]]\nname = 'failed'\n" +
            table(more=f"max_deliveries = {deliveries}\ndead_letters = 'failed'\n{more}"))


def worker_of(broker, name="", spelling="$queue/jobs", **options):
    worker = broker.client(name, **options)
    subscribe_all(worker, (spelling, 1), codes=[1])
    return worker


def marks(message):
    return dict(message.properties.get(0x26, ()))


def await_end(worker):
    """Reads the jobs that are still on their way, until the broker closes the connection."""
    while worker.receive():
        pass


def await_counts(broker, **wanted):
    def counts():
        return {key: seen(broker.data)["counts"][key] for key in wanted}
    until(lambda: counts() == wanted, f"the counts {wanted}")


@OWN
def test_a_worker_that_does_one_job_and_leaves_loses_none():
    with Lasting(queues(deliveries=1)) as broker:
        publish_many(broker.client(), "jobs/a", JOBS)
        done = []
        for _ in JOBS:
            worker = worker_of(broker)
            done += work(worker, 1)
            worker.send(publish("results", done[-1]), disconnect())
            await_end(worker)
        equal(sorted(done), sorted(JOBS))
        await_counts(broker, settled=20, dead_letters=0)


@OWN
def test_a_worker_that_stops_with_a_full_window_costs_no_job_a_try():
    with Lasting(queues(deliveries=1)) as broker:
        jobs = [b"%d" % number for number in range(300)]
        publish_many(broker.client(), "jobs/a", jobs)
        first = worker_of(broker)
        first.next()
        first.close()
        until(lambda: seen(broker.data)["consumers"] == 0, "it has left")
        equal(work(worker_of(broker), 300), jobs)


@OWN
def test_jobs_outlast_a_database_that_is_away_for_two_seconds():
    with Lasting(queues()) as broker:
        jobs = [b"%d" % number for number in range(100)]
        publish_many(broker.client(), "jobs/a", jobs)
        worker, done, back = worker_of(broker), [], time.monotonic() + 2
        while len(done) < len(jobs):
            message = worker.next()
            works = time.monotonic() > back
            worker.send(puback(message.packet_id, None if works else FAILED))
            done += [message.payload] * works
        await_counts(broker, settled=100, dead_letters=0)


@OWN
def test_a_job_that_always_fails_pauses_tells_its_tries_and_lets_others_pass():
    with Lasting(queues()) as broker:
        publish_many(broker.client(), "jobs/a", [b"bad", b"one", b"two"])
        worker, began = worker_of(broker, properties=prop(0x21, 1)), time.monotonic()
        equal(work(worker, 1, FAILED), [b"bad"])
        came = {}
        while len(came) < 4:
            message = worker.next()
            worker.send(puback(message.packet_id, FAILED if message.payload == b"bad" else None))
            came[message.payload, marks(message).get(b"tries")] = time.monotonic() - began
        equal(set(came), {(b"one", None), (b"two", None), (b"bad", b"1"), (b"bad", b"2")})
        check(came[b"bad", b"1"] > 0.9 and came[b"bad", b"2"] > 2.9, f"it pauses: {came}")
        await_counts(broker, settled=2, dead_letters=1)


@OWN
def test_a_negative_ack_under_share_makes_a_dead_letter_at_once():
    with Lasting(queues()) as broker:
        worker = worker_of(broker, spelling="$share/jobs/jobs/#")
        member = worker_of(broker, spelling="$share/plain/jobs/#")
        publish_many(broker.client(), "jobs/a", [b"bad"])
        work(worker, 1, FAILED)
        work(member, 1, FAILED)
        letter = worker_of(broker, spelling="$share/failed/jobs/#").next()
        equal(marks(letter), {b"dead-letter-reason": b"rejected", b"dead-letter-queue": b"jobs"})
        until(lambda: seen(broker.data, "$share/plain/jobs/#")["dropped"]["rejected"] == 1,
              "a group counts it")


@slow
@OWN
def test_a_withheld_ack_ends_the_connection_and_charges_only_that_job():
    with Lasting(queues("ack_timeout_s = 4", deliveries=1)) as broker:
        publish_many(broker.client(), "jobs/a", [b"bad", b"one", b"two"])
        worker = worker_of(broker)
        equal([worker.next().payload for _ in range(3)], [b"bad", b"one", b"two"])
        await_end(worker)
        equal(work(worker_of(broker), 2), [b"one", b"two"])
        await_counts(broker, settled=2, dead_letters=1)


@slow
@OWN
def test_prefetch_shares_slow_jobs_and_is_advised():
    with Lasting("") as broker:
        data = broker.data
        ctl(data, "declare", "jobs", "jobs/#")
        publish_many(broker.client(), "jobs/a", JOBS)
        workers = [worker_of(broker, version=4) for _ in range(2)]
        until(lambda: "prefetch" in ctl(data, "queues"), "the advice")
        ctl(data, "declare", "jobs", "--prefetch", "1")
        equal(work(workers[0], 20), JOBS)
        await_counts(broker, settled=20)
        publish_many(broker.client(), "jobs/a", JOBS)
        equal(sorted(one.next().payload for one in workers), JOBS[:2])
        equal((seen(data)["claimed"], seen(data)["advice"]), (2, ""))


@OWN
def test_an_ack_from_an_earlier_connection_settles_nothing():
    with Lasting(table(more="prefetch = 1")) as broker:
        publish_many(broker.client(), "jobs/a", [b"job"])
        ids = []
        for _ in range(3):  # one id in 65,535 is the same by chance
            worker = worker_of(broker, "worker")
            ids.append(worker.next().packet_id)
            worker.close()
        check(len(set(ids)) > 1, f"the ids repeat: {ids}")


@OWN
def test_an_unanswered_qos_2_message_does_not_block_a_second_group():
    with Lasting("") as broker:
        member = broker.client("member", properties=KEPT)
        for topic in ("one", "two"):
            subscribe_all(member, (f"$share/{topic}/{topic}", 2), codes=[2])
            publish_many(broker.client(), topic, [b"x"], qos=2)
            equal(member.next().topic, topic)


@slow
@OWN
def test_jobs_that_are_too_large_block_nobody():
    for tables, left in ((table(), 4500), (queues(), 0)):
        with Lasting(tables) as broker:
            worker, writer = worker_of(broker, properties=prop(0x27, 100)), broker.client()
            for _ in range(90):
                writer.send(*(publish("jobs/a", bytes(200), 1, at + 1) for at in range(50)))
                equal([writer.next().reason for _ in range(50)], [0] * 50)
            publish_many(writer, "jobs/a", [b"small"])
            equal(work(worker, 1), [b"small"])
            until(lambda: seen(broker.data)["waiting"] == left, f"{left} wait")
            if left == 0:
                letter = worker_of(broker, spelling="$queue/failed").next()
                equal(marks(letter)[b"dead-letter-reason"], b"too_large")


@OWN
def test_a_publisher_cannot_forge_the_marks_of_a_dead_letter():
    with Lasting(queues(deliveries=1)) as broker:
        own = [(b"dead-letter-reason", b"mine"), (b"dead-letter-queue", b"failed")]
        worker = worker_of(broker)
        broker.client().ask(publish("jobs/a", b"x", 1, 1,
                                    properties=b"".join(user(*pair) for pair in own)))
        work(worker, 1, FAILED)
        await_counts(broker, dead_letters=1)
        ctl(broker.data, "requeue", "failed")
        equal(list(worker.next().properties[0x26]), own)


@OWN
def test_dead_letters_are_read_by_a_filter_that_covers_their_sources():
    with Lasting(queues()) as broker:
        subscribe_all(broker.client(), "$share/failed/jobs/a", "$share/failed/other/#",
                      "$oshare/failed/#", codes=[BAD_FILTER] * 3)
        reader = worker_of(broker, spelling="$share/failed/#")
        equal(names(broker.data), ["failed", "jobs"], "no group is founded")
        publish_many(broker.client(), "jobs/a", [b"x"])
        ctl(broker.data, "reject", "jobs", "1")
        equal(work(reader, 1), [b"x"])
        leave(reader)


@OWN
def test_a_group_that_nearly_matches_is_warned_of_and_the_overview_counts():
    with Lasting(table()) as broker:
        data = broker.data
        worker_of(broker, spelling="$share/jobs/jobs/+")
        broker.wait_for_log("a group of its own; to read the declared queue")
        check("subscribe to $share/jobs/jobs/#" in ctl(data, "queues"), "the advice")
        publish_many(broker.client(), "jobs/a/b", JOBS[:3])
        until(lambda: [one["in_queues"] for one in ask(data, "stats")["nodes"]] == [3], "counted")


@slow
@OWN
def test_single_messages_are_seen_dropped_rejected_and_moved_back():
    with node() as (broker, data):
        ctl(data, "declare", "failed")
        ctl(data, "declare", "jobs", "jobs/#", "--prefetch", "1")
        publish_many(broker.client(), "jobs/a", JOBS[:4])
        holder = worker_of(broker, "holder")
        holder.next()
        shown = ask(data, "peek", "jobs", "--from", "3")
        equal([(one["seq"], one["payload"]) for one in shown["messages"]], [(3, "2"), (4, "3")])
        equal([one["held_by"] for one in ask(data, "peek", "jobs")["held"]], ["holder"])
        check("has no dead_letters" in ctl(data, "reject", "jobs", "2", fails=True), "the error")
        ctl(data, "declare", "jobs", "--dead-letters", "failed")
        check("gets no dead letters" in ctl(data, "retry", "jobs", "1", fails=True), "the error")
        ctl(data, "drop", "jobs", "3")
        check("no message of this" in ctl(data, "drop", "jobs", "3", fails=True), "the error")
        ctl(data, "reject", "jobs", "2")
        check("is disconnected" in ctl(data, "reject", "jobs", "1"), "the answer")
        await_end(holder)
        until(lambda: seen(data, "failed")["waiting"] == 2, "two dead letters")
        letters = ask(data, "peek", "failed")["messages"]
        equal([(one["payload"], one["dead_letter_reason"]) for one in letters],
              [("1", "operator"), ("0", "operator")])
        ctl(data, "retry", "failed", str(letters[1]["seq"]))
        equal(work(worker_of(broker), 2), [b"3", b"0"])
        until(lambda: [one["payload"] for one in ask(data, "peek", "failed")["messages"]] == ["1"],
              "the other one stays")


@slow
@OWN
def test_a_message_that_a_sink_holds_is_rejected_moved_back_and_dropped():
    def payloads(name):
        shown = ask(broker.data, "peek", name)
        return {one["payload"]: str(one["seq"]) for one in shown["held"] + shown["messages"]}

    with Lasting("[[sink]]\nname = 'hook'\nfilter = 'a'\ntype = 'http'\n"
                 f"url = 'http://127.0.0.1:{free_ports(1)[0]}/'\n") as broker:
        publish_many(broker.client(), "a", [b"one", b"two"])
        for command, name, then in (("reject", "sink:hook", "dead:hook"),
                                    ("retry", "dead:hook", "sink:hook")):
            ctl(broker.data, command, name, payloads(name)["one"])
            until(lambda: "one" in payloads(then) and "one" not in payloads(name), command)
        ctl(broker.data, "drop", "sink:hook", payloads("sink:hook")["one"])
        equal(list(payloads("sink:hook")), ["two"])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
