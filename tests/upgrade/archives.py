"""Unpacks the archives that pin.py has written, and checks that nodes have all of their
contents."""
import contextlib
import hashlib
import json
import os
import pathlib
import tarfile
import time

from tests.upgrade import pin
from tools.testbed import ask, check, elapse, equal, run, until
from tools.testbed.packets import (PINGREQ, PINGRESP, block, prop, puback, pubcomp, publish, pubrec,
                                   pubrel, read_properties)

DATA = os.path.join(os.path.dirname(os.path.abspath(__file__)), "data")
ADVICE = "Run Skald 1.2.0, raise the level with `skald ctl level 3`, and stop that release in order"
EXPIRY = 0x02


class Account:
    """The clients of one user, each time on the next of the brokers."""

    def __init__(self, name, contents, nodes):
        self.name, self.contents = name, contents
        self.nodes, self.turn = nodes, 0

    def client(self, name="", version=5, **options):
        self.turn += 1
        properties = prop(0x11, 0xFFFFFFFF) if version == 5 and name else b""
        return self.nodes[self.turn % len(self.nodes)].client(
            name, version, clean=not name, user_name=self.name, password="sesame",
            properties=properties, **options)

    def subscriber(self, filter_):
        self.turn += 1
        return self.nodes[self.turn % len(self.nodes)].subscriber(
            (filter_, 2), user_name=self.name, password="sesame")

    def resumed(self, name):
        client = self.client(name, self.contents["sessions"][name]["version"])
        equal(client.connack.present, 1, f"{self.name}: session {name} is present")
        return client


def quiet(client, what):
    for _ in range(3):
        client.send(PINGREQ)
        equal(client.receive(), PINGRESP, f"{what}: nothing more")
        elapse(0.02)


def answer(client, packet):
    if packet.type == 6:
        client.send(pubcomp(packet.packet_id))
    elif packet.qos:
        client.send((puback if packet.qos == 1 else pubrec)(packet.packet_id))


def same(packet, message, version, what):
    equal((packet.topic, packet.qos), (message["topic"], message["qos"]), what)
    equal(packet.payload.decode(), message["text"] * message["times"], what)
    if version == 5:
        wanted, _ = read_properties(block(bytes.fromhex(message["properties"])), 0)
        got = {key: value for key, value in packet.properties.items() if key != 0x0B}
        equal(EXPIRY in got, EXPIRY in wanted, f"{what}: whether it expires")
        check(got.pop(EXPIRY, 0) <= wanted.pop(EXPIRY, 0), f"{what}: its expiry")
        equal(got, wanted, what)


def retained_are_there(account):
    wanted = {message["topic"]: message for message in account.contents["retained"]}
    subscriber, got = account.subscriber("#"), set()
    while got != set(wanted):  # a will may be published only now
        packet = subscriber.next()
        if packet.type == 3:
            got.add(packet.topic)
        answer(subscriber, packet)
    subscriber.close()
    subscriber, got = account.subscriber("#"), set()
    while len(got) < len(wanted):
        packet = subscriber.next()
        if packet.type == 3:
            check(packet.topic not in got, f"{packet.topic} comes once")
            got.add(packet.topic)
            same(packet, wanted[packet.topic], 5, f"{account.name}: retained {packet.topic}")
            equal(packet.retain, 1, f"{packet.topic}: retained")
        answer(subscriber, packet)
    subscriber.close()


def accepted_are_not_published_again(account):
    """The client has got PUBREC from the old node, and sends the message again."""
    for name, session in account.contents["sessions"].items():
        if message := session.get("accepted"):
            number = message["packet_id"]
            client = account.resumed(name)
            client.exchange(publish(message["topic"], message["text"], 2, number, 4, dup=True),
                            pubrec(number))
            client.exchange(pubrel(number), pubcomp(number))
            client.close()


def queue_is_there(account, name):
    """Each message once, in order; what was sent before comes under its identifier."""
    session = account.contents["sessions"][name]
    client = account.resumed(name)
    messages, released = list(session["messages"]), set(session.get("released", []))
    while messages or released:
        packet = client.next()
        answer(client, packet)
        if packet.type == 6:
            check(packet.packet_id in released, f"{name}: PUBREL {packet.packet_id}")
            released.discard(packet.packet_id)
            continue
        message = messages.pop(0)
        same(packet, message, session["version"], f"{account.name}: to {name}")
        equal(packet.dup, int("packet_id" in message), f"{name}: sent before")
        equal(packet.packet_id, message.get("packet_id", packet.packet_id), f"{name}: identifier")
        if packet.qos == 2:
            released.add(packet.packet_id)
    quiet(client, f"{account.name}: {name}")
    return client


def subscriptions_hold(account, clients):
    publisher = account.client()
    for name, client in clients.items():
        for probe in account.contents["sessions"][name]["probes"]:
            publisher.exchange(publish(probe["topic"], "probe", 2, 1, retain=True), pubrec(1))
            publisher.exchange(pubrel(1), pubcomp(1))
            got = client.next()
            equal((got.topic, got.qos, got.retain, got.properties.get(0x0B, [])),
                  (probe["topic"], probe["qos"], probe["retain"], probe["identifiers"]), name)
            answer(client, got)
            if got.qos == 2:
                answer(client, client.next())
        quiet(client, name)


def jobs_are_there(account):
    """Those of a shared group, whichever of its members has them; and one that comes before any
    member has returned."""
    account.client().exchange(publish("job/new", "new", 1, 1), puback(1))
    jobs = [*account.contents["jobs"], "new"]
    members, got = [account.resumed(name) for name in ("crew 1", "crew 2")], []
    def ready():
        return [one for one in members if one.data or one.readable(0)]
    while len(got) < len(jobs):
        until(ready, "the next job")
        client = ready()[0]
        packet = client.next()
        got.append(packet.payload.decode())
        answer(client, packet)
    equal(sorted(got), sorted(jobs), "jobs")
    for client in members:
        quiet(client, "jobs")
        client.close()


def records_are_there(data, node, contents):
    for name, wanted in contents["lists"].items():
        got = ask(data, name)[name]  # it may have more fields
        equal([{key: one[key] for key in wanted[0]} for one in got], wanted, name)
    equal({one["name"]: one["value"] for one in ask(data, "limits", "shop")["limits"]
           if one["changed"]}, {"TotalConnections": 5}, "limits")
    meter = node.client(user_name="shop/meter", password=contents["secret"])
    equal([meter.ask(publish(topic, "", 1, 1)).reason for topic in ("sensors/a", "other")],
          [0x10, 0x87], "what the role allows")


def declared_queues_are_there(data, nodes):
    queues = {one["name"]: one for one in ask(data, "queues")["queues"]}
    equal((queues["orders"]["dead_letters"], queues["tasks"]["ordered"]), ("failed", True))
    for name, topics in (("failed", ["order/bad"]), ("tasks", ["task/1", "task/2"])):
        worker = Account("alice", {}, nodes).subscriber(f"$queue/{name}")
        for topic in topics:
            packet = worker.next()
            equal((packet.topic, packet.payload.decode()), (topic, f"alice: {topic}"), name)
            answer(worker, packet)
        quiet(worker, name)


def presence_is_there(nodes):
    eve = Account("watched/eve", {}, nodes)
    watcher, state = eve.client("watcher"), eve.subscriber("$SYS/brokers/cluster/state/door")
    equal([json.loads(one.next().payload)["connected"] for one in (watcher, watcher, state)],
          [True, False, False], "two events and the state")


def all_is_there(cluster, is_restored=False):
    nodes, data = [node for node in cluster.nodes if node], cluster.data(-1)
    with open(f"{cluster.folder.name}/contents.json", encoding="ascii") as file:
        contents = json.load(file)
    for name, one in contents["accounts"].items():
        account = Account(name, one, nodes)
        retained_are_there(account)
        if not is_restored:  # a restore forgets these packet ids: see restored_sessions.h
            accepted_are_not_published_again(account)
        subscriptions_hold(account, {session: queue_is_there(account, session)
                                     for session in one["sessions"]
                                     if not session.startswith("crew")})
        jobs_are_there(account)
    records_are_there(data, nodes[0], contents)
    declared_queues_are_there(data, nodes)
    presence_is_there(nodes)
    return contents


def unpack(name, place):
    with tarfile.open(os.path.join(DATA, name + ".tar.xz")) as archive:
        archive.extractall(place)


@contextlib.contextmanager
def unpacked(name, count=1):
    """For the nodes, the archive is an hour old. Its sessions of MQTT 3 last only 60 days."""
    # Each archive opens with the settings with which it was written.
    with pin.configured(count, has_level_4=name.startswith("2.")) as cluster:
        unpack(name, place := cluster.folder.name)
        written = os.path.getmtime(f"{place}/contents.json")
        pin.wall_clock_of(cluster).step(int(written + 3600 - time.time()))
        yield cluster


def is_refused(place, named, *command):
    """The command fails for the level of `named`, and leaves all in `place` as it is."""
    def hashes():
        return {path: path.is_dir() or hashlib.sha256(path.read_bytes()).hexdigest()
                for path in pathlib.Path(place).rglob("*")}
    before = hashes()
    code, out, error = run(*command)
    equal(code, 1, f"exit code of {command}")
    for words in (f"{named}: ", "data of level 2", ADVICE):
        check(words in out + error, f"'{words}' in: {out}{error}")
    equal(hashes(), before, "the files")


def directory_is_refused(place, data):
    is_refused(place, data, "node", "--port", "0", "--data", data)
    is_refused(place, data, "salvage", data, f"{place}/salvaged")
