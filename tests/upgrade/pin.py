"""Writes the archives that pinned_test.py reads, with the program of a release:
`python3 -m tests.upgrade.pin build/skald RELEASE tests/upgrade/data`.

VERSION-node.tar.xz has the directory of a single node, and VERSION-cluster.tar.xz those of four.
The nodes are stopped in between and killed at the end, so both their databases and their logs hold
data. Each archive also has a backup, a directory that was restored from it but never served, and
contents.json, which says what clients and operators must find.
"""
import contextlib
import functools
import json
import os
import socket
import subprocess
import sys
import tarfile
import threading

from tests.upgrade import level_2, level_3, level_4, stored
from tests.wire.auth.guarded import user
from tests.wire.clocks import WallClock
from tests.wire.cluster.helpers import wait_for_inbox_voters, with_defaults
from tests.wire.harness import preloaded
from tests.wire.messages import acked, leave
from tools.testbed import READY, Node, WireError, ask, ctl, equal, manage, until
from tools.testbed.packets import (PINGREQ, PINGRESP, disconnect, prop, puback, publish, pubrec,
                                   pubrel, suback, subscribe, unsuback, unsubscribe)
from tools.testbed.packets import user as user_property
from tools.testbed.processes import freeze

NEVER = 0xFFFFFFFF
ACCOUNTS = ("alice", "home/alice")  # two tenants that use the same client ids and topics
PROPERTIES = (prop(0x01, 1) + prop(0x02, NEVER) + prop(0x03, "text/plain") + prop(0x08, "answer") +
              prop(0x09, b"\0\1\2") + user_property("a", "1") + user_property("a", "2"))
LISTED_TOKEN = f"former read {'0' * 64} tenant=home"  # its record outlasts the setting
LEFT_OUT = ("LOCK", "LOG", "BALLAST", "step", "wall.so", "token.key")
LISTS = ("users", "roles", "tenants", "tokens", "bans")


def configured(count, has_level_4=True):
    """So many nodes that do not run yet. One is in no cluster."""
    cluster = with_defaults(count)
    preamble = "".join(user(name) for name in (*ACCOUNTS, "watched/eve", "busy/bob"))
    preamble += '[tenant.watched]\npresence = "state"\n[tenant.busy]\npresence = "events"\n'
    for config in cluster.configs:
        config.write(preamble=preamble + level_4.configuration(config.data) * has_level_4,
                     seeds=config.seeds if count > 1 else None)
    return cluster


def wall_clock_of(cluster):
    """Gives the nodes that start from now on one WallClock."""
    clock = WallClock(cluster.folder.name)
    with preloaded(clock.library, WALL_STEP=clock.file):
        cluster.start = functools.partial(cluster.start, environment=dict(os.environ))
    return clock


class Account:
    """The clients of one user, and what pinned_test.py has to find of them."""

    def __init__(self, name, broker=None):
        self.name, self.broker = name, broker
        self.sessions, self.retained, self.jobs = {}, [], []

    def client(self, name, version=4, **options):
        """A connection of a session that never expires; without a name, of a transient one."""
        if version == 5 and name:
            options["properties"] = prop(0x11, NEVER)
        return self.broker.client(name, version, clean=not name, user_name=self.name,
                                  password="sesame", **options)

    def session(self, name, version, *filters, properties=b""):
        """Subscribes to each filter by a packet of its own."""
        client = self.client(name, version)
        for filter_, options in filters:
            client.exchange(subscribe(1, (filter_, options), version=version,
                                      properties=properties),
                            suback(1, options & 3, version=version))
        self.sessions[name] = {"version": version, "messages": [], "probes": []}
        return client

    def publish(self, topic, text, qos=1, version=4, times=1, receivers=(), properties=b"",
                retain=False):
        """Acknowledged when it returns. The payload is `text`, `times` times; none clears."""
        text = text and f"{self.name}: {text}"
        publisher = self.client("", version)
        if qos:
            acked(publisher, topic, text * times, qos, retain=retain, properties=properties)
        else:
            publisher.send(publish(topic, text * times, 0, 0, version, retain))
            publisher.exchange(PINGREQ, PINGRESP)
        publisher.close()
        message = {"topic": topic, "text": text, "times": times, "qos": qos,
                   "properties": properties.hex()}
        for name in receivers:
            self.sessions[name]["messages"].append(dict(message))
        if retain:
            self.retains(**message)

    def retains(self, topic, text, qos, times=1, properties=""):
        self.retained = [one for one in self.retained if one["topic"] != topic]
        if text:
            self.retained.append({"topic": topic, "text": text, "times": times, "qos": qos,
                                  "properties": properties})

    def probe(self, session, topic, qos, retain=0, identifiers=()):
        """What a QoS 2 message with retain=1 to `topic` must arrive like."""
        self.sessions[session]["probes"].append(
            {"topic": topic, "qos": qos, "retain": retain, "identifiers": list(identifiers)})

    def sent(self, session, packets):
        """The client has got these messages: they come again under the same identifiers."""
        for message, packet in zip(self.sessions[session]["messages"], packets, strict=True):
            equal(packet.payload.decode(), message["text"] * message["times"], "payload")
            message["packet_id"] = packet.packet_id


def first_half(account):
    """Ends with an orderly stop."""
    leave(account.session("meter", 4, ("meter/+", 1), ("meter/#", 2)))
    account.probe("meter", "meter/deep/down", 2)
    account.probe("meter", "meter/one", 2)
    leave(account.session("panel", 5, ("panel/kept", 1 | 8), ("panel/+/x", 2 | 0x20),
                          properties=prop(0x0B, 7)))
    account.probe("panel", "panel/kept", 1, 1, [7])
    account.probe("panel", "panel/1/x", 2, 0, [7])
    for name, version in (("crew 1", 4), ("crew 2", 5)):
        leave(account.session(name, version, ("$share/crew/job/#", 1)))
    for number in range(20):
        account.publish(f"meter/{number}", f"reading {number}", 1 + number % 2,
                        receivers=["meter"])
        account.publish("panel/kept", f"picture {number}", 1, 5, receivers=["panel"],
                        properties=PROPERTIES)
    account.publish("meter/large", "a long message ", 2, times=3000, receivers=["meter"])
    for number in range(30):
        account.publish(f"state/{number}", f"state {number}", number % 3, retain=True)
    account.publish("state/large", "a long state ", 1, times=4000, retain=True)
    account.publish("state/properties", "known", 1, 5, properties=PROPERTIES, retain=True)


def half_finished(account):
    """QoS 2 that has stopped on its way, to a client and from one."""
    reader = account.session("reader", 5, ("read", 2))
    for number in range(6):
        account.publish("read", f"page {number}", 1 + number % 2, receivers=["reader"])
    packets = [reader.next() for _ in range(6)]
    account.sent("reader", packets)
    reader.exchange(puback(packets[0].packet_id) + PINGREQ, PINGRESP)
    reader.exchange(pubrec(packets[1].packet_id), pubrel(packets[1].packet_id))
    leave(reader)
    state = account.sessions["reader"]
    state["released"] = [packets[1].packet_id]
    del state["messages"][:2]

    writer = account.session("writer", 4)
    text = f"{account.name}: written once"
    writer.exchange(publish("meter/written", text, 2, 5, 4), pubrec(5))
    leave(writer)
    account.sessions["writer"]["accepted"] = {"packet_id": 5, "topic": "meter/written",
                                              "text": text}
    account.sessions["meter"]["messages"].append(
        {"topic": "meter/written", "text": text, "times": 1, "qos": 2, "properties": ""})


def connected(account):
    """Clients that kill -9 finds connected, with wills and messages they have not acknowledged."""
    will = ("state/will", f"{account.name}: gone", 1, 1)
    client = account.client("online", 4, will=(*will, b"")).subscribe(("live", 1))
    account.sessions["online"] = {"version": 4, "messages": [], "probes": []}
    for number in range(3):
        account.publish("live", f"live {number}", 1, receivers=["online"])
    account.sent("online", [client.next() for _ in range(3)])
    account.retains("state/will", f"{account.name}: gone", 1)

    delayed = ("state/late", f"{account.name}: gone later", 1, 1, prop(0x18, 5))
    leaving = account.client("delayed", 5, will=delayed)
    leaving.send(disconnect(5, 4))  # with its will
    leaving.expect_end()
    account.sessions["delayed"] = {"version": 5, "messages": [], "probes": []}
    account.retains("state/late", f"{account.name}: gone later", 1)


def second_half(account):
    """Ends with kill -9."""
    half_finished(account)
    for number in range(20, 40):
        account.publish(f"meter/{number}", f"reading {number}", 1 + number % 2,
                        receivers=["meter"])
    for number in range(20):
        account.publish(f"job/{number}", f"job {number}", 1)
        account.jobs.append(f"{account.name}: job {number}")
    account.publish("state/0", "", 1, retain=True)
    account.publish("state/1", "changed", 2, retain=True)
    connected(account)


def operate(data, node):
    """The records of operators, declared queues and presence. Returns the secret of a user."""
    ctl(data, "role", "set", "sensor", "allow all sensors/#")
    for command in ("tenant add shop", "token add viewer --role read", "ban client pest",
                    "limit shop TotalConnections 5", "declare failed",
                    "declare orders order/# --max-deliveries 1 --dead-letters failed",
                    "declare tasks task/# --ordered"):
        ctl(data, *command.split())
    alice, eve = Account("alice", node), Account("watched/eve", node)
    for topic in ("order/bad", "task/1", "task/2"):
        alice.publish(topic, topic)
    for queue in ("orders", "tasks"):  # the first becomes a dead letter, the others return
        worker = alice.session("", 5, (f"$queue/{queue}", 1))
        job = worker.next()
        if queue == "orders":
            worker.exchange(puback(job.packet_id, 0x80) + PINGREQ, PINGRESP)
        worker.close()
    until(lambda: ask(data, "peek", "failed")["messages"], "the dead letter")
    leave(alice.session("former", 5, ("gone", 1), ("$queue/orders", 1)))
    former = alice.client("former", 5)
    former.exchange(unsubscribe(1, "gone", "$queue/orders"), unsuback(1, 0, 0))
    leave(former)
    leave(eve.session("watcher", 5, ("$SYS/brokers/+/clients/door/#", 1)))
    leave(eve.client("door"))
    return ask(data, "user", "add", "shop/meter", "--roles", "sensor")["secrets"][0]["secret"]


@contextlib.contextmanager
def churn(nodes):
    """Clients come, take over and go, which makes the records that last only for moments."""
    def live(number):
        while running:
            with contextlib.suppress(WireError, OSError):
                for node in nodes:
                    client = node.client(f"busy {number}", user_name="busy/bob", password="sesame",
                                         properties=prop(0x11, 1), will=("w", "", 1, 0, b""))
                    client.ask(subscribe(1, ("a", 1), (f"$share/{number}/b", 1)))

    running = True
    for node in nodes:
        Account("busy/bob", node).session("", 5, ("c", 0), ("$share/g/c", 1))
    threads = [threading.Thread(target=live, args=[number]) for number in range(30)]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        running = False
        for thread in threads:
            thread.join()


def reshape(cluster):
    """Makes the records that only a cluster has."""
    ctl(cluster.data(0), "tune", "inbox.range_split", "max_ranges", "32")
    manage(cluster.data(0), "split", ask(cluster.data(0), "ranges")[1]["id"])


def start(cluster, release, spare, tokens):
    """The node `spare` gives its inboxes away, which leaves tombstones of replicas. The long
    timeouts leave time to catch the record of take_over_by_force()."""
    for index in range(len(cluster.nodes)):
        cluster.start(index, program=release, env={
            "store.inbox.hold_replicas": "false" if index == spare else None,
            "cluster.time_scale": 3 if spare == 3 else None, "admin.tokens": tokens})
    cluster.wait_until_ready(READY)
    cluster.wait()
    if spare is not None:
        wait_for_inbox_voters(cluster, {0, 1, 2, 3} - {spare})


def take_over_by_force(cluster):
    """The order to close the old connection stays stored while its node does not answer."""
    Account("busy/bob", cluster.nodes[3]).client("stuck")
    freeze(cluster.nodes[3].process.pid)
    Account("busy/bob", cluster.nodes[0]).client("stuck")


def fill(cluster, release):
    """Returns whether the short-lived records were caught."""
    place, data, is_cluster = cluster.folder.name, cluster.data(0), len(cluster.nodes) > 1
    accounts, clock = [Account(name) for name in ACCOUNTS], wall_clock_of(cluster)
    for half, spare, tokens in ((first_half, 0, LISTED_TOKEN), (second_half, 3, None)):
        start(cluster, release, spare if is_cluster else None, tokens)
        if half is second_half:
            level_4.come_back(cluster.nodes[0])
        for account in accounts:
            account.broker = cluster.nodes[0]
            half(account)
        if half is first_half:
            secret = operate(data, cluster.nodes[0])
            level_2.store(data, cluster.nodes[0], "alice")
            secrets = level_3.store(data, cluster.nodes[0], "alice")
            if is_cluster:
                reshape(cluster)
            of_level_4 = level_4.store(data, cluster.nodes[0], clock)
            level_4.send_away(cluster)
    contents = {"accounts": {one.name: {"retained": one.retained, "sessions": one.sessions,
                                        "jobs": one.jobs} for one in accounts},
                "secret": secret, "secrets": secrets, "level_4": of_level_4,
                "lists": {name: ask(data, name)[name] for name in LISTS}}
    with open(f"{place}/contents.json", "w", encoding="ascii") as file:
        json.dump(contents, file, indent=1, sort_keys=True)
    with churn(cluster.nodes[:2]) if is_cluster else contextlib.nullcontext():
        if is_cluster:
            take_over_by_force(cluster)
        for _ in range(10):
            ctl(data, "backup", f"{place}/backup", program=release)
            if not is_cluster or not missing_in_backup(place):
                break
        if is_cluster:  # a stopping node writes its replicas as they are at that moment
            for node in cluster.nodes[:2]:
                freeze(node.process.pid)
            equal(cluster.nodes.pop(2).stop(READY), 0, "exit code")
        for index in range(len(cluster.nodes)):
            cluster.kill(index)
    with socket.create_server(("127.0.0.1", 0)) as taken:  # so that the node ends after restoring
        Node(arguments=("--port", str(taken.getsockname()[1]), "--data", f"{place}/restored",
                        "--restore", f"{place}/backup"), program=release, wait=False).ended()
    if not is_cluster:
        return True
    missing = missing_kinds(place)
    print("missing:", missing)
    return not missing


def missing_kinds(place, level=4):
    """The kinds of records that the directories or the backup of a cluster's archive lack."""
    items = [item for name in ("data-1", "data-2", "data-3", "restored")
             for item in stored.read_directory(f"{place}/{name}")]
    missing = (stored.KINDS | stored.KINDS_OF_LEVEL_3) - stored.kinds_of(items)
    if level >= 4:
        grown = stored.kinds_of(item for item in items if item.value[:1] == b"\4")
        missing |= {f"{kind} of level 4" for kind in stored.GROWN_AT_LEVEL_4 - grown}
    return missing | {f"{kind} in the backup" for kind in missing_in_backup(place)}


def missing_in_backup(place):
    """A backup has no routes and no state of Raft. Ended epochs arise when it is restored."""
    wanted = {*stored.RECORDS.values(), *stored.TAGS.values(), *stored.INTENTS.values(), "payload",
              "member tombstone", "retained", "retained number", "retained tombstone"}
    return wanted - stored.kinds_of(stored.read_backup(f"{place}/backup"))


def write_archive(path, count, release):
    with configured(count) as cluster:
        if not fill(cluster, release):
            return False
        with tarfile.open(path, "w:xz") as archive:
            for name in sorted(os.listdir(cluster.folder.name)):
                if not name.endswith((".toml", ".jsonl")):
                    archive.add(f"{cluster.folder.name}/{name}", name, filter=only_data)
    return True


def main():
    Node.program, release, target = map(os.path.abspath, sys.argv[1:])
    version = subprocess.check_output([release, "--version"], text=True).split()[-1]
    for name, count in (("node", 1), ("cluster", 4)):
        until(lambda: write_archive(f"{target}/{version}-{name}.tar.xz", count, release),
              "every kind of record", 600)


def only_data(entry):
    """Without sockets, locks, the databases' own logs, the test's aids, and names of owners."""
    if not (entry.isfile() or entry.isdir()) or os.path.basename(entry.name) in LEFT_OUT:
        return None
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry


if __name__ == "__main__":
    main()
