"""Makes a script from a seed.

Each line is drawn by itself. A line tends to have the client or the topic of the line before it,
which makes pipelines and races. Each seed draws its own weights first, so that scripts differ in
kind, and not only in detail.
"""
import random

from .record import matches
from .script import SETTLE, Line

TOPICS = ["state/0", "state/1", "data/0", "data/1"]
TREES = ["tree/0/*", "tree/1/*"]
FILTERS = ["state/#", "state/0", "data/+", "data/0", "+/1", "status/+", "tree/#", "tree/0/+",
           "tree/1/#"]
# No reader is further behind than Skald's limit for QoS 0, which the page names.
STEP_BYTES = 6 << 20
SCRIPT_MESSAGES = 4000
LONG_WAIT_MS = 33_000  # longer than a node delays wills after a stop


class Generator:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.lines, self.step, self.connected = [], [], set()
        self.bytes_left, self.messages_left = STEP_BYTES, SCRIPT_MESSAGES
        self.qos_weights = [self.pick(1, 4, 8), self.pick(1, 4, 8), self.pick(0, 0, 2)]
        self.clients = {name: self.declare(name) for name in "abcdefg"[:self.random.randint(3, 7)]}
        self.filters = {name: [] for name in self.clients}
        self.flags = {}  # by client and filter
        self.client, self.topic = "a", self.pick(*TOPICS)
        usual = {self.subscribe: 4, self.unsubscribe: 1, self.value: 4, self.burst: 2, self.tree: 1,
                 self.stream: 1, self.marker: 2, self.read_slowly: 1, self.leave: 2, self.wait: 1}
        self.actions = {action: weight * self.pick(0.2, 1, 1, 3)
                        for action, weight in usual.items()}

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, probability):
        return self.random.random() < probability

    def qos(self):
        return self.random.choices((0, 1, 2), self.qos_weights)[0]

    def add(self, verb, topic="", **options):
        if verb in ("disconnect", "drop"):
            self.connected.discard(self.client)
        elif verb not in ("restart", "wait") and self.client not in self.connected:
            self.connected.add(self.client)
            if "connect" not in verb:
                self.step.append(Line("connect", self.client))
        self.step.append(Line(verb, "" if verb == "restart" else self.client, topic,
                              {key: value for key, value in options.items() if value}))

    def declare(self, name):
        options = {"mqtt": self.pick(3, 5), "node": self.pick(0, 1, 2)}
        options.update(self.pick({}, {"id": "empty"}, {"id": "new"}, {"persistent": True},
                                 {"persistent": True}))
        if self.chance(0.4):
            options["will"] = self.pick(0, 1, 1, 2)
            if self.chance(0.8):
                options["birth"] = self.pick(0, 1)
            if self.chance(0.7):
                options["retain"] = True
        return Line("client", name, options=options)

    def script(self):
        for self.client in self.clients:
            self.topic = self.pick(*TOPICS, "status/a")
            self.pick(self.subscribe, self.subscribe, self.tree, lambda: self.add("connect"))()
        self.settle()
        restarts = self.pick(0, 0, 0, 1, 2)
        count = self.random.randint(6, 14)
        with_restart = self.random.sample(range(count), restarts)
        for number in range(count):
            if number in with_restart:
                self.add("restart", node=self.pick(0, 1, 2), elsewhere=self.chance(0.5))
                self.client = self.pick(*self.clients)
                self.stream(seconds=2)
            for _ in range(self.random.randint(1, 6)):
                if self.chance(0.55):
                    self.client = self.pick(*self.clients)
                if self.chance(0.3):
                    self.topic = self.any_topic()
                self.random.choices(list(self.actions), self.actions.values())[0]()
            self.settle()
        if restarts and self.chance(0.3):
            self.lines.append(Line("wait", "a", options={"ms": LONG_WAIT_MS}))
        return [*self.clients.values(), *self.lines]

    def settle(self):
        self.lines += [*self.step, SETTLE]
        self.step, self.bytes_left = [], STEP_BYTES

    def any_topic(self):
        return self.pick(*TOPICS, self.pick(*TREES).replace("*", str(self.pick(0, 1, 200))))

    def publish(self, topic, count=1, size=0, **options):
        count = max(1, min(count, self.messages_left, self.bytes_left // max(size, 1)))
        size = min(size, self.bytes_left)
        self.bytes_left -= count * size
        self.messages_left -= count
        self.add("publish", topic, qos=self.qos(), **options, count=count > 1 and count, size=size,
                 properties=self.clients[self.client].get("mqtt") == 5 and self.chance(0.2))

    # -- the actions

    def subscribe(self):
        fitting = [one for one in FILTERS if matches(one, self.topic)]
        chosen = self.pick(*(fitting if self.chance(0.6) else FILTERS))
        options = {}
        if self.clients[self.client].get("mqtt") == 5 and self.chance(0.3):
            options = self.pick({"no_local": True}, {"as_published": True}, {"retained": "new"},
                                {"retained": "never"}, {"identifier": self.random.randint(1, 99)})
        # Mosquitto keeps these two as the first SUBSCRIBE has set them, so it is no oracle there.
        flags = {key: options.pop(key, False) for key in ("no_local", "as_published")}
        options.update(self.flags.setdefault((self.client, chosen), flags))
        self.add("subscribe", chosen, qos=self.qos(), **options, acked=self.chance(0.4))
        self.filters[self.client].append(chosen)

    def unsubscribe(self):
        own = self.filters[self.client]
        self.add("unsubscribe", own.pop(self.pick(-1, -1, 0)) if own else self.pick(*FILTERS))

    def value(self):
        retain = not self.topic.startswith("data") or self.chance(0.1)
        if retain and self.chance(0.1):
            self.publish(self.topic, retain=True, empty=True)
        else:
            self.publish(self.topic, self.pick(1, 1, 1, 2, 10), self.pick(0, 0, 0, 300, 70_000),
                         retain=retain, acked=self.chance(0.2))

    def burst(self):
        count, size = self.pick((30, 0), (500, 0), (600, 2000), (40, 128 << 10), (4, 500_000),
                                (1, 2 << 20), (1, 500_000))
        self.publish(self.pick("data/0", "data/1"), count, size)

    def tree(self):
        tree = self.pick(*TREES)
        count, size = self.pick((3, 0), (40, 0), (150, 300), (300, 2000), (1100, 0), (12, 100_000))
        empty = self.chance(0.1)
        self.publish(tree, count, 0 if empty else size, retain=True, empty=empty)
        self.topic = tree.replace("*", "0")

    def stream(self, seconds=0.1):
        every_ms = self.pick(2, 10) if seconds < 1 else 10
        self.publish(self.topic, int(seconds * 1000 / every_ms), every_ms=every_ms,
                     retain=not self.topic.startswith("data") and self.chance(0.5))

    def marker(self):
        """A message to itself. Programs take it for the end of the retained messages."""
        topic = f"marker/{self.client}"
        self.add("subscribe", topic, qos=1)
        self.publish(topic)

    def read_slowly(self):
        if self.chance(0.6):
            self.add("pause", ms=self.pick(50, 400, 1500))
        else:
            self.add("throttle", kib_per_s=self.pick(4096, 12_000))

    def leave(self):
        verb = self.pick("disconnect", "disconnect", "drop", "drop", "reconnect")
        self.add(verb)
        if verb == "disconnect" and not self.clients[self.client].get("persistent"):
            self.filters[self.client].clear()

    def wait(self):
        self.add("wait", ms=self.pick(1, 3, 30))


def generate(seed):
    return Generator(seed).script()
