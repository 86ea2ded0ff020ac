"""A modest tenant, many small ones, and a greedy one that must not harm them."""
import collections
import concurrent.futures
import contextlib
import itertools
import os
import random
import time

from tests.soak.checker import Receiver
from tests.soak.clients import BROKEN, DAY, NO_ROOM, Clients, word
from tests.soak.machines import SMALL_TENANTS
from tools.testbed.packets import MESSAGE_EXPIRY, PUBLISH, SUBACK, prop, publish, subscribe

SESSION, GROUP = Receiver("session"), Receiver("group", ordered=False)


class SmallTenants(Clients):
    """All have the same client id and topic as the modest tenant. In turn, each reads the message
    of its last turn, and publishes the next."""

    def __init__(self, machines, checker):
        super().__init__(machines, checker)
        self.topics = collections.deque(checker.topic("small", name, "data", 200, SESSION)
                                        for name in SMALL_TENANTS)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda name: self.subscribe(SESSION.name, "data", tenant=name),
                          SMALL_TENANTS))

    def roles(self):
        return [self.consumer(0, self.turn)]

    def turn(self):
        if (is_over := self.stopping.wait(0.25)) or not self.topics[0].pending:
            self.topics.rotate()
        topic = self.topics[0]
        with self.resumed(SESSION.name, tenant=topic.tenant) as client:
            while topic.backlog() > bool(topic.pending):
                self.take(client, SESSION)
        if not is_over:
            self.write(topic, 1, 0)


class Modest(Clients):
    """Publishes to a persistent session and a group, whose consumers come and go."""

    tenant = "modest"
    BACKLOG = 500
    FILTERS = {SESSION: "data", GROUP: "$share/workers/data"}

    def __init__(self, machines, checker):
        super().__init__(machines, checker)
        for receiver, filter_ in self.FILTERS.items():
            self.subscribe(receiver.name, filter_)

    def roles(self):
        topic = self.checker.topic("modest", self.tenant, "data", 2000, *self.FILTERS)
        return [self.publisher(0.1, self.write, topic, 100, 0.05, None, self.BACKLOG),
                self.publisher(1, self.visit),
                *(self.consumer(4, self.read, one.name, one, 8) for one in self.FILTERS)]

    def visit(self):
        """A new device needs room for a session, a retained message and a subscription."""
        topic = f"state/{word()}"
        with self.login(word(), 10) as client:
            self.ask(client, publish(topic, os.urandom(200), 1, 1, retain=True,
                                     properties=prop(MESSAGE_EXPIRY, 60)))
            first = self.ask(client, subscribe(2, (topic, 1)))
            if {first.type, self.ask(client, b"").type} == {SUBACK, PUBLISH}:
                self.counts["new devices"] += 1


class Greedy(Clients):
    """Fills its share of disk and of memory in turn, and keeps pushing. Then an operator makes
    room, or its messages expire."""

    tenant = "greedy"
    BUDGETS = ("disk", "stored_memory")
    EXPIRY, PUSH, LONGEST_FILL = 90, 8, 150  # seconds

    def __init__(self, machines, say):
        super().__init__(machines, None)
        self.say, self.topics = say, collections.deque(["nobody"], maxlen=40)

    def roles(self):
        return [self.rounds, self.publisher(0.1, self.abandon)]

    def abandon(self):
        topic = f"feed/{word()}"
        with self.login(f"app_{word()}", random.choice([20, 30 * DAY, 30 * DAY])) as client:
            group = f"$share/{word()}/" if random.random() < 0.3 else ""
            self.ask(client, subscribe(1, (group + topic, 1)))
        self.topics.append(topic)
        self.counts["abandoned groups" if group else "abandoned sessions"] += 1

    def message(self, budget, number, expires):
        expiry = prop(MESSAGE_EXPIRY, self.EXPIRY) if expires or number % 4 == 0 else b""
        if budget == "disk":
            return publish(random.choice(self.topics), os.urandom(32_000), 1, number,
                           properties=expiry)
        # The levels of a topic cost memory, but next to no disk.
        return publish(f"kept/{word()}" + "/x" * 14, os.urandom(1500), 1, number, retain=True,
                       properties=expiry)

    def flood(self, budget, expires):
        """Publishes for two seconds, or until a refusal. Returns whether there was one."""
        count = 32 if budget == "disk" else 200
        with contextlib.suppress(*BROKEN), self.login(word()) as client:
            for _ in range(10):
                began = time.monotonic()
                client.send(*(self.message(budget, number + 1, expires) for number in range(count)))
                refused = sum(client.next().reason == NO_ROOM for _ in range(count))
                self.counts.update({"publishes": count, "refused": refused})
                if refused or self.stopping.wait(max(0, began + 0.2 - time.monotonic())):
                    return refused > 0
        return False

    def fill(self, budget, expires):
        end, is_full = time.monotonic() + self.LONGEST_FILL, False
        # The pause keeps the refusals below the rate at which a node leaves lines out of its log.
        while time.monotonic() < end and not self.stopping.wait(0.3):
            if self.flood(budget, expires) and not is_full:
                share = self.machines.shares(self.tenant).get(budget, {})
                if is_full := share.get("full"):
                    self.counts[budget] += 1
                    self.say(f"greedy has its share of {budget}: {share['held'] >> 20} MiB")
                    end = time.monotonic() + self.PUSH

    def rounds(self):
        for budget, relief in zip(itertools.cycle(self.BUDGETS),
                                  itertools.cycle(("end", "purge", "purge", "end", "expiry"))):
            self.fill(budget, relief == "expiry")
            if self.stopping.is_set():
                return
            self.say(f"room is made by {relief}")
            if relief == "expiry":
                self.stopping.wait(self.EXPIRY)
            elif relief == "purge":
                self.machines.ctl("tenant", "purge", self.tenant, "--yes")
            else:
                self.machines.ctl("end", "--prefix", "app_", "--tenant", self.tenant, "--yes")
                self.machines.ctl("clear", "kept/#", "--tenant", self.tenant, "--yes")
