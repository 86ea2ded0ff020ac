"""What operators can ask a node, and what they can tell it to do: each command of `skald ctl`."""
import os
import re
import sys
import time

from tests.wire.admin.devices import away, ids
from tests.wire.auth.service import Service
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.messages import KEPT
from tests.wire.nodes import node
from tools.testbed import READY, Cluster, Node, ask, check, ctl, equal, free_ports, until
from tools.testbed.packets import PINGREQ, connect, prop, publish, subscribe


@OWN
def test_clients_are_searched_by_state_and_sorted_by_queue():
    with node() as (broker, data):
        away(broker, "b", "one")
        away(broker, "c", "#")
        broker.subscriber(("two", 1), version=4, name="d", clean=False)
        writer = broker.client("a")
        for topic in ("one", "two", "two"):
            writer.ask(publish(topic, "x", 1, 1))
        until(lambda: ids(ask(data, "clients", "--state", "away")) == ["b", "c"], "two are away")
        equal(ids(ask(data, "clients", "--state", "connected")), ["a", "d"])
        equal(ids(ask(data, "clients", "--user", "ann")), [])
        longest = ask(data, "clients", "--sort", "queue", "--limit", "2")["clients"]
        equal([(one["queued"], one["connected"]) for one in longest], [(3, False), (2, True)])
        here, gone = ask(data, "clients")["clients"][:2]
        equal((here["listener"], gone["last_reason"]), (broker.port, "tcp_closed"))
        check(all(abs(one["since_ms"] / 1000 - time.time()) < 600 for one in (here, gone)), "since")
        check("connected or away" in ctl(data, "clients", "--state", "up", fails=True), "the error")


@slow
@OWN
def test_sessions_of_any_node_are_subscribed_and_unsubscribed():
    with Cluster(spread=True) as cluster:
        data, other = cluster.data(0), cluster.nodes[1]
        until(lambda: cluster.has_voters(3) and cluster.has_spread_leaders(), "balance", 60)
        clients = [other.client("transient"), other.client("persistent", properties=KEPT)]
        away(other, "away", "old")
        until(lambda: ids(ask(data, "clients", "--state", "away")) == ["away"], "it is away")
        writer = cluster.nodes[2].client()
        for name in ("transient", "persistent", "away"):
            for topic in ("new", "old"):
                check("with QoS 1" in ctl(data, "subscribe", name, topic), "the answer")
            ctl(data, "unsubscribe", name, "old")
            check("not done" in ctl(data, "unsubscribe", name, "old", fails=True), "it is gone")
            check("not done" in ctl(data, "subscribe", name, "a/#/b", fails=True), "no filter")
        check("no such session" in ctl(data, "subscribe", "nobody", "a", fails=True), "the error")
        for topic in ("old", "new"):
            writer.ask(publish(topic, "x", 1, 1))
        for client in (*clients, other.client("away", clean=False, properties=KEPT)):
            equal(client.next().topic, "new")


@OWN
def test_clients_are_listed_page_by_page():
    with node() as (broker, data):
        away(broker, "car-9", "a")
        for name in ("car-1", "car-2", "bus-1"):
            broker.client(name)
        until(lambda: len(ask(data, "clients", "car-")["clients"]) == 3, "three cars")
        until(lambda: not ask(data, "clients", "car-9")["clients"][0]["connected"], "one is away")
        first = ask(data, "clients", "car-", "--limit", "2")
        equal((ids(first), first["more"]), (["car-1", "car-2"], True), "first page")
        second = ask(data, "clients", "car-", "--limit", "2", "--after", "car-2")
        equal((ids(second), second["more"]), (["car-9"], False), "second page")
        found = first["clients"][0]
        equal((found["connected"], found["version"], found["persistent"]), (True, "5", False), "it")
        check(found["address"].startswith("127.0.0.1:"), f"address: {found}")
        equal(ids(ask(data, "clients", "--address", "127.", "car-")), ["car-1", "car-2"], "address")
        equal(ids(ask(data, "clients", "--tenant", "other")), [], "another tenant")
        check("car-9" in ctl(data, "clients") and "away" in ctl(data, "clients"), "in words")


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
def test_who_gets_a_message_and_by_which_way():
    with node() as (broker, data):
        away(broker, "stored", "t/+")
        away(broker, "member", "$share/g/t/1")
        broker.subscriber("t/#", name="live")
        broker.subscriber("$share/g/t/+", name="worker")
        broker.subscriber("u", name="other")
        until(lambda: "while it is offline" in ctl(data, "route", "t/1"), "the member is away")
        receivers = ask(data, "route", "t/1")["receivers"]
        equal(sorted((one["client"], one["filter"], one["group"]) for one in receivers),
              [("", "t/+", "g"), ("", "t/1", "g"), ("live", "t/#", ""), ("member", "t/1", "g"),
               ("stored", "t/+", ""), ("worker", "t/+", "g")], "receivers")
        check("through its queue" in ctl(data, "route", "t/1"), "ways in words")
        check("Nobody" in ctl(data, "route", "nothing"), "nobody")
        check("invalid topic name" in ctl(data, "route", "t/#", fails=True), "a filter is refused")


@OWN
def test_retained_messages_are_shown_and_cleared():
    with node() as (broker, data):
        client = broker.client()
        for number in range(4):
            client.ask(publish(f"r/{number}", f"v{number}", 1, number + 1, retain=True))
        found = ask(data, "retained", "r/#", "--limit", "3")
        equal([(one["topic"], one["payload"]) for one in found["messages"]],
              [("r/0", "v0"), ("r/1", "v1"), ("r/2", "v2")], "the first three")
        equal(found["more"], True, "there is a fourth")
        check("is cleared" in ctl(data, "clear", "r/1"), "there was one")
        until(lambda: [one["topic"] for one in ask(data, "retained")["messages"]] ==
              ["r/0", "r/2", "r/3"], "one is cleared")
        check("had no retained message" in ctl(data, "clear", "r/1"), "there is none")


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
def test_a_client_is_disconnected_and_its_session_ended():
    with node() as (broker, data):
        client = broker.client("guest", clean=False, properties=KEPT)
        ctl(data, "disconnect", "guest")
        client.expect_end(0x98)
        check("no such client" in ctl(data, "disconnect", "guest", fails=True), "it is gone")
        client = broker.client("guest", clean=False, properties=KEPT)
        equal(client.connack.present, 1, "its session stays")
        ctl(data, "end", "guest")
        client.expect_end(0x8E)
        until(lambda: not ask(data, "clients", "guest")["clients"], "no session is left")
        equal(broker.client("guest", clean=False, properties=KEPT).connack.present, 0, "new")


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
        check("levels are" in ctl(data, "log", "loud", fails=True), "no such level")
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
def test_waits_names_a_full_tenant():
    with node() as (broker, data):
        ctl(data, "limit", "default", "TotalConnections", "1")

        def is_named():
            broker.socket().send(connect(""))
            return "too many connections of the tenant" in ctl(data, "waits")
        until(is_named, "the limit is the reason")


@OWN
def test_a_wait_counts_from_its_start_and_not_from_the_last_packet():
    with node({"mqtt.max_queued_messages": 10,
               "mqtt.slow_receiver_timeout_ms": 60000}) as (broker, data):
        reader, writer = broker.client("reader", properties=prop(0x21, 1)), broker.client("writer")
        reader.ask(subscribe(1, ("a", 1)))
        began = time.monotonic()
        writer.send(*(publish("a", "x", 1, number) for number in range(1, 10)))

        def waits():
            writer.send(PINGREQ)
            return [one["waits_ms"] for one in ask(data, "waits")["waits"]
                    if one["name"].startswith("writer")]
        until(waits, "the writer waits, although it is not silent")
        check(waits()[0] <= (time.monotonic() - began + 1) * 1000, "no longer than it has waited")


@slow
@OWN
def test_waits_names_the_kind_of_receiver_that_pauses_a_publisher():
    """An inbox lets a probe through every 100 ms, which must not hide the wait."""
    for expiry_s, reason in ((0, "a subscriber on its node is behind"),
                             (60, "a subscriber with a persistent session is behind")):
        with node({"mqtt.slow_receiver_timeout_ms": 60000,
                   "mqtt.max_queued_messages": 10}) as (broker, data):
            reader = broker.client("reader", properties=prop(0x21, 1) + prop(0x11, expiry_s))
            reader.ask(subscribe(1, ("a", 1)))
            writer = broker.client("writer")
            writer.send(*(publish("a", "x", 1, number) for number in range(1, 500)))
            until(lambda: [one["reason"] for one in ask(data, "waits")["waits"]] == [reason],
                  reason)


@OWN
def test_help_groups_the_commands_by_task():
    with node() as (_, data):
        titles = re.findall(r"(?m)^(\w[\w ]*):\n  (\S+)", ctl(data, "--help"))
    equal(titles[1:3], [("Overview", "status"), ("Clients and sessions", "clients")])
    check("Subcommands" not in dict(titles), "a command belongs to no task")


def set_size(broker, data, size):
    ctl(data, "limit", "default", "SessionInboxSize", str(size))
    ctl(data, "limit", "default", "ReceivingMaximum", str(size))  # CONNACK shows this one
    until(lambda: all(broker.client().connack.properties[0x21] == size for _ in range(4)),
          "the loops have the limits")


@slow
@OWN
def test_a_changed_queue_limit_holds_for_a_connected_session():
    with node({"mqtt.slow_receiver_timeout_ms": 100}) as (broker, data):
        set_size(broker, data, 2)
        reader = broker.client("reader", clean=False, properties=KEPT)
        set_size(broker, data, 5)
        reader.ask(subscribe(1, ("a", 1)))
        for number in range(7):
            ctl(data, "publish", "a", "x", fails=number >= 5)
        equal(len(ask(data, "queue", "reader")["messages"]), 5, "messages in the queue")


@OWN
def test_a_changed_limit_holds_for_a_client_that_was_connecting():
    with node({"mqtt.slow_receiver_timeout_ms": 3000}) as (broker, data):
        ctl(data, "limit", "default", "MaxTopicFiltersPerInbox", "1")
        set_size(broker, data, 400)
        reader, first = (broker.client(name, properties=KEPT) for name in ("reader", "device"))
        reader.subscribe(("a", 1))
        # The reader acknowledges nothing, so these publishes delay the takeover.
        for other in [broker.client() for _ in range(120)]:
            other.send(*(publish("a", "x", 1, number) for number in range(1, 6)))
        until(lambda: ask(data, "client", "reader")["client"][0]["queued"] > 200, "half full")
        first.send(publish("a", "x", 1, 1))
        second = broker.socket()
        second.send(connect("device", properties=KEPT))
        ctl(data, "limit", "default", "MaxTopicFiltersPerInbox", "2")
        set_size(broker, data, 401)
        second.next()
        second.subscribe(("b", 1), ("c", 1))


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
def test_every_node_answers_for_the_cluster():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        for index in range(3):
            cluster.nodes[index].subscriber("all", name=f"client-{index}")
        away(cluster.nodes[0], "sleeper", "all")

        def seen(index):
            return ids(ask(cluster.data(index), "clients"))
        everybody = ["client-0", "client-1", "client-2", "sleeper"]
        until(lambda: all(seen(index) == everybody for index in range(3)), "all nodes agree", READY)
        names = {one["client"] for one in ask(cluster.data(1), "route", "all")["receivers"]}
        equal(names, set(everybody), "receivers on all nodes")
        other = ask(cluster.data(0), "nodes")[2]
        actors = ask(cluster.data(0), "actors", "node3")["actors"]
        equal({one["node"] for one in actors}, {other["id"]}, "actors of another node")
        balancers = ask(cluster.data(0), "balancers")["balancers"]
        check(len({one["node"] for one in balancers}) == 3, f"balancers of all nodes: {balancers}")
        equal({one["address"] for one in ask(cluster.data(0), "listeners")["listeners"]},
              {f"127.0.0.1:{one.port}" for one in cluster.nodes}, "listeners of all nodes")

        def stats():
            nodes = ask(cluster.data(1), "stats")["nodes"]
            return len(nodes), sum(n["clients"] for n in nodes), sum(n["sessions"] for n in nodes)
        until(lambda: stats() == (3, 3, 1), "each client and session is counted once", READY)
        victim = cluster.nodes[2].client("victim")
        ctl(cluster.data(0), "disconnect", "victim")
        victim.expect_end(0x98)
        ctl(cluster.data(1), "end", "sleeper")
        until(lambda: "sleeper" not in seen(2), "its session is over everywhere", READY)


if __name__ == "__main__":
    sys.exit(main(globals()))
