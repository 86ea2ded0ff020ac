"""What a cluster of three real processes promises its clients, tried as often as you like:

  python3 -m tests.chaos.promises_test build/skald                    a few times each
  python3 -m tests.chaos.promises_test build/skald subscribes 10000   one of them, so many times

subscribes   After a SUBACK no publish is missed, whichever node it enters, while one node is slow
             or stands still.
retained     After its PUBACK every new subscriber of any node gets a retained message, likewise.
takeovers    Of many connections with one client id, made at the same time at three nodes, exactly
             one stays, and the session loses no message.
resumptions  A session that goes on at another node in the middle of QoS 2 gets and gives every
             message exactly once.
upgrade OLD  What clients have in the data directory of OLD, an earlier binary that served alone, is
             there in a cluster of three that begins with that directory.
starts       Three new nodes, started in any order within 3 s, found one cluster.

Exit code 0: all kept.
"""
import collections
import itertools
import os
import random
import re
import signal
import sys
import threading
import time

from tools.testbed import Client, Cluster, Node, WireError, check, equal, until
from tools.testbed.links import Links
from tools.testbed.packets import (PINGREQ, PINGRESP, Packet, connect, prop, puback, pubcomp,
                                   publish, pubrec, pubrel, subscribe, unsubscribe)
from tools.testbed.processes import freeze

EXPIRY = prop(0x11, 3600)
WORKERS = 40
PATIENCE = 30
FEW = {"subscribes": 200, "retained": 200, "takeovers": 30, "resumptions": 20,
       "starts": 2}


def acked(client, topic, payload, packet_id=1, qos=1, retain=False):
    """Published and acknowledged when it returns."""
    client.send(publish(topic, payload, qos, packet_id, retain=retain))
    while True:
        got = client.next(PATIENCE)
        if got.type == 3:
            continue
        check(got.reason < 0x80, f"the publish is refused with {got.reason:02x}")
        if qos == 1 or got.type == 7:
            return
        client.send(pubrel(packet_id))


# -- subscribes

class Weather(threading.Thread):
    """Any one node: its connections are slow for a while, or it stands still."""

    def __init__(self, cluster, links, chance):
        super().__init__(daemon=True)
        self.cluster, self.links, self.chance = cluster, links, chance
        self.over = threading.Event()
        self.counts = collections.Counter()

    def run(self):
        while not self.over.wait(self.chance.uniform(0.2, 1.5)):
            node = self.chance.randrange(3)
            if self.chance.random() < 0.5:
                self.stand_still(self.cluster.nodes[node].pid)
            else:
                self.counts["delays"] += 1
                self.links.delay(node, 0.2)
                self.over.wait(4)
                self.links.delay(node, 0)

    def stand_still(self, pid):
        self.counts["stops"] += 1
        freeze(pid)
        try:
            self.over.wait(self.chance.uniform(0.1, 5))
        finally:
            os.kill(pid, signal.SIGCONT)


class Trials:
    """Workers that share the count. `once(subscriber, publisher, topic)` is tried with clients of
    any two nodes; False: the subscriber has missed the message. What a connection that ends has
    left open is tried again: a node that stood still for too long closes its clients."""

    def __init__(self, cluster, count, once):
        self.cluster, self.left, self.once, self.lock = cluster, count, once, threading.Lock()
        self.numbers = itertools.count(1)
        self.again, self.missed, self.slowest = 0, [], 0.0

    def take(self):
        with self.lock:
            self.left -= 1
            return self.left >= 0

    def work(self, worker):
        chance = random.Random(worker)
        clients = {}
        while self.take():
            while not self.tried(chance, clients):
                self.again += 1
        for client in clients.values():
            client.close()

    def tried(self, chance, clients):
        keys = [(chance.randrange(3), role) for role in ("subscribes", "publishes")]
        topic = f"after/{next(self.numbers)}"
        try:
            for key in keys:
                if key not in clients:
                    clients[key] = self.connect(key[0])
            began = time.monotonic()
            if not self.once(*[clients[key] for key in keys], topic):
                self.missed.append(topic)
            self.slowest = max(self.slowest, time.monotonic() - began)
            return True
        except (WireError, OSError):
            for key in keys:
                if key in clients:
                    clients.pop(key).close()
            return False

    def connect(self, node):
        client = Client(self.cluster.nodes[node].port)
        client.send(connect())
        equal(client.next(PATIENCE).reason, 0, "CONNACK")
        return client


def subscribed(subscriber, topic):
    subscriber.send(subscribe(1, (topic, 1)))
    equal(subscriber.next(PATIENCE).type, 9, "SUBACK")


def comes(subscriber, topic):
    """Whether the message comes; then the subscription is given up."""
    if not subscriber.data and not subscriber.readable(PATIENCE):
        subscriber.exchange(PINGREQ, PINGRESP)  # it is there, and has got nothing
        return False
    got = subscriber.next()
    equal((got.type, got.topic if got.type == 3 else ""), (3, topic), "the message")
    subscriber.send(puback(got.packet_id), unsubscribe(2, topic))
    equal(subscriber.next(PATIENCE).type, 11, "UNSUBACK")
    return True


def subscribe_then_publish(subscriber, publisher, topic):
    subscribed(subscriber, topic)
    acked(publisher, topic, "x")
    return comes(subscriber, topic)


def retain_then_subscribe(subscriber, publisher, topic):
    acked(publisher, topic, "x", retain=True)
    subscribed(subscriber, topic)
    came = comes(subscriber, topic)
    acked(publisher, topic, "", retain=True)
    return came


def in_bad_weather(name, once, count):
    cluster = Cluster(start=False, hosts=Links.HOSTS)
    with Links(cluster) as links, cluster:
        cluster.start_all()
        trials = Trials(cluster, count, once)
        weather = Weather(cluster, links, random.Random(count))
        weather.start()
        workers = [threading.Thread(target=trials.work, args=(n,)) for n in range(WORKERS)]
        for worker in workers:
            worker.start()
        while any(worker.is_alive() for worker in workers):
            workers[0].join(10)
            if count > 1000:
                print(f"{name}: {max(0, trials.left)} left, {len(trials.missed)} missed",
                      file=sys.stderr)
        weather.over.set()
        weather.join()
        print(f"{name}: {count} times, {len(trials.missed)} missed; {dict(weather.counts)}, "
              f"{trials.again} tried again, the slowest took {trials.slowest:.1f} s")
        equal(trials.missed, [], "missed")


def subscribes(count):
    in_bad_weather("subscribes", subscribe_then_publish, count)


def retained(count):
    in_bad_weather("retained", retain_then_subscribe, count)


# -- takeovers

def lives(client):
    """Whether the connection still answers; messages that come are taken and acknowledged."""
    try:
        client.send(PINGREQ)
        while True:
            got = client.receive(PATIENCE)
            if got == PINGRESP:
                return True
            if got is None or got[0] >> 4 == 14:
                return False
            client.later.append(got)
    except (WireError, OSError):
        return False


def contend(cluster):
    """One connection at each node, all at the same time; those that were accepted."""
    rivals = []
    for node in cluster.nodes:
        client = Client(node.port)
        client.later = []
        client.send(connect("one", clean=False, properties=EXPIRY))
        rivals.append(client)
    accepted = []
    for client in rivals:
        got = client.receive(PATIENCE)
        if got and got[0] >> 4 == 2 and got[3] == 0:
            equal(got[2] & 1, 1, "session present")
            accepted.append(client)
    return accepted


def takeovers(count):
    with Cluster() as cluster:
        first = cluster.nodes[0].client("one", clean=False, properties=EXPIRY)
        first.send(subscribe(1, ("one/#", 1)))
        equal(first.next().type, 9, "SUBACK")
        first.later = []
        publisher = cluster.nodes[1].client()
        owner, done, messages, got = first, 0, 0, set()
        while done < count:
            messages += 1
            acked(publisher, "one/x", str(messages))
            rivals = [owner, *contend(cluster)]
            check(len(rivals) > 1, "nobody got in")
            alive = rivals
            deadline = time.monotonic() + PATIENCE
            while len(alive) > 1 and time.monotonic() < deadline:
                alive = [client for client in alive if lives(client)]
            if not alive and any(node.logged("ended this node's liveness epoch")
                                 for node in cluster.nodes):
                continue  # that closes all clients of a node, as it must
            equal(len(alive), 1, f"connections that stay, after {done} takeovers")
            done += len(rivals) - 1
            owner = alive[0]
            for client in rivals:
                take_messages(client, got)
                if client is not owner:
                    client.close()
        until(lambda: lives(owner) and take_messages(owner, got) == messages, "all messages",
              PATIENCE)
        print(f"takeovers: {done}, one connection left each time, {messages} messages, 0 lost")


def take_messages(client, got):
    """Notes and acknowledges what has come; how many different ones there are by now."""
    for data in client.later:
        packet = Packet(data, 5)
        if packet.type == 3:
            got.add(int(packet.payload))
            client.send(puback(packet.packet_id))
    client.later = []
    return len(got)


# -- resumptions

class Mover:
    """An honest client with a persistent session that changes its node in the middle of QoS 2."""

    def __init__(self, cluster):
        self.cluster, self.client = cluster, None
        self.unreleased, self.got = set(), []  # packet ids; payloads, each once by the rules
        self.open = {}  # packet id -> [payload, whether PUBREC has come]
        self.given = 0

    def connect(self, node, present=1):
        self.client = self.cluster.nodes[node].client("mover", clean=False, properties=EXPIRY)
        equal(self.client.connack.present, present, "session present")
        for packet_id, (payload, released) in self.open.items():  # [MQTT-4.4.0-1]
            self.client.send(pubrel(packet_id) if released else
                             publish("from/mover", payload, 2, packet_id, dup=True))

    def give(self):
        self.given += 1
        packet_id = self.given % 60000 + 1
        self.open[packet_id] = [str(self.given), False]
        self.client.send(publish("from/mover", str(self.given), 2, packet_id))

    def take(self, patience):
        """The next packet and its answer; False when none comes."""
        if not self.client.data and not self.client.readable(patience):
            return False
        got = self.client.next()
        if got.type == 3:
            if got.packet_id not in self.unreleased:
                self.unreleased.add(got.packet_id)
                self.got.append(int(got.payload))
            self.client.send(pubrec(got.packet_id))
        elif got.type == 6:
            self.unreleased.discard(got.packet_id)
            self.client.send(pubcomp(got.packet_id))
        elif got.type == 5 and got.packet_id in self.open:
            self.open[got.packet_id][1] = True
            self.client.send(pubrel(got.packet_id))
        elif got.type == 7:
            self.open.pop(got.packet_id, None)
        return True


def watch(client, got):
    """Takes what has come by QoS 2, each message as often as it comes."""
    while client.data or client.readable(0.01):
        packet = client.next()
        if packet.type == 3:
            got.append(int(packet.payload))
            client.send(pubrec(packet.packet_id))
        elif packet.type == 6:
            client.send(pubcomp(packet.packet_id))
    return len(got)


def resumptions(count):
    chance = random.Random(count)
    with Cluster() as cluster:
        watcher = cluster.nodes[2].subscriber(("from/mover", 2))
        publisher = cluster.nodes[1].client()
        mover, node, seen = Mover(cluster), 0, []
        mover.connect(node, 0)
        mover.client.send(subscribe(1, ("to/mover", 2)))
        equal(mover.client.next().type, 9, "SUBACK")
        for number in range(1, count + 1):
            mover.give()
            acked(publisher, "to/mover", str(number), number % 60000 + 1, qos=2)
            for _ in range(chance.randrange(6)):
                if not mover.take(0.05):
                    break
            if chance.random() < 0.5:
                mover.client.reset()
            else:
                mover.client.close()
            node = (node + chance.choice([1, 2])) % 3
            mover.connect(node)
            watch(watcher, seen)
        until(lambda: not mover.take(0.5) and not mover.open and not mover.unreleased,
              "an end of what is under way", PATIENCE)
        until(lambda: watch(watcher, seen) >= count, "all from the mover", PATIENCE)
        for what, got in (("got", mover.got), ("gave", seen)):
            twice = [n for n, times in collections.Counter(got).items() if times > 1]
            lost = sorted(set(range(1, count + 1)) - set(got))
            equal((twice, lost), ([], []), f"what the mover {what}: twice, lost")
            equal(got, sorted(got), f"the order of what the mover {what}")
        print(f"resumptions: {count} at other nodes, {2 * count} messages of QoS 2 both ways, "
              "0 twice, 0 lost")


# -- starts

def starts(count):
    slowest = 0.0
    for seed in range(count):
        chance = random.Random(seed)
        with Cluster(start=False) as cluster:
            for index in chance.sample(range(3), 3):
                cluster.start(index)
                time.sleep(chance.uniform(0, 1.5))
            last = time.monotonic()
            cluster.wait()
            slowest = max(slowest, time.monotonic() - last)
            found = {re.search("cluster ([0-9a-f]{16}): ", line).group(1)
                     for node in cluster.nodes for line in node.logged("cluster [0-9a-f]{16}: ")}
            equal(len(found), 1, f"clusters, seed {seed}")
    print(f"starts: {count}, each time one cluster; the last node served after {slowest:.1f} s "
          "at most")


# -- upgrade

SESSIONS, QUEUED, RETAINED = 100, 5, 500


def fill(old, data):
    """Sessions with queues, half of QoS 2, and retained messages, by an earlier binary."""
    new, Node.program = Node.program, old
    with Node(arguments=("--port", "0", "--data", data)) as broker:
        for number in range(SESSIONS):
            client = broker.client(f"kept{number}", clean=False, properties=EXPIRY)
            client.send(subscribe(1, (f"queue/{number}", 1 + number % 2)))
            equal(client.next().type, 9, "SUBACK")
            client.close()
        publisher = broker.client()
        for number in range(SESSIONS * QUEUED):
            acked(publisher, f"queue/{number % SESSIONS}", str(number), qos=1 + number % 2)
        for number in range(RETAINED):
            acked(publisher, f"retained/{number}", str(number), retain=True)
    Node.program = new


def upgrade(old):
    cluster = Cluster(start=False)
    fill(os.path.abspath(old), cluster.data(0))
    with cluster:
        cluster.start_all()
        until(lambda: cluster.has_voters(3), "three voters", PATIENCE)
        cluster.kill(0)  # the others have it all
        left = cluster.nodes[1:]
        for number in range(SESSIONS):
            client = left[number % 2].client(f"kept{number}", clean=False, properties=EXPIRY)
            equal(client.connack.present, 1, "session present")
            got = []
            while len(got) < QUEUED:
                packet = client.next()
                if packet.type == 3:
                    got.append(int(packet.payload))
                    client.send((puback if packet.qos == 1 else pubrec)(packet.packet_id))
                elif packet.type == 6:
                    client.send(pubcomp(packet.packet_id))
            equal(got, list(range(number, SESSIONS * QUEUED, SESSIONS)), "the queue")
            client.close()
        for node in left:
            reader = node.subscriber("retained/#")
            got = {int(reader.next().payload) for _ in range(RETAINED)}
            equal(got, set(range(RETAINED)), "retained messages")
        print(f"upgrade: {SESSIONS} sessions with {SESSIONS * QUEUED} messages and {RETAINED} "
              "retained messages are there, on the two nodes that joined")


def main():
    Node.program = os.path.abspath(sys.argv[1])
    runs = {"subscribes": subscribes, "retained": retained, "takeovers": takeovers,
            "resumptions": resumptions, "starts": starts}
    if sys.argv[2:3] == ["upgrade"]:
        return upgrade(sys.argv[3])
    wanted = {sys.argv[2]: int(sys.argv[3])} if len(sys.argv) > 3 else FEW
    for name, count in wanted.items():
        runs[name](count)
    return None


if __name__ == "__main__":
    main()
