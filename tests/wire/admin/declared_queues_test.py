"""Declared queues: the file, the commands of operators, what they see, and
docs/guides/queues.md."""
import os
import re
import subprocess

from tests.wire.admin.devices import away
from tests.wire.admin.queues import example, seen, table, until_metrics
from tests.wire.admin.served import Served
from tests.wire.admin.traces import traced
from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, Skip, have, main, memory, slow
from tests.wire.messages import leave, publish_many, subscribe_all, work
from tests.wire.nodes import node
from tests.wire.tenants.helpers import Lasting
from tools.testbed import READY, Cluster, ask, check, ctl, equal, until
from tools.testbed.packets import (BAD_FILTER, NOT_AUTHORIZED, QUOTA, prop, publish, subscribe,
                                   unsubscribe)
from tools.testbed.server import Server

JOBS = [b"%03d" % number + bytes(500) for number in range(20)]


@OWN
def test_messages_wait_without_a_worker_from_the_start_and_over_a_restart():
    with Lasting(table()) as broker:
        equal(publish_many(broker.client(), "jobs/a", JOBS[:5]), [0] * 5)
        broker.kill()
        equal(publish_many(broker.client(), "jobs/b", JOBS[5:]), [0] * 15)
        equal(work(broker.subscriber(("$queue/jobs", 1), version=4), 20), JOBS)
        until(lambda: seen(broker.data)["counts"]["settled"] == 20, "all are settled")


@OWN
def test_a_full_queue_refuses_or_drops():
    ways = ("refuse", "drop_newest", "drop_oldest")
    tables = "".join(table(way, f"max_bytes = 4096\nwhen_full = '{way}'") for way in ways)
    with Served(tables) as broker:
        for way in ways:
            reasons = publish_many(broker.client(), way, JOBS)
            if way == "refuse":  # the loop tells the queue at its next tick
                until(lambda: broker.ask("peek", name=way)["queue"][0]["counts"]["refused"] >=
                      reasons.count(QUOTA), "the refusals are counted")
            queue = broker.ask("peek", name=way)["queue"][0]
            kept, over = queue["waiting"], 20 - queue["waiting"]
            check(3500 < queue["bytes"] <= 4096, f"it is full: {queue}")
            equal(reasons, [0] * kept + [0 if way == "drop_oldest" else QUOTA] * over, way)
            equal([queue["counts"]["refused"], queue["dropped"]["full"],
                   queue["dropped"]["oldest"]], [over * (way == one) for one in ways], way)
            if way == "refuse":
                old = broker.client(version=4)
                old.send(publish(way, JOBS[0], 1, 1, 4))
                old.expect_end()
                broker.wait_for_log("the queue refuse of the tenant default has no room")
                equal(len(broker.ask("peek", name="$queue/refuse")["queue"]), 1, "as subscribed")
            else:
                why = "oldest" if way == "drop_oldest" else "group_full"
                until_metrics(
                    broker,
                    f'skald_messages_dropped_total{{tenant="default",reason="{why}"}} {over}')
                broker.wait_for_log(f"OVERFLOWED tenant=default reason={why}")
            equal(work(broker.subscriber((f"$queue/{way}", 1)), kept),
                  JOBS[over:] if way == "drop_oldest" else JOBS[:kept], way)


@OWN
def test_old_messages_are_dropped():
    with node() as (broker, data):
        ctl(data, "declare", "jobs", "jobs", "--max-age-s", "1")
        equal(publish_many(broker.client(), "jobs", JOBS[:2]), [0, 0])
        until(lambda: seen(data)["dropped"]["expired"] == 2, "both have expired")
        equal(seen(data)["waiting"], 0)


@slow
@OWN
def test_a_rejected_message_comes_again_becomes_a_dead_letter_and_is_moved_back():
    with node() as (broker, data):
        ctl(data, "declare", "failed")
        ctl(data, "declare", "jobs", "jobs/#", "--max-deliveries", "3", "--dead-letters", "failed")
        worker = broker.subscriber(("$queue/jobs", 1))
        equal(publish_many(broker.client(), "jobs/a", [b"bad"]), [0])
        with traced(data, "topic", "jobs/#") as trace:
            equal(work(worker, 3, 0x80), [b"bad"] * 3)
            trace.tells("queued", "as a dead letter of jobs")
        until(lambda: seen(data)["counts"]["dead_letters"] == 1, "it is a dead letter")
        check(publish_many(broker.client(), "$dead-letters/failed", [b"x"])[0] >= 0x80, "refused")
        reader = broker.subscriber(("$queue/failed", 1))
        letter = reader.next()
        equal((letter.topic, dict(letter.properties[0x26])),
              ("jobs/a", {b"dead-letter-reason": b"max_deliveries", b"dead-letter-queue": b"jobs"}))
        leave(reader)
        until(lambda: seen(data, "failed")["waiting"] == 1, "it waits again")
        check("that wait: 1;" in ctl(data, "requeue", "failed"), "the answer")
        again = worker.next()
        equal((again.topic, again.payload, again.properties), ("jobs/a", b"bad", {}))
        until(lambda: seen(data, "failed")["bytes"] == 0, "no dead letter is left")


@OWN
def test_subscriptions_that_are_refused():
    users = (user("whole", rules="subscribe = ['jobs/#']") + user("red/other") +
             user("part", rules="subscribe = ['jobs/#']\nreceive = ['jobs/a']"))
    with Lasting(table() + users) as broker:
        forms = ("$queue/jobs", "$queue/jobs/jobs/#", "$share/jobs/jobs/#")
        for form in forms:
            subscribe_all(broker.user("whole"), form, codes=[0])
        subscribe_all(broker.user("whole"), "$queue/none", "$queue/jobs/jobs/a",
                      codes=[BAD_FILTER] * 2)
        subscribe_all(broker.user("part"), *forms, codes=[NOT_AUTHORIZED] * 3)
        subscribe_all(broker.user("red/other"), forms[0], codes=[BAD_FILTER])
        for words in ("no queue of this name", "another filter", "receive its whole filter"):
            broker.wait_for_log(words)
        broker.wait_for_log("problem: .*access_denied.*no queue of this name")


@slow
@OWN
def test_commands():
    with node() as (broker, data):
        ctl(data, "declare", "jobs", "jobs/#", "--ordered", "--max-bytes", "50000")
        ctl(data, "declare", "jobs", "--when-full", "drop_oldest")
        equal([seen(data)[key] for key in ("filter", "ordered", "max_bytes", "when_full")],
              ["jobs/#", True, 50000, "drop_oldest"], "a change keeps the other settings")
        ctl(data, "declare", "jobs", "--ordered=false")
        equal(seen(data)["ordered"], False)
        for line, words in (("declare jobs $dead-letters/jobs", "cannot be changed"),
                            ("declare a/b x", "name must"),
                            ("declare a $SYS/#", "filter cannot"), ("purge jobs", "without --yes"),
                            ("declare a x --max-bytes 1", "max_bytes must"),
                            ("declare a x --max-age-s 4294967296", "max_age_s must"),
                            ("declare a x --when-full wait", "when_full must"),
                            ("declare a x --tenant none", "no tenant"),
                            ("declare a x --max-deliveries 1 --dead-letters b", 'no queue "b"'),
                            ("purge # --yes", "no queue"), ("requeue $share/g/x", "no queue"),
                            ("undeclare $share/g/x --yes", "ends with its last member")):
            check(words in ctl(data, *line.split(), fails=True), line)
        away(broker, "member", "$share/g/jobs/#")
        until(lambda: seen(data, "$share/g/jobs/#")["consumers"] == 0, "it is away")
        publish_many(broker.client(), "jobs/a", [b"one", b"two"])
        check(re.search(r"\njobs +jobs/# +2 +0 ", ctl(data, "queues")), "the list")
        check(re.search(r"\njobs +2 +0 +0 ", ctl(data, "queues", "--rates")), "nothing moves")
        check(re.search(r"(?s)member .* away.*one\n.*two\n", ctl(data, "peek", "$share/g/jobs/#")),
              "one group")
        for name in ("jobs", "$share/g/jobs/#"):
            check("dropped: 2;" in ctl(data, "purge", name, "--yes"), name)
            equal(seen(data, name)["waiting"], 0)
        check("dropped: 0;" in ctl(data, "purge", "$queue/jobs", "--yes"), "as workers name it")
        ctl(data, "undeclare", "jobs", "--yes")
        subscribe_all(broker.client(), "$queue/jobs", codes=[BAD_FILTER])
        ctl(data, "declare", "jobs", "x")
        equal(publish_many(broker.client(), "x", [b"x"]), [0], "the name has a new filter")


@OWN
def test_operators_see_a_queue_and_follow_a_message_through_it():
    with Served(table()) as broker:
        worker = broker.client("slow", properties=prop(0x21, 1))
        subscribe_all(worker, ("$queue/jobs", 1), codes=[1])
        with traced(broker.data, "topic", "jobs/#") as trace:
            publish_many(broker.client(), "jobs/a", [b"one", b"two", b"three"])
            trace.tells("queued", "for the queue $share/jobs/jobs/#")
            trace.tells("sent", "member of the group jobs", client="slow")
        rows = broker.ask("route", topic="jobs/a")["receivers"]
        equal([(one["client"], one["way"]) for one in rows],
              [("", "into the declared queue"), ("slow", "connected")])
        for token, payload in ((broker.reader_token, ""), (broker.watcher_token, "two")):
            answer = broker.call("GET", "peek", token, name="jobs", limit=1)[1]
            equal(([one["payload"] for one in answer["messages"]], answer["more"]),
                  ([payload], True))
        equal([(one["client"], one["claims"]) for one in answer["consumers"]], [("slow", 1)])
        of = 'tenant="default",queue="jobs"'
        until_metrics(broker, f"skald_queue_waiting{{{of}}} 2", f"skald_queue_claimed{{{of}}} 1",
                      f'skald_queue_handled_total{{{of},kind="appended"}} 3')
        equal(broker.command("purge", name="jobs")[0], 200)
        until_metrics(broker, f'skald_queue_dropped_total{{{of},reason="purged"}} 2')
        until(lambda: 0 < broker.ask("queues")["queues"][0]["oldest_age_s"] < 1000,
              "the claimed message grows older")


@OWN
def test_many_groups_come_in_pages_and_have_a_bounded_number_of_metrics():
    with Served(table()) as broker:
        groups = [f"$share/g/secret/{number:03}" for number in range(520)]
        member = broker.subscriber(*[(one, 1) for one in groups])
        first = broker.ask("queues", limit=300)
        rest = broker.ask("queues", limit=300, after=first["queues"][-1]["name"])
        equal([one["name"] for one in first["queues"] + rest["queues"]], [*groups, "jobs"])
        equal((first["more"], rest["more"]), (True, False))
        until_metrics(broker, "skald_queues_not_listed 21",
                      'skald_queue_waiting{tenant="default",queue="jobs"} 0')
        check(b"secret" not in broker.raw("GET", "/metrics")[2], "metrics show a topic")
        publish_many(broker.client(), "secret/007", [b"x"])
        member.close()
        until_metrics(broker, 'skald_queues{tenant="default"} 1',
                      'skald_queues_dropped_total{tenant="default",reason="ended"} 1')


@OWN
def test_a_tenant_has_a_limited_number_of_queues():
    with Lasting(table() + "[tenant.default]\nTotalQueues = 2\n") as broker:
        data, groups = broker.data, [f"$share/g/{number}" for number in range(5)]
        greedy = broker.client()
        equal(sorted(greedy.ask(subscribe(1, *groups)).codes), [0] + [QUOTA] * 4)
        check("TotalQueues" in ctl(data, "declare", "more", "x", fails=True), "in words")
        subscribe_all(broker.client(), "$queue/jobs", codes=[0])
        greedy.ask(unsubscribe(2, *groups))
        workers = [broker.client() for _ in range(8)]
        for worker in workers:
            worker.send(subscribe(1, "$share/h/x"))
        equal([one.next().codes for one in workers], [[0]] * 8, "all want the same last place")
        ctl(data, "declare", "h", "x")
        broker.kill()
        subscribe_all(broker.client(), "$oshare/g/x", codes=[QUOTA])


@slow
@OWN
def test_queues_count_for_the_limits_of_a_tenant_on_bytes():
    spaces = ("TotalQueueBytes", "TotalPersistentSessionSpaceBytes")
    rates = ("TotalPersistentFanOutBytesPerSeconds", "TotalTransientFanOutBytesPerSeconds")
    limits = {**dict.fromkeys(spaces, 4096), **dict.fromkeys(rates, 1),
              "MaxPersistentFanoutBytes": 400}
    with Lasting("".join(f"[tenant.{name}]\n{name} = {value}\n" + user(f"{name}/u") +
                         table(more=f"tenant = '{name}'")
                         for name, value in limits.items())) as broker:
        data = broker.data
        for name in limits:
            publisher = broker.user(f"{name}/u")
            publisher.send(*(publish("jobs", job, 1, at + 1) for at, job in enumerate(JOBS)))
            reasons = [publisher.next().reason for _ in JOBS]
            reasons += publish_many(publisher, "jobs", JOBS[:3])
            queue = seen(data, "jobs", "--tenant", name)
            kept = queue["waiting"]
            equal(sorted(reasons), [0] * kept + [QUOTA] * (23 - kept), name)
            if name not in spaces:
                equal(kept, int(name in rates), name)
                continue
            check(3000 < queue["bytes"] <= 4096, f"{name}: {queue}")
            ctl(data, "purge", "jobs", "--tenant", name, "--yes")
            equal(publish_many(publisher, "jobs", JOBS[:5]), [0] * 5, "there is room again")


@OWN
def test_groups_of_clients_do_not_push_a_declared_queue_out():
    with Lasting(table() + "[tenant.default]\nMaxGroupFanout = 1\n") as broker:
        broker.subscriber(("$share/a/jobs", 1))
        publish_many(broker.client(), "jobs", [b"x"])
        equal(seen(broker.data)["waiting"], 1)


@slow
@OWN
@memory(400)
def test_in_a_cluster():
    with Cluster(spread=True, preamble=table()) as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        until(cluster.has_spread_leaders, "leaders stay where they are", READY)
        ctl(cluster.data(1), "declare", "audit", "jobs/+")
        for one, job in zip(cluster.nodes, JOBS):
            equal(publish_many(one.client(), "jobs/a", [job]), [0])

        def has_all(index):
            queues = ask(cluster.data(index), "queues")["queues"]
            return [(one["name"], one["waiting"]) for one in queues] == [("audit", 3), ("jobs", 3)]
        until(lambda: all(map(has_all, range(3))), "each node lists both once")
        selves = [ask(cluster.data(index), "status")["self"] for index in range(3)]
        leader = selves.index(seen(cluster.data(0))["node"])
        cluster.kill(leader)
        other = (leader + 1) % 3
        until(lambda: has_all(other) and not ask(cluster.data(other), "status")["waits"],
              "new leaders", READY)
        equal(work(cluster.nodes[other].subscriber(("$queue/jobs", 1)), 3), JOBS[:3])


def run_example(language, *program):
    with Lasting(example("toml")) as broker:
        for number in (1, 2, 3):
            subprocess.run([have("mosquitto_pub"), "-p", str(broker.port), "-q", "1", "-t",
                            "jobs/resize", "-m", f"picture {number}"], check=True, timeout=60)
        with Server([*program, example(language).replace("1883", str(broker.port))],
                    log_file=broker.path("printed"),
                    environment={**os.environ, "NODE_PATH": "/usr/share/nodejs"}) as running:
            until(lambda: seen(broker.data)["counts"]["settled"] == 3, "three acks")
            running.wait_for_log("picture 3")
            equal([line.strip() for line in running.logged("picture")],
                  ["picture 1", "picture 2", "picture 3"])


@OWN
def test_the_example_for_paho():
    if not os.path.exists("/usr/lib/python3/dist-packages/paho"):
        raise Skip("python3-paho-mqtt is not installed")
    run_example("python", "/usr/bin/python3", "-c")


@slow
@OWN
def test_the_example_for_node():
    if not os.path.exists("/usr/share/nodejs/mqtt"):
        raise Skip("node-mqtt is not installed")
    run_example("js", have("node"), "-e")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
