"""Clients in the shapes of well-known software: what they send, in its order and numbers, and what
they count on. The smaller ones are in tests/scripts/sessions/client_patterns.txt, and the clients
themselves in stock_test.py."""
import json
import struct
import sys
import time

from tests.wire import bounds
from tests.wire.harness import OWN, brokers, main, measured, slow
from tests.wire.retained.helpers import retain, retained_now
from tools.testbed import Node, check, equal, until
from tools.testbed.packets import PINGREQ, PINGRESP, puback, publish, suback, subscribe

BOTH = brokers(1, 4)


def forget(broker, topic_filter):
    """Takes away what is retained."""
    client = broker.client("", 5)
    for topic in retained_now(broker, topic_filter):
        retain(client, topic, "")


# -- Home Assistant: 3.1.1, clean, keep alive 60, hundreds of filters in one SUBSCRIBE, discovery

DISCOVERED = 400


def home_devices(client):
    """Discovery messages over 1 KB and a state each, all retained, as a fleet of devices sends."""
    for start in range(0, DISCOVERED, 100):
        for i in range(start, start + 100):
            config = json.dumps({"name": f"Sensor {i}", "unique_id": f"dev{i}",
                                 "state_topic": f"dev/{i}/state",
                                 "availability_topic": f"dev/{i}/availability",
                                 "device": {"identifiers": [f"dev{i}"], "model": "x" * 1000}})
            kind = ("sensor", "light", "switch")[i % 3]
            node = f"/node{i}" if i % 2 else ""
            client.send(publish(f"homeassistant/{kind}{node}/dev{i}/config", config, 1, 1, 4,
                                retain=True),
                        publish(f"dev/{i}/state", str(i), 1, 2, 4, retain=True),
                        publish(f"dev/{i}/availability", "online", 1, 3, 4, retain=True))
        for _ in range(300):
            equal(client.next().type, 4, "PUBACK")


@BOTH
@measured
def test_home_assistant(broker):
    home_devices(broker.client("devices", 4))
    started = time.monotonic()
    home = broker.client("home-assistant", 4, keep_alive=60,
                         will=("homeassistant/status", "offline", 0, True, b""))
    # Wildcards one SUBSCRIBE each, all at once.
    home.send(subscribe(1, "homeassistant/+/+/config", version=4),
              subscribe(2, "homeassistant/+/+/+/config", version=4),
              publish("homeassistant/status", "online", 0, version=4, retain=True))
    configs, acks = {}, []
    while len(configs) < DISCOVERED or len(acks) < 2:
        got = home.next()
        if got.type == 9:
            acks.append(got.packet_id)
        else:
            equal(got.retain, 1)
            check(got.topic not in configs, "each once")
            configs[got.topic] = json.loads(got.payload)
    # Then what discovery named: two filters a device, 500 and 300 in one packet.
    filters = [topic for config in configs.values()
               for topic in (config["state_topic"], config["availability_topic"])]
    states = {}
    for packet_id, some in ((3, filters[:500]), (4, filters[500:])):
        home.send(subscribe(packet_id, *((name, 0) for name in some), version=4))
        waiting = len(some) + 1
        while waiting:
            got = home.next()
            waiting -= 1
            if got.type == 9:
                equal((got.packet_id, got.codes), (packet_id, [0] * len(some)))
            else:
                states[got.topic] = got.payload
    equal(len(states), 2 * DISCOVERED, "all states, whatever their number")
    bounds.seconds(time.monotonic() - started, 10, "its start")  # then it gives up on a SUBACK
    # Its birth is seen by devices, and its will when it dies.
    watcher = broker.subscriber("homeassistant/status", version=4)
    watcher.expect(publish("homeassistant/status", "online", version=4, retain=True))
    home.reset()
    watcher.expect(publish("homeassistant/status", "offline", version=4))
    until(lambda: retained_now(broker, "homeassistant/status") ==
          {"homeassistant/status": b"offline"}, "the will is retained")
    forget(broker, "homeassistant/#")
    forget(broker, "dev/#")


# -- MQTT Explorer: `#` and `$SYS/#` at once on a broker full of retained messages

@BOTH
def test_mqtt_explorer(broker):
    """It sees all that is retained, then all that passes, on a broker that others keep busy."""
    publisher = broker.client("p", 5)
    for start in range(0, 3000, 500):
        publisher.send(*(publish(f"tree/{i // 100}/{i}", f"v{i}", 1, i - start + 1, retain=True)
                         for i in range(start, start + 500)))
        for _ in range(500):
            equal(publisher.next().type, 4)
    explorer = broker.client("mqtt-explorer-0a1b", 4, keep_alive=60)
    explorer.send(subscribe(1, "#", version=4) + subscribe(2, "$SYS/#", version=4))
    seen, acks = {}, 0
    while len(seen) < 3000 or acks < 2:
        got = explorer.next()
        if got.type == 9:
            acks += 1
            equal(got.codes, [0])
        elif not got.topic.startswith("$SYS/"):
            seen[got.topic] = got.payload
    equal(seen["tree/7/777"], b"v777")
    for i in range(2000):
        publisher.send(publish(f"live/{i % 50}", b"x" * (20_000 if i % 100 == 0 else 50)))
    count = 0
    while count < 2000:
        count += explorer.next().topic.startswith("live/")
    explorer.send(PINGREQ)
    while explorer.next().type == 3:
        pass  # what is left of $SYS
    explorer.close()
    for i in range(3000):
        publisher.send(publish(f"tree/{i // 100}/{i}", "", retain=True))
    publisher.exchange(PINGREQ, PINGRESP)


# -- Sparkplug B: NDEATH as will with bdSeq, births in sequence, a primary host with STATE

def births(sequence, metrics):
    """A stand-in for the protobuf payload: binary, with a sequence number."""
    return struct.pack(">BQ", sequence, 0x7A00 + metrics) + bytes(range(256)) * metrics


@BOTH
def test_sparkplug(broker):
    host = broker.client("host", 4, will=("spBv1.0/STATE/host", '{"online":false}', 1, True, b""))
    host.subscribe(("spBv1.0/#", 1))
    host.send(publish("spBv1.0/STATE/host", '{"online":true}', 1, 2, 4, retain=True))
    equal({host.next().type, host.next().type}, {3, 4})
    for session in range(3):  # bdSeq of the death is that of the birth
        death = struct.pack(">BQ", 0, session)
        edge = broker.client("edge1", 4, keep_alive=5,
                             will=("spBv1.0/group/NDEATH/edge1", death, 1, False, b""))
        edge.exchange(subscribe(1, ("spBv1.0/group/NCMD/edge1/#", 1), ("spBv1.0/STATE/host", 1),
                                ("spBv1.0/group/DCMD/edge1/#", 1), version=4),
                      suback(1, 1, 1, 1, version=4))
        state = edge.next()
        equal((state.topic, state.payload, state.retain),
              ("spBv1.0/STATE/host", b'{"online":true}', 1), "the host is there")
        edge.send(puback(state.packet_id), publish("spBv1.0/group/NBIRTH/edge1",
                                                   births(0, 40), 0, version=4))
        for device in range(20):
            edge.send(publish(f"spBv1.0/group/DBIRTH/edge1/d{device}", births(device + 1, 10), 0,
                              version=4))
        for sequence in range(21, 256):
            edge.send(publish(f"spBv1.0/group/DDATA/edge1/d{sequence % 20}",
                              births(sequence, 1), 0, version=4))
        for sequence in range(256):  # no gap, or the host asks for all births again
            got = host.next()
            equal((got.payload[0], got.qos, got.retain), (sequence, 0, 0))
        host.send(publish("spBv1.0/group/NCMD/edge1", "rebirth", 0, version=4))
        equal(host.next().topic, "spBv1.0/group/NCMD/edge1", "its own filter matches too")
        edge.expect(publish("spBv1.0/group/NCMD/edge1", "rebirth", version=4))
        edge.reset()
        got = host.next()
        equal((got.topic, got.payload, got.retain), ("spBv1.0/group/NDEATH/edge1", death, 0))
        host.send(puback(got.packet_id))
    forget(broker, "spBv1.0/#")


# -- cloned devices: two with one client id, each putting the other out

@OWN
def test_cloned_client_ids():
    """The log names both addresses, so that an operator finds the clones."""
    with Node(2) as broker:
        def address(client):
            return "{}:{}".format(*client.socket.getsockname())
        clones = [broker.client("clone", 4)]
        for _ in range(6):
            clones.append(broker.client("clone", 4))
            clones[-2].expect_end()
        for old, new in zip(clones, clones[1:]):
            broker.wait_for_log(rf"New client connected from {address(new)} as clone ")
            broker.wait_for_log(rf"Client clone \[{address(old)}\] disconnected: "
                                r"session taken over\.")
        clones[-1].exchange(PINGREQ, PINGRESP)


# -- cameras: large payloads beside small ones

@slow
@OWN
@measured
def test_camera_frames():
    """Frames of 100 KB to nearly 1 MB, ten a second from several cameras; buttons stay quick."""
    with Node(2) as broker:
        viewers = [broker.subscriber("frigate/#", version=4) for _ in range(3)]
        button = broker.subscriber("button", version=5, name="button")
        cameras = [broker.client(f"camera{i}", 4) for i in range(3)]
        sizes = [100_000, 400_000, (1 << 20) - 100]
        slowest = 0.0
        for turn in range(10):
            for i, camera in enumerate(cameras):
                camera.send(publish(f"frigate/{i}", bytes([turn]) * sizes[(turn + i) % 3], 0,
                                    version=4))
            started = time.monotonic()
            button.exchange(publish("button", "pressed"), publish("button", "pressed"))
            slowest = max(slowest, time.monotonic() - started)
            for viewer in viewers:
                got = [viewer.next() for _ in cameras]
                equal({p.topic: (len(p.payload), set(p.payload)) for p in got},
                      {f"frigate/{i}": (sizes[(turn + i) % 3], {turn}) for i in range(3)})
        bounds.seconds(slowest, 2, "the slowest button")


if __name__ == "__main__":
    sys.exit(main(globals()))
