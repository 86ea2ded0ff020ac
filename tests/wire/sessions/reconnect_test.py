"""What an ended connection or session leaves behind must not touch the one that follows."""
import select
import sys
import time

from tests.wire.harness import OWN, brokers, folder, main, slow
from tests.wire.messages import leave, waiting
from tests.wire.retained.helpers import retained_now
from tests.wire.sessions.helpers import clear, durable, send
from tests.wire.tenants.helpers import Lasting
from tools.testbed import Client, Node, check, equal, until
from tools.testbed.packets import connect, puback, publish, pubrel

BOTH = brokers(1, 4)
VERSIONS = (3, 4, 5)
DUEL_SECONDS = 1.5


def on_disk(place, loops=2):
    return Node(loops, env={"node.data_dir": place, "mqtt.allow_anonymous": "true"})


def back_online(client, name, topic, **options):
    """CONNECT and the retained "online" in one write."""
    version = client.version
    client.send(connect(name, version, will=(topic, "offline", 1, True, b""), **options),
                publish(topic, "online", 1, 1, version, retain=True))


def answered(client):
    equal((client.next().type, client.next().type), (2, 4), "CONNACK, PUBACK")


def devices_return(broker, rounds, **options):
    """A device loses its connection and returns at once: its old will never comes last."""
    for version in VERSIONS:
        topic = f"returns/{version}"
        watcher = broker.subscriber((topic, 1))
        device = broker.socket(version)
        back_online(device, topic, topic, **options)
        answered(device)
        for i in range(rounds):
            if i % 3 == 0:
                device.reset()
            elif i % 3 == 1:
                device.close()  # otherwise the new connection takes over
            before, device = device, broker.socket(version)
            back_online(device, topic, topic, **options)
            answered(device)
            before.close()
        seen = []
        for _ in range(2 * rounds + 1):
            got = watcher.next()
            watcher.send(puback(got.packet_id))
            seen.append(got.payload)
        equal(seen, [b"online"] + [b"offline", b"online"] * rounds)
        watcher.close()


@BOTH
def test_device_returns_at_once(broker):
    """[MQTT-3.1.2-8]; design.md section 5, CONNECT."""
    devices_return(broker, 30)


@OWN
def test_device_returns_at_once_on_disk():
    with folder() as place, on_disk(place) as broker:
        devices_return(broker, 30)
        devices_return(broker, 10, clean=False)


@OWN
def test_many_devices_return_at_once(count=300, rounds=3):
    """As after a power cut of an access point."""
    with folder() as place, on_disk(place) as broker:
        names = [f"fleet/{i}" for i in range(count)]
        devices = {}
        for _ in range(rounds + 1):
            for device in devices.values():
                device.reset()
            devices = {name: Client(broker.port, 4) for name in names}
            for name, device in devices.items():
                back_online(device, name, name)
            for device in devices.values():
                answered(device)
            found = retained_now(broker, "fleet/#")
            equal([name for name in names if found.get(name) != b"online"], [])


@BOTH
def test_clean_disconnect_and_return_at_once(broker):
    """No will, though the last publishes are still being stored when the client is back
    [MQTT-3.14.4-3]."""
    watcher = broker.subscriber(("leaves", 0))
    for i in range(60):
        device = broker.socket(4)
        device.send(connect("leaves", 4, will=("leaves", "offline", 0, False, b"")),
                    publish("leaves", str(i), version=4, retain=True), b"\xe0\0")
    seen = []
    while not seen or seen[-1] != b"59":
        seen.append(watcher.next().payload)
    check(b"offline" not in seen, f"a will of a client that said goodbye: {seen}")


# -- sessions that should have ended

@BOTH
def test_session_without_expiry_ends_with_its_connection(broker):
    """Also when another connection takes over, and though it was resumed from one that was kept
    [MQTT 5.0 3.1.2.11.2]."""
    for taken_over in (True, False):
        clear(broker, "ends")
        leave(durable(broker, "ends", expiry=600))
        resumed = broker.client("ends", clean=False)
        equal(resumed.connack.present, 1)
        if not taken_over:
            resumed.reset()
        equal(broker.client("ends", clean=False).connack.present, 0, f"taken over: {taken_over}")


# -- groups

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
@OWN
def test_group_and_kill(rounds=8, burst=60):
    """A QoS 2 publish that its publisher repeats after kill -9 reaches one member of a group
    [MQTT-4.3.3-2, 4.8.2-4]."""
    with Lasting("[mqtt]\nallow_anonymous = true\n") as broker:
        for i in range(2):
            member = durable(broker, f"m{i}", 4).subscribe(("$share/q/work", 2))
        for turn in range(rounds):
            publisher, received = durable(broker, "publisher", 4), set()
            jobs = {k: f"{turn}.{k}" for k in range(1, burst + 1)}
            publisher.send(*[publish("work", text, 2, k, 4) for k, text in jobs.items()])
            for _ in range(turn * 3 % burst):
                received.add(publisher.next().packet_id)
            broker.kill()
            publisher = durable(broker, "publisher", 4, present=1)
            publisher.send(*[pubrel(k) if k in received else
                             publish("work", text, 2, k, 4, dup=True) for k, text in jobs.items()])
            while jobs:
                got = publisher.next()
                if got.type == 5:
                    publisher.send(pubrel(got.packet_id))
                else:
                    del jobs[got.packet_id]
            seen = []
            back = [durable(broker, f"m{i}", 4, present=1) for i in range(2)]

            def all_have_come():
                for member in back:
                    seen.extend(waiting(member))
                return len(seen) >= burst
            until(all_have_come, "all jobs")
            for member in back:
                seen += waiting(member)
                leave(member)
            equal(sorted(seen), sorted(f"{turn}.{k}" for k in range(1, burst + 1)))


# -- one client id on several devices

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
    warnings = len(broker.logged("clone.*several devices"))
    check(1 <= warnings <= broker.loops, f"{warnings} warnings of {broker.loops} loops")


if __name__ == "__main__":
    sys.exit(main(globals()))
