"""What the clients of one run of a script did and got. The player writes it; the comparison reads.

A step is counted from 0. A turn numbers the actions of one client, and a connection its
connections; both are equal in all runs of a script.
"""
import collections
import dataclasses
import functools

CLEARED = ""  # the name of each message without a payload, and the value of a topic without one


@dataclasses.dataclass(frozen=True)
class Publication:
    name: str  # the start of its payload
    client: str
    connection: int
    step: int
    turn: int
    topic: str
    qos: int
    retain: bool
    will: str = ""  # for a will, how its connection ended: "drop", "takeover" or "restart"

    @property
    def source(self):
        """A broker receives the publications of one source in one order."""
        return self.client, self.connection, self.will


# `details`: the size of the payload and the properties, as text.
Delivery = collections.namedtuple("Delivery", "name topic qos retain details connection step")
# `line` has the filter, and is a `subscribe` or an `unsubscribe`.
Change = collections.namedtuple("Change", "line connection step turn")
Ending = collections.namedtuple("Ending", "connection step")


@functools.lru_cache(maxsize=1 << 16)
def matches(topic_filter, topic):
    wanted, levels = topic_filter.split("/"), topic.split("/")
    if wanted[-1] == "#":
        wanted, levels = wanted[:-1], levels[:len(wanted) - 1]
    return len(wanted) == len(levels) and all(w in ("+", l) for w, l in zip(wanted, levels))


@dataclasses.dataclass
class ClientRecord:
    declared: object  # its line `client`
    changes: list = dataclasses.field(default_factory=list)
    connects: list = dataclasses.field(default_factory=list)  # the step of each connection
    endings: list = dataclasses.field(default_factory=list)
    settled: list = dataclasses.field(default_factory=list)  # the steps that it ended connected
    deliveries: list = dataclasses.field(default_factory=list)
    answers: list = dataclasses.field(default_factory=list)  # (step, text): CONNACK and other acks

    @property
    def persistent(self):
        return bool(self.declared.get("persistent"))


class Record:
    def __init__(self, declarations, cluster):
        self.clients = {name: ClientRecord(line) for name, line in declarations.items()}
        self.cluster = cluster
        self.step = 0
        self.restarts = set()  # steps
        self.by_name = {}
        self.by_topic = collections.defaultdict(list)
        self.topics_of_step = collections.defaultdict(dict)  # an ordered set for each step
        self.kept = collections.defaultdict(dict)  # step: {topic: value}, as read from the broker

    def add(self, publication):
        self.by_topic[publication.topic].append(publication)
        self.topics_of_step[publication.step][publication.topic] = None
        if publication.name != CLEARED:
            self.by_name[publication.name] = publication

    def writes(self, topic, first, last):
        """The retained publications on a topic in these steps."""
        return [one for one in self.by_topic.get(topic, ())
                if one.retain and first <= one.step <= last]

    def last_writes(self, topic, step):
        """Those of the last step up to `step` that had any."""
        writes = self.writes(topic, 0, step)
        return [one for one in writes if one.step == writes[-1].step]

    def unconfirmed(self, publication):
        """Its connection ended in the same step, so no marker has followed it."""
        return (publication.connection, publication.step) in \
            self.clients[publication.client].endings
