"""Load that makes every store write: sessions, queues, retained messages, wills, presence, a
stream, a sink, a bridge and the records of operators. It notes what was acknowledged, and verify()
looks for all of that."""
import collections
import contextlib
import functools
import itertools
import random

from tests.mqtt.connectors.sink.real.cases import sink_table
from tests.wire.auth.guarded import user
from tests.wire.messages import acked
from tools.testbed import READY, WireError, ask, ctl, elapse, equal, until
from tools.testbed.load import Load
from tools.testbed.packets import disconnect, unsuback, unsubscribe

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


def keys_of(message):
    return {"/".join(message.topic.split("/")[-2:])}


class MixedLoad(Load):
    """`owed` and `got` hold the last two levels of topics, by reader. `target` is that of the
    sink, and `far` the node at the other end of the bridge."""

    def __init__(self, cluster, target, far):
        super().__init__(lambda: ("127.0.0.1", random.choice(cluster.configs).port),
                         user_name="mixed/load", password="sesame")
        self.cluster, self.target = cluster, target
        self.owed, self.got = collections.defaultdict(set), collections.defaultdict(set)
        for name, filter_ in {**WORKERS, **READERS}.items():
            with self.client(name) as client:
                client.subscribe((filter_, 1))
        self.bridged = far.subscriber(("job/#", 1))
        until(self.is_bridged, "the bridge is up", READY)
        steps = [self.job, self.session, self.retained, self.will, self.record]
        self.done = dict.fromkeys(steps, 0)
        for step in steps:
            self.repeat(functools.partial(self.advance, step, itertools.count()))
        for name in WORKERS:
            self.repeat(functools.partial(self.work, name), functools.partial(self.client, name))

    def is_bridged(self):
        with self.client("jobs", clean=True) as client:
            acked(client, "job/first", "job")
        return self.bridged.readable(1)

    def advance(self, step, numbers, _):
        step(next(numbers))
        self.done[step] += 1
        elapse(PAUSE)

    def work(self, name, client):
        if client.data or client.readable(PAUSE):
            self.got[name] |= keys_of(self.take(client))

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
        with self.client(f"will-{number}", clean=True,
                         address=("127.0.0.1", self.cluster.configs[number % 3].port),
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

    def verify(self):
        """After stop(). Returns a line about what was found."""
        until(lambda: self.owed["worker"] <= {row[1] for row in self.target.rows()},
              "the sink's target has all jobs", READY)
        equal(self.read(self.bridged, self.owed["worker"], keys_of), set(), "lost for the bridge")
        for name in self.owed["users"]:
            listed = ask(self.cluster.data(0), "users", name)["users"]
            self.got["users"] |= {one["name"] for one in listed}
        for name, owed in self.owed.items():
            missing = owed - self.got[name]
            with contextlib.suppress(WireError), self.client(name) as client:
                if name == "retained":
                    client.subscribe(("state/#", 1))
                missing = self.read(client, missing, keys_of)
            equal(missing, set(), f"lost for {name}")
        return "none lost: " + ", ".join(f"{n} {step.__name__}" for step, n in self.done.items())
