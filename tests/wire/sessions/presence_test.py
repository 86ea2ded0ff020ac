"""Presence events (docs/guides/presence.md)."""
import json
import sys
import time

from tests.wire.harness import OWN, main
from tests.wire.messages import KEPT
from tests.wire.nodes import node1
from tools.testbed import check, equal, until
from tools.testbed.packets import disconnect, puback, user

EVENTS = "$SYS/brokers/+/clients/#"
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
def test_a_hint_while_it_is_off():
    with node1("") as broker:
        broker.subscriber(EVENTS)
        until(lambda: broker.logged(r'set presence = "events" in \[tenant.default\]'), "a hint")


if __name__ == "__main__":
    sys.exit(main(globals()))
