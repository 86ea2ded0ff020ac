"""A cluster of the last release rolls to this build and back under load. Nothing is lost, and the
replicas of both builds hold equal data. What it has stored, and each edit on the way, outlasts a
raise of the level.

SKALD_BASE names the program of that release; `./dev upgrade` sets it. The clusters then run at each
level that both support. Without it, this build plays both parts at one level, with less load."""
import contextlib
import itertools
import os
import random
import shutil
import sys
import tomllib

from tests.mqtt.connectors.sink.real.targets import Http
from tests.tools.deploy.load import Load
from tests.upgrade import level_2, mixed_load, stored
from tests.upgrade.edits import Edits
from tests.upgrade.releases import (LEVEL, OLDEST, PREVIOUS, answers, await_level, expect_refusal,
                                    read_replicas, roll, stop)
from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.messages import acked
from tools.testbed import READY, Cluster, Node, ask, check, ctl, equal, free_ports, manage, until

BASE = os.environ.get("SKALD_BASE")
SHARED_LEVELS = range(OLDEST, LEVEL)
STEPS = 20 if BASE else 3  # of each kind of load, after each restart
COMPARED = {"inbox route", "queue route", "route tombstone", "user", "session", "subscription",
            "message", "payload", "queue header", "member", "block", "retained",
            "retained tombstone", "channel"}  # the load must leave at least these kinds


@contextlib.contextmanager
def old_cluster(level):
    with Http() as target, Node(1) as far, Cluster(loops=1, admin=True, start=False) as cluster:
        for config, port in zip(cluster.configs, free_ports(3)):
            config.write(port=port, preamble=user("load") + mixed_load.configuration(target, far))
        cluster.start_all(program=BASE, env={"node.founding_level": level})
        cluster.wait_until_ready(READY)
        until(lambda: cluster.has_voters(3), "three voters", READY)
        yield cluster, (target, far)


@contextlib.contextmanager
def under_load(cluster, peers):
    load, mixed = Load(lambda: ("127.0.0.1", random.choice(cluster.configs).port), "sesame"), None
    try:
        mixed = mixed_load.MixedLoad(cluster, *peers)
        mixed.proceed(STEPS)
        yield load, mixed
        mixed.proceed(STEPS)
        print("  ", load.verify())
        equal(load.wills, [], "wills of devices that only had to reconnect")
    finally:
        load.running = False
        if mixed:
            mixed.stop()


def roll_slowly(cluster, mixed, program, indexes=(0, 1, 2)):
    for index in indexes:
        roll(cluster, program, (index,))
        mixed.proceed(STEPS)


def rolls_in_and_back(level):
    with old_cluster(level) as (cluster, peers):
        with under_load(cluster, peers) as (load, mixed):
            level_2.store(cluster.data(0), cluster.nodes[1], "load")
            roll_slowly(cluster, mixed, None)
            roll_slowly(cluster, mixed, BASE, (1, 2))  # so both builds apply the last commands
            ranges = ask(cluster.data(0), "ranges")
            manage(cluster.data(0), "split", ranges[1]["id"])
            for one in ranges[::2]:  # both builds lead
                manage(cluster.data(0), "transfer", one["id"], "node1")
        nodes = until(lambda: read_replicas(cluster, (None, BASE, BASE)), "a common index", 200)
        equal(stored.differences(*nodes)[:6], [], "differences between the replicas")
        equal(COMPARED - stored.kinds_of(nodes[0]), set(), "kinds that were not compared")
        print(f"   equal on 3 nodes: {sum(one.part == 'record' for one in nodes[0])} records of "
              f"{len(stored.applied_of(nodes[0]))} ranges")
        await_level(cluster.data(0), level)
        load.verify_away(load.acknowledged)
        print("  ", mixed.verify())


@slow
@OWN
@memory(400)
def test_a_cluster_rolls_in_and_back_and_its_replicas_are_equal():
    for level in SHARED_LEVELS if BASE else (PREVIOUS,):
        rolls_in_and_back(level)


def export_shows_the_files(cluster):
    """The files are still those of the last release."""
    def tables(text):
        return {(kind, one.get("tenant"), one["name"], one.get("filter"), *one.get("topics", ()))
                for kind in ("sink", "bridge", "queue", "stream")
                for one in tomllib.loads(text).get(kind, ())}
    for config in cluster.configs:
        wanted = tables(config.text())
        until(lambda: wanted <= tables(ctl(config.data, "export")), f"export has {wanted}")
        ctl(config.data, "diff", config.path)
    print("   export shows:", ", ".join(f"{one[0]} {one[2]}" for one in sorted(wanted)))


def features_work(cluster):
    data, backup = cluster.data(0), f"{cluster.folder.name}/backup"
    level_2.find(data, cluster.nodes[2], "load")
    check(ask(data, "client", "lamp")["story"], "a story")
    until(lambda: "device-" in ctl(data, "busiest"), "the busiest clients")
    ctl(data, "backup", backup)
    ctl(data, "verify", backup)
    for index, config in enumerate(cluster.configs):
        with open(config.path, "a", encoding="utf-8") as file:
            file.write('[[sink]]\nname = "rule"\nfilter = "heat"\ntype = "mqtt"\n'
                       """select = "SELECT 'alarm' AS topic, payload FROM messages"\n""")
        ctl(cluster.data(index), "reload")
    pager = cluster.nodes[1].subscriber("alarm", user_name="load", password="sesame")
    ctl(data, "publish", "heat", "31")
    equal(pager.next().payload, b"31", "the row of a rule")
    level_2.leave(level_2.session(cluster.nodes[1], "load", "lamp"))
    ctl(data, "end", "--prefix", "lam", "--yes")
    equal(level_2.session(cluster.nodes[1], "load", "lamp").connack.present, 0,
          "Session Present after an end in bulk")


def rolls_in_and_is_raised(level):
    with old_cluster(level) as (cluster, peers):
        with under_load(cluster, peers) as (load, mixed):
            level_2.store(cluster.data(0), cluster.nodes[1], "load")
            edits = Edits(cluster, BASE)
            for program, index in itertools.product((None, BASE, None) if BASE else (), range(3)):
                roll_slowly(cluster, mixed, program, (index,))
                edits.go_on(index, program)
            answers(cluster.data(0), f"the level is {LEVEL}", LEVEL)
            for index in range(3):
                await_level(cluster.data(index), LEVEL)
            edits.go_on(0, None)
            edits.verify_backlogs(mixed)
            export_shows_the_files(cluster)
            mixed.proceed(STEPS)
            features_work(cluster)
        load.verify_away(load.acknowledged)
        print("  ", mixed.verify())


@slow
@OWN
@memory(400)
def test_a_cluster_rolls_in_and_is_raised_and_the_features_work():
    for level in SHARED_LEVELS if BASE else (OLDEST,):
        rolls_in_and_is_raised(level)


@OWN
def test_the_comparison_finds_another_value_and_another_key():
    with folder() as place:
        equal(Node(arguments=("--port", "0", "--data", f"{place}/common")).stop(), 0, "exit code")

        def replica(topic, payload):
            """Of the retain range, after one more command."""
            data = shutil.copytree(f"{place}/common", f"{place}/{topic}-{payload}")
            with Node(arguments=("--port", "0", "--data", data)) as node:
                acked(node.client(), topic, payload, retain=True)
            return [one for one in stored.read_directory(data) if one.store == "retain"]

        first = replica("a", "left")
        equal(stored.differences(first, first), [], "differences from itself")
        for topic, payload in (("a", "this"), ("b", "left")):
            found = stored.differences(first, first, replica(topic, payload))
            equal({(one.key[-3:-2].decode(), one.value[-4:].decode()) for one in found
                   if stored.kind_of(one) == "retained"}, {("a", "left"), (topic, payload)})


@slow
@OWN
def test_only_data_of_its_level_goes_back_to_the_last_release():
    for level in (*SHARED_LEVELS, LEVEL):
        env = {"node.founding_level": level} if level < LEVEL else None
        with folder() as place:
            with Node(arguments=("--port", "0", "--data", f"{place}/data"), env=env) as node:
                acked(node.client(), "kept", "value", retain=True)
                ctl(f"{place}/data", "backup", f"{place}/backup")
            for words in ((f"{place}/data",), (f"{place}/new", "--restore", f"{place}/backup")):
                arguments = ("--port", "0", "--data", *words)
                if BASE and level == LEVEL:
                    expect_refusal(Node(arguments=arguments, program=BASE, wait=False))
                with Node(arguments=arguments, program=BASE if level < LEVEL else None) as node:
                    check(node.subscriber("kept").next().payload == b"value", "the message")
                    await_level(words[0], level)


if __name__ == "__main__":
    sys.exit(main(globals()))
