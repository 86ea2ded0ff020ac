"""Load that makes every store write: sessions, queues, retained messages, wills, presence, a
stream, a sink, a bridge and the records of operators. It notes what was acknowledged, and verify()
looks for all of that."""
import collections
import contextlib
import itertools
import random
import threading

from tests.mqtt.sink.real.cases import sink_table
from tests.wire.auth.guarded import user
from tests.wire.messages import acked
from tools.testbed import READY, Client, WireError, ask, ctl, elapse, equal, until
from tools.testbed.packets import (SESSION_EXPIRY, connect, disconnect, prop, puback, unsuback,
                                   unsubscribe)

PAUSE = 0.2  # seconds between two steps of one kind
# The filter of each persistent session that must get something. Only the workers stay connected.
WORKERS = {"worker": "$queue/jobs", "member": "$oshare/live/job/#"}
READERS = {"backlog": "$share/late/job/#", "wills": "will/#", "replay": "$stream/log",
           "presence": "$SYS/brokers/+/clients/#"}


def configuration(target, far):
    return (user("mixed/load") + '[tenant.mixed]\npresence = "state"\n'
            '[[queue]]\ntenant = "mixed"\nname = "jobs"\nfilter = "job/#"\n'
            '[[stream]]\ntenant = "mixed"\nname = "log"\nfilter = "job/#"\n'
            '[[bridge]]\ntenant = "mixed"\nname = "far"\ntopics = ["job/# out 1"]\n'
            f'addresses = ["127.0.0.1:{far.port}"]\n' +
            sink_table(target, tenant="mixed", filter="job/#"))


class MixedLoad:
    """`owed` and `got` hold the last two levels of topics, by reader. `target` is that of the
    sink, and `far` the node at the other end of the bridge."""

    def __init__(self, cluster, target, far):
        self.cluster, self.target, self.running = cluster, target, True
        self.owed, self.got = collections.defaultdict(set), collections.defaultdict(set)
        for name, filter_ in {**WORKERS, **READERS}.items():
            with self.client(name) as client:
                client.subscribe((filter_, 1))
        self.bridged = far.subscriber(("job/#", 1))
        until(self.is_bridged, "the bridge is up", READY)
        steps = [self.job, self.session, self.retained, self.will, self.record]
        self.done = dict.fromkeys(steps, 0)
        self.threads = [threading.Thread(target=self.repeat, args=[step]) for step in steps]
        self.threads += [threading.Thread(target=self.work, args=[name]) for name in WORKERS]
        for thread in self.threads:
            thread.start()

    @contextlib.contextmanager
    def client(self, name, index=None, clean=False, **options):
        config = self.cluster.configs[random.randrange(3) if index is None else index]
        with contextlib.closing(Client(config.port)) as client:
            expiry = b"" if clean else prop(SESSION_EXPIRY, 3600)
            equal(client.ask(connect(name, 5, clean, properties=expiry, user_name="mixed/load",
                                     password="sesame", **options)).reason, 0, "CONNACK")
            yield client

    def is_bridged(self):
        with self.client("jobs", clean=True) as client:
            acked(client, "job/first", "job")
        return self.bridged.readable(1)

    def repeat(self, step):
        for number in itertools.takewhile(lambda _: self.running, itertools.count()):
            with contextlib.suppress(OSError, WireError):  # its node is down
                step(number)
                self.done[step] += 1
            elapse(PAUSE)

    def take(self, name, client):
        message = client.next()
        equal(message.type, 3, "the type of the packet")
        self.got[name].add("/".join(message.topic.split("/")[-2:]))
        client.send(puback(message.packet_id))

    def work(self, name):
        while self.running:
            with contextlib.suppress(OSError, WireError), self.client(name) as client:
                while self.running:
                    if client.data or client.readable(PAUSE):
                        self.take(name, client)
            elapse(PAUSE)

    def job(self, number):
        with self.client("jobs", clean=True) as client:
            acked(client, f"job/{number}", "job", 1 + number % 2)
        for name in (*WORKERS, "backlog", "replay"):
            self.owed[name].add(f"job/{number}")

    def session(self, number):
        name = f"session-{number}"
        with self.client(name) as client:
            self.owed["presence"] |= {f"{name}/connected", f"{name}/disconnected"}
            client.subscribe((f"to/{name}", 1), ("brief", 1))
        with self.client(name) as client:
            client.exchange(unsubscribe(1, "brief"), unsuback(1, 0))
        with self.client("sender", clean=True) as client:
            acked(client, f"to/{name}", "x" * (number % 3 * 600), 2)
        self.owed[name].add(f"to/{name}")

    def retained(self, number):
        with self.client("states", clean=True) as client:
            for topic, payload in ((f"state/{number}", "on"), ("cleared", "on"), ("cleared", "")):
                acked(client, topic, payload, retain=True)
        self.owed["retained"].add(f"state/{number}")

    def will(self, number):
        node = self.cluster.nodes[number % 3]
        with self.client(f"will-{number}", number % 3, clean=True,
                         will=(f"will/{number}", "gone", 1, False, b"")) as client:
            client.send(disconnect(5, 4))  # with its will
            client.expect_end()
        if node and node is self.cluster.nodes[number % 3]:  # a stopping node withholds wills
            self.owed["wills"].add(f"will/{number}")

    def record(self, number):
        ctl(self.cluster.data(number % 3), "user", "add", f"user-{number}")
        self.owed["users"].add(f"default/user-{number}")

    def proceed(self, steps):
        """Waits until each kind has done so many steps more."""
        for step, before in list(self.done.items()):
            until(lambda: self.done[step] >= before + steps, f"steps of {step.__name__}", READY)

    def stop(self):
        self.running = False
        for thread in self.threads:
            thread.join()

    def verify(self):
        """After stop(). Returns a line about what was found."""
        until(lambda: self.owed["worker"] <= {row[1] for row in self.target.rows()},
              "the sink's target has all jobs", READY)
        while not self.owed["worker"] <= self.got["bridge"]:
            self.take("bridge", self.bridged)
        for name in self.owed["users"]:
            listed = ask(self.cluster.data(0), "users", name)["users"]
            self.got["users"] |= {one["name"] for one in listed}
        for name, owed in self.owed.items():
            with contextlib.suppress(WireError), self.client(name) as client:
                if name == "retained":
                    client.subscribe(("state/#", 1))
                while not owed <= self.got[name]:
                    self.take(name, client)
            equal(owed - self.got[name], set(), f"lost for {name}")
        return "none lost: " + ", ".join(f"{n} {step.__name__}" for step, n in self.done.items())
