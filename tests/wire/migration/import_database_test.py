"""skald import mosquitto.db: what a real Mosquitto kept for its clients, they get from the node.

The word `large` in place of a case moves 10,000 retained messages and 500 sessions with
20,000 queued messages; the test suite moves a tenth of that."""
import os
import pathlib
import re
import sqlite3
import subprocess
import sys
import threading
import time

from tests.wire import bounds
from tests.wire.harness import OWN, folder, main, measured, memory
from tests.wire.migration.old_site import USERS, Mosquitto, Moved, Site, listening
from tools.testbed import (PATIENCE, ROOT, Client, Node, WireError, ask, check, equal, read_file,
                           skald, until)
from tools.testbed.packets import (PINGREQ, connect, disconnect, prop, puback, pubcomp, publish,
                                   pubrec, pubrel, suback, subscribe, user)

CONFIGURATION = """user root
listener %PORT1%
password_file %PLACE%/passwords
persistence true
persistence_location %PLACE%/
max_queued_messages 0
"""


def site_in(place):
    site = Site(place)
    site.write("mosquitto.conf", CONFIGURATION.replace("%PLACE%", place)
               .replace("%PORT1%", str(site.ports[0])))
    return site


def join(port, name, version=4, who="alice", **options):
    client = Client(port, version)
    client.send(connect(name, version, clean=False, user_name=who, password=USERS.get(who, "x"),
                        **options))
    client.connack = client.next()
    equal(client.connack.reason, 0, f"CONNACK for {name}")
    return client


def fill(client, messages, window=100):
    """Publishes (topic, payload, options) with QoS 1, or 2 for payloads that end with "2", or 0
    for retained ones that end with "0". Mosquitto queues those of QoS 2 at their PUBREL, so nothing
    is sent meanwhile."""
    waiting = 0

    def drain():
        nonlocal waiting
        while waiting:
            answer = client.next()
            if answer.type == 5:
                client.send(pubrel(answer.packet_id))
            else:
                waiting -= 1
    for number, (topic, payload, options) in enumerate(messages):
        qos = 2 if payload.endswith(b"2") else 1
        if qos == 2 or waiting == window:
            drain()
        if "retain" in options and payload.endswith(b"0"):
            client.send(publish(topic, payload, **options))
            continue
        client.send(publish(topic, payload, qos, number % 60_000 + 1, **options))
        waiting += 1
        if qos == 2:
            drain()
    drain()


def take(client, count):
    """(topic, payload) of so many messages, acknowledged."""
    got = []
    while len(got) < count:
        packet = client.next()
        if packet.type == 6:
            client.send(pubcomp(packet.packet_id))
            continue
        equal(packet.type, 3, "PUBLISH")
        got.append((packet.topic, packet.payload))
        if packet.qos:
            client.send((pubrec if packet.qos == 2 else puback)(packet.packet_id))
    return got


def leave(client):
    """Closes the connection when the broker has read all acks: those that it has not read may be
    lost with it."""
    client.send(PINGREQ)
    while (packet := client.next()).type != 13:
        equal(packet.type, 6, "PUBREL")
        client.send(pubcomp(packet.packet_id))
    client.close()


def use_mosquitto(site, retained, sessions, each):
    """What the clients of session 0, 1, ... have to get, by name."""
    port, due = site.ports[0], {}
    for i in range(sessions):
        client = join(port, f"device{i}")
        client.send(subscribe(1, (f"q/{i}/+", 2), ("all/#", 1), version=4))
        equal(client.receive(), suback(1, 2, 1, version=4))
        client.close()
        due[f"device{i}"] = []
    five = Client(port)
    equal(five.ask(connect("publisher", user_name="alice", password=USERS["alice"])).reason, 0)
    fill(five, [(f"r/{i}", str(i).encode(), {"retain": True, "properties": user("n", str(i))})
                for i in range(retained)])
    messages = []
    for k in range(each):
        for i in range(sessions):
            messages.append((f"q/{i}/{k}", f"{i} {k}".encode(), {"properties": user("k", str(k))}))
            due[f"device{i}"].append(messages[-1][:2])
    messages.append(("all/end", b"to everybody", {}))
    for name in due:
        due[name].append(messages[-1][:2])
    fill(five, messages)
    five.send(disconnect())
    five.expect_end()
    return due


def convert_state(site, file="mosquitto.db"):
    done = skald("import", site.path(file), "--config", site.path("skald.toml"),
                 timeout=PATIENCE * 20)
    return done.returncode, done.stderr


def move(retained, sessions, each):
    with folder() as place:
        site = site_in(place)
        with Mosquitto(site):
            until(lambda: listening(site.ports[0]), "the port of Mosquitto")
            due = use_mosquitto(site, retained, sessions, each)
        equal(site.convert()[0], 0)
        began = time.monotonic()
        code, said = convert_state(site)
        equal(code, 0, said)
        print(f"{time.monotonic() - began:.1f} s: {said.splitlines()[0]}")
        check(f"{retained} retained messages, {sessions} sessions with {2 * sessions} "
              f"subscriptions and {sessions * (each + 1)} queued messages" in said, said)
        check("REFUSED" not in said and "DAMAGED" not in said, said)
        with Moved(site):
            use_skald(site, retained, due)


def use_skald(site, retained, due):
    port = site.ports[0]
    for name, messages in due.items():
        client = join(port, name)
        equal(client.connack.present, 1, name)
        equal(take(client, len(messages)), messages, name)
        leave(client)
    client = Client(port)
    equal(client.ask(connect("reader", user_name="alice", password=USERS["alice"])).reason, 0)
    client.send(subscribe(1, ("r/#", 1)))
    equal(client.receive(), suback(1, 1))
    values = dict(take(client, retained))
    equal(values, {f"r/{i}": str(i).encode() for i in range(retained)}, "retained messages")
    # The old subscriptions serve new messages, and nothing of the queues comes again.
    name = next(iter(due))
    back = join(port, name)
    equal(client.ask(publish("q/0/new", b"new", 1, 1)).type, 4)
    equal(take(back, 1), [("q/0/new", b"new")])
    back.close()


@OWN
@memory(100)
def test_sessions_and_messages():
    move(retained=1000, sessions=50, each=40)


@OWN
def test_the_new_directory_has_the_founding_level():
    with folder() as place:
        site = site_in(place)
        with Mosquitto(site):
            until(lambda: listening(site.ports[0]), "the port of Mosquitto")
            use_mosquitto(site, 1, 1, 1)
        equal(site.convert()[0], 0)
        text = pathlib.Path(site.path("skald.toml")).read_text("utf-8")
        site.write("skald.toml", text.replace("[node]", "[node]\nfounding_level = 3"))
        equal(convert_state(site)[0], 0)
        with Moved(site):
            equal({one["level"] for one in ask(site.path("data"), "ranges")}, {3}, "levels")


@OWN
def test_what_else_is_kept():
    """MQTT 5 with an expiry, a subscription identifier, and a QoS 2 publish without its PUBREL."""
    with folder() as place:
        site = site_in(place)
        port = site.ports[0]
        with Mosquitto(site):
            until(lambda: listening(port), "the port of Mosquitto")
            five = join(port, "five", 5, properties=prop(0x11, 3600))
            five.send(subscribe(1, ("a/#", 2), properties=prop(0x0B, 77)))
            equal(five.receive(), suback(1, 2))
            five.close()
            half = join(port, "half", who="sensor7")
            half.send(publish("a/half", b"half", 2, 9, version=4))
            equal(half.receive(), pubrec(9))
            half.close()
            client = join(port, "other")
            client.send(publish("a/1", b"one", 1, 1, version=4))
            equal(client.receive(), puback(1))
            client.close()
        equal(site.convert()[0], 0)
        with open(site.path("mosquitto.db"), "rb") as file:
            data = file.read()
        with open(site.path("cut.db"), "wb") as file:
            file.write(data[:-3])
        code, said = convert_state(site)
        equal(code, 0, said)
        code, error = convert_state(site)
        equal(code, 1)
        check("holds data already" in error, error)
        with Moved(site):
            half = join(port, "half", who="sensor7")
            half.send(publish("a/half", b"half", 2, 9, version=4, dup=True))
            equal(half.receive(), pubrec(9))
            half.send(pubrel(9))
            equal(half.receive(), pubcomp(9))
            five = join(port, "five", 5, properties=prop(0x11, 3600))
            first = five.next()
            equal((first.payload, first.properties.get(0x0B)), (b"one", [77]))
            five.send(puback(first.packet_id))
            equal(take(five, 1), [("a/half", b"half")])
            five.send(pubrel(1))
        site.write("skald.toml", open(site.path("skald.toml"), encoding="utf-8").read()
                   .replace("/data", "/other"))
        code, said = convert_state(site, "cut.db")
        equal(code, 0, said)
        check("DAMAGED" in said and f"of {len(data) - 3}" in said, said)


@OWN
def test_into_a_node_that_serves():
    """Clients that have come before keep what they have, and get what waited for them."""
    with folder() as place:
        site = site_in(place)
        port = site.ports[0]
        with Mosquitto(site):
            until(lambda: listening(port), "the port of Mosquitto")
            due = use_mosquitto(site, retained=20, sessions=5, each=3)
        equal(site.convert()[0], 0)
        with Moved(site):
            early = join(port, "device0")  # connected, and has subscribed to something else
            equal(early.connack.present, 0)
            early.send(subscribe(1, ("new/0", 1), version=4))
            equal(early.receive(), suback(1, 1, version=4))
            away = join(port, "device1")  # has come and gone
            away.close()
            clean = Client(port, 4)
            clean.send(connect("device2", 4, user_name="alice", password=USERS["alice"]))
            equal(clean.next().reason, 0)
            writer = join(port, "writer")
            equal(writer.ask(publish("r/7", b"newer", 1, 1, version=4, retain=True)).type, 4)
            code, said = convert_state(site)
            equal(code, 0, said)
            check("19 retained messages, 2 sessions with 4 subscriptions and 16 queued messages"
                  in said and "3 clients had already reconnected" in said
                  and "1 retained messages were" in said
                  and "1 of these have clean sessions" in said, said)
            equal(take(early, 4), due["device0"], "of the client that was connected")
            writer.send(publish("new/0", b"live", 1, 2, version=4),
                        publish("q/0/x", b"nobody", 1, 3, version=4))
            equal(take(early, 1), [("new/0", b"live")])
            early.close()
            for name in ("device1", "device3", "device4"):
                client = join(port, name)
                equal((client.connack.present, take(client, 4)), (1, due[name]), name)
            clean.close()
            reader = join(port, "reader")
            reader.send(subscribe(1, ("r/#", 1), version=4))
            equal(reader.receive(), suback(1, 1, version=4))
            values = {f"r/{i}": str(i).encode() for i in range(20)} | {"r/7": b"newer"}
            equal(dict(take(reader, 20)), values, "retained messages")


# The columns that Mosquitto 2.1 declares in its plug-in persist-sqlite. (SQLite takes STRING for a
# number where it can.)
TABLES = """
CREATE TABLE base_msgs (store_id INT64 PRIMARY KEY, expiry_time INT64, topic STRING NOT NULL,
  payload BLOB, source_id STRING, source_username STRING, payloadlen INTEGER, source_mid INTEGER,
  source_port INTEGER, qos INTEGER, retain INTEGER, properties STRING);
CREATE TABLE retains (topic STRING PRIMARY KEY, store_id INT64);
CREATE TABLE clients (client_id TEXT PRIMARY KEY, username TEXT, connection_time INT64,
  will_delay_time INT64, session_expiry_time INT64, listener_port INT, max_packet_size INT,
  max_qos INT, retain_available INT, session_expiry_interval INT, will_delay_interval INT);
CREATE TABLE subscriptions (client_id TEXT NOT NULL, topic TEXT NOT NULL,
  subscription_options INTEGER, subscription_identifier INTEGER, PRIMARY KEY (client_id, topic));
CREATE TABLE client_msgs (client_id TEXT NOT NULL, cmsg_id INT64, store_id INT64, dup INTEGER,
  direction INTEGER, mid INTEGER, qos INTEGER, retain INTEGER, state INTEGER,
  subscription_identifier INTEGER);
"""
USER_PROPERTY = '[{"identifier": "user-property", "name": "k", "value": "v"}]'


@OWN
def test_the_database_of_mosquitto_2_1():
    with folder() as place:
        site = site_in(place)
        equal(site.convert()[0], 0)
        with sqlite3.connect(site.path("mosquitto.sqlite3")) as database:
            database.executescript(TABLES)
            for key, topic, payload, retain, properties in (
                    (1, "a/1", b"one", 0, USER_PROPERTY), (2, "a/2", b"two", 0, None),
                    (3, "r/1", b"kept", 1, USER_PROPERTY), (4, "a/half", b"half", 0, None)):
                database.execute(
                    "INSERT INTO base_msgs VALUES (?, 0, ?, ?, 'x', NULL, ?, 1, 1883, 2, ?, ?)",
                    (key, topic, payload, len(payload), retain, properties))
            database.execute("INSERT INTO retains VALUES ('r/1', 3)")
            for name in ("five", "half"):
                database.execute(
                    "INSERT INTO clients VALUES (?, 'alice', 0, 0, 0, ?, 0, 2, 1, -1, 0)",
                    (name, site.ports[0]))
            database.execute("INSERT INTO subscriptions VALUES ('five', 'a/#', 2, 77)")
            database.executemany(
                "INSERT INTO client_msgs VALUES (?, 1, ?, 0, ?, ?, ?, 0, ?, ?)",
                (("five", 1, 1, 1, 1, 11, 77), ("five", 2, 1, 2, 2, 11, 77),
                 ("half", 4, 0, 9, 2, 7, 0), ("five", 99, 1, 3, 1, 11, 0)))
        code, said = convert_state(site, "mosquitto.sqlite3")
        equal(code, 0, said)
        check("1 retained messages, 2 sessions with 1 subscriptions and 2 queued messages" in said
              and "1 QoS 2 publishes wait" in said and "1 entries" in said, said)
        with Moved(site):
            port = site.ports[0]
            five = join(port, "five", 5, properties=prop(0x11, 3600))
            first = five.next()
            equal((first.payload, first.properties.get(0x0B), first.properties.get(0x26)),
                  (b"one", [77], [(b"k", b"v")]))
            five.send(puback(first.packet_id))
            equal(take(five, 2), [("a/2", b"two"), ("a/half", b"half")])
            half = join(port, "half")
            half.send(pubrel(9))
            equal(half.receive(), pubcomp(9))
            half.send(subscribe(1, ("r/#", 1), version=4))
            equal(half.receive(), suback(1, 1, version=4))
            equal(take(half, 1), [("r/1", b"kept")])


class Watch(threading.Thread):
    """Tries to log in all the time; `longest`: how long that failed at a stretch."""

    def __init__(self, port):
        super().__init__()
        self.port, self.longest, self.over = port, 0.0, threading.Event()
        self.served = 0.0  # when it last got in

    def run(self):
        self.served = time.monotonic()
        while not self.over.wait(0.02):
            try:
                client = Client(self.port, 4)
                client.send(connect("watch", 4, user_name="alice", password=USERS["alice"]))
                good = client.next().reason == 0
                client.close()
            except (OSError, WireError):
                good = False
            if good:
                now = time.monotonic()
                self.longest, self.served = max(self.longest, now - self.served), now


def moving_day(site):
    """The commands of docs/guides/mosquitto.md, with the paths of this site."""
    page = os.path.join(ROOT, "docs/guides/mosquitto.md")
    commands = read_file(page).split("```")[1].splitlines()[1:]
    paths = {"/etc/mosquitto/mosquitto.conf": f"{site.path('mosquitto.conf')} --data "
                                              f"{site.path('skald')}",
             "/etc/skald": site.place, "/var/lib/mosquitto": site.place, "/var/lib/skald":
             site.path("skald")}
    for old, new in paths.items():
        commands = [command.replace(old, new) for command in commands]
    return [re.sub("^skald ", Node.program + " ", command) for command in commands]


def spend_moving_day(retained, sessions, each):
    """What the clients of the old broker have to get comes from the new one; returns for how many
    seconds none of the two served."""
    with folder() as place:
        site = site_in(place)
        os.mkdir(site.path("skald"))
        old, new, watch = Mosquitto(site), None, Watch(site.ports[0])
        try:
            until(lambda: listening(site.ports[0]), "the port of Mosquitto")
            due = use_mosquitto(site, retained, sessions, each)
            watch.start()
            for command in moving_day(site):
                if command.startswith("systemctl stop mosquitto"):
                    old.stop()
                elif command.startswith("systemctl start skald"):
                    new = Moved(site)
                else:
                    done = subprocess.run(command, shell=True, capture_output=True, text=True,
                                          check=False, timeout=PATIENCE * 20)
                    equal(done.returncode, 0, f"{command}: {done.stderr}")
            started = time.monotonic()
            until(lambda: watch.served > started, "the watch gets in, too")
            use_skald(site, retained, due)
        finally:
            watch.over.set()
            if watch.ident:
                watch.join()
            old.process.kill()
            if new:
                new.stop()
        return watch.longest


@OWN
@measured
def test_the_moving_day():
    gap = spend_moving_day(retained=1000, sessions=50, each=10)
    bounds.seconds(gap, 5, "without a broker")


if __name__ == "__main__":
    if sys.argv[2:] == ["large"]:
        Node.program = os.path.abspath(sys.argv[1])
        move(retained=10_000, sessions=500, each=39)
        gap = spend_moving_day(retained=10_000, sessions=500, each=39)
        print(f"the moving day of the same site: {gap:.1f} s without a broker")
        raise SystemExit(0)
    raise SystemExit(main(globals()))
