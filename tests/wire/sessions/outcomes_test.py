"""An acknowledged message leaves its queue only with an outcome (docs/internals/design.md)."""
import concurrent.futures

from tests.wire.admin.queues import seen
from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, main, slow
from tests.wire.messages import leave, numbers, publish_many, quiet, store, subscribe_all, work
from tests.wire.nodes import node
from tests.wire.streams.helpers import KEPT
from tests.wire.tenants.helpers import Lasting
from tools.testbed import Node, ask, ctl, elapse, equal, until
from tools.testbed.packets import prop, publish, pubrec, unsubscribe


def member(broker, name, *filters, properties=b"", **options):
    client = broker.client(name, clean=False, properties=KEPT + properties, **options)
    if filters:
        subscribe_all(client, *filters, codes=[qos for _, qos in filters])
    return client


@slow
@OWN
def test_a_slow_subscriber_with_a_small_queue_loses_nothing():
    with Node(2, env={"mqtt.max_queued_messages": 10}) as broker, \
            concurrent.futures.ThreadPoolExecutor() as pool:
        reader = member(broker, "slow", ("t", 1), properties=prop(0x21, 1))
        broker.subscriber("t")  # without another receiver, a drop would be a refusal
        writers = [pool.submit(publish_many, broker.client(), "t", numbers(25, 25 * at))
                   for at in range(2)]
        got = []
        for _ in range(50):
            got += work(reader, 1)
            elapse(0.25)
        equal([one.result() for one in writers], [[0] * 25] * 2, "acks")
        equal(sorted(got, key=int), numbers(50))


@OWN
def test_a_negative_pubrec_of_a_persistent_member_makes_a_dead_letter():
    with node() as (broker, data):
        ctl(data, "declare", "failed")
        ctl(data, "declare", "jobs", "jobs", "--max-deliveries", "1", "--dead-letters", "failed")
        worker = member(broker, "worker", ("$share/jobs/jobs", 2))
        for payload in (b"at once", b"after a reconnect"):
            publish_many(broker.client(), "jobs", [payload], qos=2)
            job = worker.next()
            if payload != b"at once":
                worker = member(broker, "worker")
                job = worker.next()
            worker.send(pubrec(job.packet_id, 0x80))
            until(lambda: payload.decode() in str(ask(data, "peek", "failed")), payload.decode())
        equal(work(broker.subscriber(("$queue/failed", 1)), 2), [b"at once", b"after a reconnect"])


@OWN
def test_a_worker_that_shuts_down_returns_the_jobs_of_its_earlier_connection():
    with node() as (broker, data):
        ctl(data, "declare", "jobs", "jobs")
        worker = member(broker, "worker", ("$queue/jobs", 2))
        publish_many(broker.client(), "jobs", [b"job"], qos=2)
        worker.next()
        worker = member(broker, "worker")
        job = worker.next()
        worker.ask(unsubscribe(1, "$queue/jobs"))
        elapse(0.5)  # its consumer ends
        worker.send(pubrec(job.packet_id, 0x80))
        equal(work(broker.subscriber(("$queue/jobs", 1)), 1), [b"job"])


@OWN
def test_dead_letters_of_a_later_source_wait_for_a_reader_that_covers_them():
    with node() as (broker, data):
        ctl(data, "declare", "failed")
        ctl(data, "declare", "a", "a/#", "--dead-letters", "failed")
        narrow = broker.subscriber(("$share/failed/a/#", 1))
        ctl(data, "declare", "b", "b/#", "--dead-letters", "failed")
        for name in "ba":
            store(broker.client(), f"{name}/1", [name.encode()])
            ctl(data, "reject", name, str(ask(data, "peek", name)["messages"][0]["seq"]))
            until(lambda: not ask(data, "peek", name)["messages"], "it has moved")
        equal(work(narrow, 1), [b"a"])
        quiet(narrow)
        equal(work(broker.subscriber(("$queue/failed", 1)), 1), [b"b"])


@slow
@OWN
def test_a_deleted_member_does_not_fill_its_group():
    group = ("$share/g/d/#", 1)
    rules = "subscribe = ['d/#']\nreceive = ['d/own']"
    with Lasting(user("writer") + user("device", rules=rules) +
                 "[mqtt]\nmax_group_bytes = 100000\n") as broker:
        data = broker.data
        secret = ask(data, "user", "add", "gone")["secrets"][0]["secret"]
        leave(member(broker, "gone", group, user_name="gone", password=secret))
        device = member(broker, "device", group, user_name="device", password="sesame")
        writer = broker.client(user_name="writer", password="sesame")
        store(writer, "d/other", numbers(30))
        store(writer, "d/own", [b"own"])
        equal(work(device, 1), [b"own"])
        until(lambda: seen(data, group[0])["waiting"] == 30, "they wait for the absent member")
        ctl(data, "user", "delete", "gone")
        elapse(3)
        equal(seen(data, group[0])["waiting"], 30, "they stay while there is room")
        equal(set(publish_many(writer, "d/other", [bytes(2000)] * 100)), {0}, "acks")
        store(writer, "d/own", [bytes(5000)])
        equal(work(device, 1), [bytes(5000)])


@OWN
def test_a_member_that_resumes_gets_qos_0_from_its_connack_on():
    with node() as (broker, _):
        groups = [(f"$share/g/t/{at}", 1) for at in range(50)]
        leave(member(broker, "worker", *groups))
        writers = [broker.client(), broker.client()]
        for turn in range(60):
            worker = member(broker, "worker")
            writers[turn % 2].send(publish("t/9", b"%d" % turn))
            equal(worker.next().payload, b"%d" % turn)
            leave(worker)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
