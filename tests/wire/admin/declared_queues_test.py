"""Declared queues on a real node: a kill, the log, and the examples of docs/guides/queues.md.
Their rules are in tests/scripts/queues."""
import os
import subprocess

from tests.wire.admin.queues import example, seen, table, until_metrics
from tests.wire.admin.served import Served
from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, Skip, have, main, slow
from tests.wire.messages import publish_many, subscribe_all, work
from tests.wire.tenants.helpers import Lasting
from tools.testbed import check, equal, until
from tools.testbed.packets import BAD_FILTER, NOT_AUTHORIZED, publish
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
def test_the_log_tells_of_full_queues():
    ways = ("refuse", "drop_newest", "drop_oldest")
    tables = "".join(table(way, f"max_bytes = 4096\nwhen_full = '{way}'") for way in ways)
    with Lasting(tables) as broker:
        for way in ways:
            publish_many(broker.client(), way, JOBS)
        old = broker.client(version=4)
        old.send(publish("refuse", JOBS[0], 1, 1, 4))
        old.expect_end()
        broker.wait_for_log("the queue refuse of the tenant default has no room")
        for why in ("group_full", "oldest"):
            broker.wait_for_log(f"OVERFLOWED tenant=default reason={why}")


@OWN
def test_the_log_tells_what_is_wrong_with_a_subscription():
    with Lasting(table() + user("all") +
                 user("part", rules="subscribe = ['jobs/#']\nreceive = ['jobs/a']")) as broker:
        subscribe_all(broker.user("all"), "$queue/none", "$queue/jobs/jobs/a",
                      "$share/jobs/jobs/+", codes=[BAD_FILTER, BAD_FILTER, 0])
        subscribe_all(broker.user("part"), "$queue/jobs", codes=[NOT_AUTHORIZED])
        for words in ("no queue of this name", "another filter", "receive its whole filter",
                      "a group of its own; to read the declared queue",
                      "problem: .*access_denied.*no queue of this name"):
            broker.wait_for_log(words)


@OWN
def test_the_page_of_metrics_names_declared_queues_but_no_topic_of_a_group():
    with Served(table()) as broker:
        broker.subscriber(("$share/g/secret", 1))
        until_metrics(broker, 'skald_queues{tenant="default"} 2',
                      'skald_queue_waiting{tenant="default",queue="jobs"} 0')
        check("secret" not in broker.metrics_page(), "metrics show a topic")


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
