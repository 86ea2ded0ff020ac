"""What an ended connection or session leaves behind must not touch the one that follows."""
import select
import sys
import time

from tests.wire.harness import OWN, brokers, folder, main, slow
from tests.wire.messages import leave, waiting
from tests.wire.sessions.helpers import clear, durable, send
from tools.testbed import Node, check, equal
from tools.testbed.packets import connect, puback, publish

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)
DUEL_SECONDS = 1.5


def on_disk(place, loops=2):
    return Node(loops, env={"node.data_dir": place, "mqtt.allow_anonymous": "true"})


def back_online(client, name, topic):
    """CONNECT and the retained "online" in one write."""
    version = client.version
    client.send(connect(name, version, will=(topic, "offline", 1, True, b"")),
                publish(topic, "online", 1, 1, version, retain=True))


def answered(client):
    equal((client.next().type, client.next().type), (2, 4), "CONNACK, PUBACK")


@BOTH
def test_device_returns_at_once(broker, rounds=30):
    """A device loses its connection and returns at once: its old will never comes last
    [MQTT-3.1.2-8]; design.md section 5, CONNECT."""
    for version in VERSIONS:
        topic = f"returns/{version}"
        watcher = broker.subscriber((topic, 1))
        device = broker.socket(version)
        back_online(device, topic, topic)
        answered(device)
        for i in range(rounds):
            if i % 3 == 0:
                device.reset()
            elif i % 3 == 1:
                device.close()  # otherwise the new connection takes over
            before, device = device, broker.socket(version)
            back_online(device, topic, topic)
            answered(device)
            before.close()
        seen = []
        for _ in range(2 * rounds + 1):
            got = watcher.next()
            watcher.send(puback(got.packet_id))
            seen.append(got.payload)
        equal(seen, [b"online"] + [b"offline", b"online"] * rounds)
        watcher.close()


def members(broker):
    """A kept session of QoS 1 that is away, and one of QoS 0 that is there."""
    clear(broker, "keeper")
    clear(broker, "leaver")
    keeper, leaver = durable(broker, "keeper"), durable(broker, "leaver")
    keeper.subscribe(("$share/g1/#", 1))
    leaver.subscribe(("$share/g1/#", 0))
    leave(keeper)
    return leaver


def group_loses_nothing(broker, taken_over):
    leaver = members(broker)
    if not taken_over:
        leaver.reset()
    broker.client("leaver")
    payloads = [str(i) for i in range(6)]
    send(broker, "jobs", 1, *payloads)
    keeper = durable(broker, "keeper", present=1)
    equal(sorted(waiting(keeper, len(payloads))), payloads, f"taken over: {taken_over}")
    keeper.close()


@BOTH
def test_group_after_a_clean_start(broker):
    """A member whose session has ended takes no message from the others, from CONNACK on."""
    for i in range(20):
        group_loses_nothing(broker, i % 2 == 0)


@OWN
def test_group_after_a_clean_start_on_disk(rounds=20):
    with folder() as place, on_disk(place) as broker:
        for i in range(rounds):
            group_loses_nothing(broker, i % 2 == 0)


@slow
@BOTH
def test_duel(broker):
    """Devices with one client id that return whenever they are thrown out: each CONNECT gets its
    CONNACK, and each loop tells the operator once."""
    duelists = {}

    def enter():
        client = broker.socket(4)
        client.send(connect("clone", 4))
        duelists[client.socket.fileno()] = client, []

    for _ in range(3):
        enter()
    accepted = silent = 0
    end = time.monotonic() + DUEL_SECONDS
    while time.monotonic() < end:
        for number in select.select(list(duelists), [], [], 0.1)[0]:
            client, seen = duelists[number]
            got = client.receive()
            if got is not None:
                seen.append(got)
                continue
            del duelists[number]
            accepted += seen == [b"\x20\x02\0\0"]
            silent += not seen
            client.close()
            enter()
    equal(silent, 0, f"connections without an answer, beside {accepted} accepted")
    check(accepted > 50, f"only {accepted} got in")
    warnings = len(broker.logged("Client id clone is used by several devices"))
    check(1 <= warnings <= broker.loops, f"{warnings} warnings of {broker.loops} loops")


if __name__ == "__main__":
    sys.exit(main(globals()))
