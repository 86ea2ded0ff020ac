"""The commands of `skald ctl` that need a process, and two others. More is in
tests/scripts/operators."""
import os
import re
import sys
import time

from tests.wire.admin.devices import away
from tests.wire.auth.service import Service
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.nodes import node
from tools.testbed import READY, Cluster, Node, ask, check, ctl, equal, free_ports, until
from tools.testbed.packets import connect, publish


@OWN
def test_a_client_and_its_queue():
    with node() as (broker, data):
        away(broker, "meter", "power/+")
        publisher = broker.client()
        for number in range(3):
            publisher.send(publish("power/1", f"watt {number}", 1, number + 1))
            equal(publisher.next().type, 4, "PUBACK")
        seen = ask(data, "client", "meter")
        equal([one["filter"] for one in seen["subscriptions"]], ["power/+"], "subscriptions")
        equal(seen["client"][0]["queued"], 3, "messages that wait")
        check("power/+" in ctl(data, "client", "meter"), "in words")
        queue = ask(data, "queue", "meter", "--limit", "2")
        equal([one["payload"] for one in queue["messages"]], ["watt 0", "watt 1"], "queue")
        equal(queue["more"], True, "there is a third one")
        last = str(queue["messages"][-1]["seq"])
        rest = ask(data, "queue", "meter", "--after", last)
        equal([one["payload"] for one in rest["messages"]], ["watt 2"], "the rest of the queue")
        transient = broker.subscriber("a/#", "b", name="transient")
        seen = ask(data, "client", "transient")
        equal([one["filter"] for one in seen["subscriptions"]], ["a/#", "b"], "of a connection")
        transient.close()
        check("no such client" in ctl(data, "client", "nobody"), "nobody")


@OWN
def test_an_operator_publishes():
    with node() as (broker, data):
        client = broker.subscriber(("news", 2), name="reader")
        check("published" in ctl(data, "publish", "news", "hello there", "--qos", "1"), "done")
        equal(client.next().payload, b"hello there", "the message")
        check("nobody" in ctl(data, "publish", "void", "x"), "nobody has subscribed")
        ctl(data, "publish", "kept", "x", "--retain", "--qos", "2")
        until(lambda: len(ask(data, "retained", "kept")["messages"]) == 1, "it is retained")


@OWN
def test_actors_waits_and_the_log_level():
    with node() as (broker, data):
        actors = ask(data, "actors")["actors"]
        kinds = {one["kind"] for one in actors}
        check({"loop_actor", "inbox", "dist", "retain", "monitor", "admin", "route_keeper"} <=
              kinds, f"kinds of actors: {kinds}")
        check(all(one["waiting"] < 100 for one in actors), f"mailboxes: {actors}")
        loop_actor = next(one for one in actors if one["kind"] == "loop_actor")
        check(loop_actor["thread"].startswith("loop"), f"{loop_actor}")

        def handled():  # at the latest a question of the monitor, within a second
            return [one["handled"] for one in ask(data, "actors")["actors"]
                    if one["kind"] == "loop_actor"]
        until(lambda: min(handled()) > 0, "loop actors handle messages")
        equal(ask(data, "waits")["waits"], [], "nothing waits")
        check("no cluster" in ctl(data, "balancers"), "a node alone has no balancers")
        check("test builds" in ctl(data, "fail", "sync_ms", "200", fails=True), "no fail points")
        check("must be error, warning" in ctl(data, "log", "loud", fails=True), "no such level")
        ctl(data, "log", "debug")
        broker.client("seen")


@OWN
def test_a_client_that_waits_is_named():
    with folder() as place, Service(lambda _: None) as service:  # it never answers
        data = os.path.join(place, "data")
        with Node(env={"auth.http_url": f"{service.url}/login"},
                    arguments=("--port", "0", "--data", data)) as broker:
            broker.socket().send(connect("late", user_name="bob", password="sesame"))
            until(lambda: ask(data, "waits")["waits"], "a wait")
            wait = ask(data, "waits")["waits"][0]
            check(wait["what"] == "client" and wait["name"].startswith("late"), f"who: {wait}")
            check("login" in wait["reason"] and wait["waits_ms"] >= 1000, f"why: {wait}")


@OWN
def test_help_groups_the_commands_by_task():
    with node() as (_, data):
        titles = re.findall(r"(?m)^(\w[\w ]*):\n  (\S+)", ctl(data, "--help"))
    equal(titles[1:3], [("Overview", "status"), ("Clients and sessions", "clients")])
    check("Subcommands" not in dict(titles), "a command belongs to no task")


@OWN
def test_listeners():
    with folder() as place:
        data, config = os.path.join(place, "data"), os.path.join(place, "node.toml")
        certificate, key = Authority(place).sign("node", days=30)
        admin = free_ports(1)[0]
        with open(config, "w", encoding="utf-8") as file:
            file.write(f"[admin]\nport = {admin}\n[[listener]]\nbind = '{place}/mqtt'\n"
                       "[[listener]]\nbind = '127.0.0.1'\nport = 0\nprotocol = 'wss'\n"
                       f"proxy = true\ncertificate_file = '{certificate}'\nkey_file = '{key}'\n")
        with Node(arguments=("--config", config, "--data", data)) as broker:
            until(lambda: len(broker.ports) == 2, "its log names both listeners")
            port = broker.ports["MQTT over WebSocket and TLS"]
            until(lambda: "clients   served" in ctl(data, "status"), "it serves")
            found = ask(data, "listeners")["listeners"]
            equal([(one["address"], one["protocol"], one["tls"], one["proxy"]) for one in found],
                  [(f"{place}/mqtt", "mqtt", False, False),
                   (f"127.0.0.1:{port}", "websocket", True, True),
                   (f"127.0.0.1:{admin}", "http", False, False)])
            equal(round((found[1]["certificate_ends_ms"] / 1000 - time.time()) / 86400), 30, "days")
            equal(ctl(data, "listeners").splitlines()[3].split()[1:],
                  [f"127.0.0.1:{admin}", "http", "no", "-", "no"], "in words")


@slow
@OWN
@memory(400)
def test_a_node_answers_for_the_processes_of_the_others():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        other = ask(cluster.data(0), "nodes")[2]
        actors = ask(cluster.data(0), "actors", "node3")["actors"]
        equal({one["node"] for one in actors}, {other["id"]}, "actors of another node")
        balancers = ask(cluster.data(0), "balancers")["balancers"]
        check(len({one["node"] for one in balancers}) == 3, f"balancers of all nodes: {balancers}")
        equal({one["address"] for one in ask(cluster.data(0), "listeners")["listeners"]},
              {f"127.0.0.1:{one.port}" for one in cluster.nodes}, "listeners of all nodes")


if __name__ == "__main__":
    sys.exit(main(globals()))
