"""`sink backfill` into a real PostgreSQL. Its rules are in tests/scripts/streams/backfill.txt.

SKALD_WRONG_S sets the seconds for which the filter is wrong.
"""
import json
import os
import re
import signal
import subprocess
import sys
import time

from tests.mqtt.connectors.sink.real.cases import SOON, Sinking, numbers, seen, send, sink_table
from tests.mqtt.connectors.sink.real.targets import Http, Postgresql
from tests.mqtt.connectors.sink.real.trials import Devices
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.sinks.helpers import SERVERS, fresh
from tools.testbed import Cluster, Node, ask, check, ctl, elapse, equal, until
from tools.testbed.packets import prop, publish, user

STREAM = '[[stream]]\nname = "past"\nfilter = "in/#"\n'


def backfill(*words):
    return subprocess.Popen([Node.program, "ctl", *words], text=True, stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE)


def place_to_go_on(process):
    _, error = process.communicate(timeout=SOON)
    check(process.returncode != 0, f"it has ended too early: {error}")
    return re.findall(r"--after (\S+)", error)[-1]


def flow(devices, seconds):
    """About 1,000 readings a second."""
    for _ in range(2 * seconds):
        devices.wanted += 500
        until(lambda: len(devices.acked) >= devices.wanted, "acks", SOON)
        elapse(0.5)


@slow
@OWN
@memory(200)
def test_a_wrong_filter_is_mended_afterwards_in_spite_of_a_kill():
    target = fresh(Postgresql)
    with Cluster(admin=True, loops=1, spread=True, preamble=STREAM + sink_table(target)) as cluster:
        until(lambda: cluster.has_voters(3), "three voters", SOON)
        until(cluster.has_spread_leaders, "leaders on all nodes", SOON)
        data, devices = cluster.data(1), Devices(cluster)
        token = re.search(r"skald_\S+", ctl(data, "token", "add", "al", "--role", "operate"))[0]
        devices.start()
        flow(devices, 1)
        since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        ctl(data, "sink", "set", "out", "--filter", "im/#", "--yes")
        flow(devices, int(os.environ.get("SKALD_WRONG_S", 3)))
        ctl(data, "sink", "set", "out", "--filter", "in/#", "--yes")
        flow(devices, 1)
        until(lambda: seen(data)["lag_messages"] == 0, "the live readings", SOON)
        live = len(target.rows())
        check(len(devices.acked) - live >= 2000, "the table lacks readings")

        command = ("sink", "backfill", "out", "--since", since)
        first = backfill("--data", cluster.data(0), *command, "--rate", "500")
        until(lambda: len(target.rows()) > live, "the first rows", SOON)
        devices.wanted += 2000
        cluster.kill(0)
        after = place_to_go_on(first)
        cluster.start(0)
        cluster.wait_until_ready(SOON)
        url = f"http://127.0.0.1:{cluster.configs[2].admin_port}"
        rest = backfill("--url", url, "--token", token, *command, "--after", after)
        check(rest.wait(SOON) == 0, rest.communicate())
        devices.ends = True
        devices.join()
        until(lambda: devices.acked <= {int(row[2]) for row in target.rows()}, "all rows", SOON)

        rows = target.sql("SELECT encode(payload, 'escape'), id FROM mqtt_messages")
        kept = map(json.loads, ctl(data, "history", "in/#", "--format", "jsonl").splitlines())
        ids = {f"{one['payload']}|{one['id']}" for one in kept}
        acked = [row for row in rows if int(row.split("|")[0]) in devices.acked]
        equal((len(acked), set(acked) - ids), (len(devices.acked), set()), "one row each")


@slow
@OWN
def test_it_goes_on_after_ctrl_c_and_after_a_kill_of_ctl():
    target = fresh(Http)
    with Sinking(target, more=STREAM, filter="other") as node:
        send(node, numbers(0, 1000))
        node.change()
        command = ("sink", "backfill", "out", "--since", "1h")
        slowly = ("--data", node.config.data, *command, "--rate", "8")
        first = backfill(*slowly)
        check(first.stderr.readline().startswith("["), "the progress bar")
        first.send_signal(signal.SIGINT)
        after = place_to_go_on(first)
        node.drained()
        equal([int(row[2]) for row in target.rows()].count(0), 1, "the first message")

        with backfill(*slowly, "--after", after) as second:
            after = next(line for line in second.stderr if "--after" in line).split()[-1]
            check(second.stderr.readline() != second.stderr.readline(), "further pages")
            second.kill()
        node.ctl(*command, "--after", after)
        node.drained()
    rows = target.rows()
    equal(sorted(int(payload) for _, _, payload in set(rows)), list(range(1000)), "one id each")
    check(1000 < len(rows) < 1100, f"only the last pages come twice: {len(rows)}")


@slow
@OWN
def test_the_table_of_the_guide_gets_no_double_rows():
    target = fresh(Postgresql)
    with Sinking(target, more=STREAM, filter="in/live") as node:
        client = node.client("meter")
        for number, topic in enumerate(("in/live", "in/missed"), 1):
            client.send(publish(topic, b'{"seq": 1}', 1, number, retain=True,
                                properties=prop(3, "a/b") + user("floor", "2")))
            equal(client.next().reason, 0)
        node.until(delivered=1)
        node.change()
        done = ask(node.config.data, "sink", "backfill", "out", "--since", "earliest")
        equal(done["messages"], 2)
        node.until(lag_messages=0, dead_letters=0)
    same = '1|t|{"content_type": "a/b", "user_properties": [["floor", "2"]]}'
    equal(target.sql("SELECT topic, client_id, qos, retain, properties FROM mqtt_messages "
                     "ORDER BY time, topic"), [f"in/live|meter|{same}", f"in/missed|meter|{same}"])


if __name__ == "__main__":
    with SERVERS:
        sys.exit(main(globals()))
