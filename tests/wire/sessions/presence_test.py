"""Presence events and retained states (docs/guides/presence.md)."""
import json
import sys
import time

from tests.wire.admin.monitored import hashed
from tests.wire.harness import OWN, main, slow
from tests.wire.messages import KEPT
from tests.wire.nodes import node1
from tools.testbed import Cluster, ask, check, ctl, equal, until
from tools.testbed.packets import SESSION_EXPIRY, disconnect, prop, puback, publish, subscribe, user

EVENTS, STATES = "$SYS/brokers/+/clients/#", "$SYS/brokers/cluster/state/"
ON = '[tenant.default]\npresence = "state"\n'


def event(watcher):
    """The next one of a client whose id begins with "d", with its topic."""
    while True:
        packet = watcher.next()
        if packet.qos:
            watcher.send(puback(packet.packet_id))
        told = json.loads(packet.payload)
        if told["clientid"].startswith("d"):
            return {"topic": packet.topic, **told}


def story(watcher, count):
    return [event(watcher).get("reason", "connected") for _ in range(count)]


@OWN
def test_events_have_the_fields_of_emqx():
    with node1(ON + f'[[queue]]\nname = "q"\nfilter = "{EVENTS}"\n') as broker:
        watchers = [broker.subscriber((one, 1))
                    for one in (EVENTS, "$share/g/" + EVENTS, "$queue/q")]
        device = broker.client("d", keep_alive=30, properties=KEPT + user("a", '"\n\\'))
        device.send(disconnect(5, 0, user("b", "c")))
        for watcher in watchers:
            came, went = event(watcher), event(watcher)
            both = {"clientid": "d", "username": "undefined", "ipaddress": "127.0.0.1",
                    "sockport": broker.port, "protocol": "mqtt", "proto_name": "MQTT",
                    "proto_ver": 5, "client_attrs": {}, "node": "node1", "connected_at": came["ts"],
                    "connection": came["connection"]}
            expiry = int.from_bytes(KEPT[1:], "big")
            equal(came, {**both, "topic": "$SYS/brokers/node1/clients/d/connected",
                         "connected": True, "ts": came["ts"], "keepalive": 30, "clean_start": True,
                         "expiry_interval": expiry, "receive_maximum": 256,
                         "conn_props": {"User-Property": {"a": '"\n\\'},
                                        "Session-Expiry-Interval": expiry}})
            equal(went, {**both, "topic": "$SYS/brokers/node1/clients/d/disconnected",
                         "connected": False, "ts": went["ts"], "disconnected_at": went["ts"],
                         "reason": "normal", "disconn_props": {"User-Property": {"b": "c"}}})
            check(came["connection"] < 2 ** 53 and abs(came["ts"] / 1000 - time.time()) < 600, came)


@OWN
def test_each_end_has_its_reason():
    with node1(ON) as broker:
        watcher = broker.subscriber(EVENTS)
        for reason, end in (("tcp_closed", lambda device: device.close()),
                            ("protocol_error", lambda device: device.send(b"\0\0")),
                            ("kicked", lambda _: ctl(broker.data, "disconnect", "d"))):
            end(broker.client("d", 4))
            equal(story(watcher, 2), ["connected", reason])
        broker.client("d", 4, clean=False)
        broker.client("d", 4, clean=False)
        broker.client("d", 4, keep_alive=1)
        equal(story(watcher, 6)[1::2], ["takenover", "discarded", "keepalive_timeout"])


@OWN
def test_any_id_is_one_level():
    with node1(ON) as broker:
        watcher = broker.subscriber("$SYS/brokers/+/clients/+/connected")
        levels = []
        for name in ("d/+#%ä\t", "d" + "/" * 65534, "d" + "/" * 65533):
            broker.client(name)
            told = event(watcher)
            equal(told["clientid"], name)
            levels.append(told["topic"].split("/")[4])
        equal(levels[0], "d%2F%2B%23%25ä%09")
        check(levels[1] != levels[2], "long ids share a topic")


@OWN
def test_the_state_ends_with_the_session():
    def kept():
        return ask(broker.data, "retained", STATES + "d")["messages"]
    with node1(ON) as broker:
        device = broker.client("d", properties=prop(SESSION_EXPIRY, 1))
        until(kept, "its state")
        watcher = broker.subscriber(STATES + "d")
        equal(event(watcher)["connected"], True)
        device.close()
        equal(event(watcher)["connected"], False)
        equal(watcher.next().payload, b"")
        equal(kept(), [])


@OWN
def test_only_a_named_right_reads_and_nobody_writes():
    rules = {"stats": 'subscribe = ["#", "$SYS/#"]', "backend": f'subscribe = ["{EVENTS}"]',
             "free": "", "other/free": ""}
    users = "".join(f'[[user]]\nname = "{name}"\npassword = "{hashed()}"\n{rule}\n'
                    for name, rule in rules.items())

    def login(name):
        return {"user_name": name, "password": "sesame"}
    with node1(ON + users + "[admin]\nsys_interval_s = 0\n") as broker:
        equal(broker.client(**login("stats")).ask(subscribe(1, EVENTS)).codes, [0x87])
        backend = broker.subscriber((EVENTS, 1), **login("backend"))
        blind = [broker.subscriber("#", "$SYS/#", **login("free")),
                 broker.subscriber("#", EVENTS, **login("other/free"))]
        device = broker.client("d", **login("free"))
        told = event(backend)
        equal(told["username"], "free")
        for topic in (told["topic"], STATES + "d"):
            equal(device.ask(publish(topic, "{}", 1, 1)).reason, 0x87)
        for one in blind:
            equal(one.ask(publish("mark")).topic, "mark")


@OWN
def test_a_hint_while_it_is_off_and_a_switch_at_run_time():
    with node1("") as broker:
        watcher = broker.subscriber(EVENTS)
        until(lambda: broker.logged(r'set presence = "events" in \[tenant.default\]'), "a hint")
        broker.client("d-unseen")
        check('"off" "events" "state"' in ctl(broker.data, "limit", "default", "presence", "on",
                                              fails=True), "the error")
        ctl(broker.data, "limit", "default", "presence", "events")
        until(lambda: broker.client("d") and watcher.readable(0.1), "an event")
        equal(event(watcher)["clientid"], "d")


@slow
@OWN
def test_the_death_of_a_node_disconnects_its_clients():
    with Cluster(preamble=ON, ready=True) as cluster:
        until(lambda: cluster.has_voters(3), "three voters")
        watcher = cluster.nodes[1].subscriber((EVENTS, 1), version=4, name="w", clean=False)
        for number in range(20):
            cluster.nodes[0].client(f"d{number}")
        cluster.kill(0)
        told = {}
        for _ in range(40):
            one = event(watcher)
            told.setdefault(one["clientid"], []).append((one["node"], one.get("reason")))
        equal(list(told.values()), [[("node1", None), ("node1", "node_down")]] * 20)


if __name__ == "__main__":
    sys.exit(main(globals()))
