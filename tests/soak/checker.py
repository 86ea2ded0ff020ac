"""Knows each message of the soak, and judges each arrival, by MQTT or at the target of a sink."""
import base64
import collections
import os
import threading
import time

# `ordered`: the first copies of a topic's messages come in order. `once`: there is no second copy.
Receiver = collections.namedtuple("Receiver", "name ordered once", defaults=(True, False))


class Topic:
    """Has one publisher, which repeats each message until it is acknowledged. `kind` groups the
    delays of acks. The messages are numbered from 0."""

    def __init__(self, kind, tenant, name, size, receivers):
        self.kind, self.tenant, self.name, self.size = kind, tenant, name, size
        self.acknowledged = 0
        self.pending = None  # (payload, time of the first try)
        self.unread = {one: {} for one in receivers}  # the same, by number
        self.newest = dict.fromkeys(receivers, -1)

    def backlog(self):
        return max(map(len, self.unread.values()))


class Checker:
    """For any thread. `acks` and `deliveries` hold (time, delay in seconds), by the kind of the
    topic and by the name of the receiver."""

    def __init__(self):
        self.lock, self.topics, self.violations = threading.Lock(), {}, []
        self.acks, self.deliveries = collections.defaultdict(list), collections.defaultdict(list)

    def topic(self, kind, tenant, name, size, *receivers):
        self.topics[tenant, name] = Topic(kind, tenant, name, size, receivers)
        return self.topics[tenant, name]

    def payload(self, topic):
        """Of the message that is to be published now."""
        with self.lock:
            if not topic.pending:
                head = f"{topic.tenant} {topic.name} {topic.acknowledged} ".encode()
                noise = base64.b64encode(os.urandom(topic.size * 3 // 4))
                topic.pending = head + noise, time.monotonic()
                for unread in topic.unread.values():
                    unread[topic.acknowledged] = topic.pending
            return topic.pending[0]

    def acknowledged(self, topic):
        with self.lock:
            self.acks[topic.kind].append((now := time.monotonic(), now - topic.pending[1]))
            topic.acknowledged, topic.pending = topic.acknowledged + 1, None

    def received(self, tenant, receiver, payload):
        with self.lock:
            if fault := self._fault_of(tenant, receiver, payload):
                self.violation(f"{receiver.name} of {tenant} got {payload[:32]} {fault}")

    def violation(self, text):
        self.violations.append(f"{time.strftime('%X')} {text}")
        print(self.violations[-1], flush=True)

    def _fault_of(self, tenant, receiver, payload):
        words = payload.decode("latin1").split(" ")
        topic = len(words) == 4 and words[2].isdecimal() and self.topics.get(tuple(words[:2]))
        if not topic or (number := int(words[2])) >= topic.acknowledged + bool(topic.pending):
            return "although nobody sent it"
        if topic.tenant != tenant or receiver not in topic.unread:
            return "although it is for others"
        if number not in topic.unread[receiver]:
            return receiver.once and "twice"
        sent, since = topic.unread[receiver].pop(number)
        self.deliveries[receiver.name].append((now := time.monotonic(), now - since))
        if payload != sent:
            return "with other bytes"
        topic.newest[receiver] = max(topic.newest[receiver], number)
        return receiver.ordered and number < topic.newest[receiver] and "after a later message"

    def missing(self):
        """The acknowledged messages that a receiver has not got yet."""
        with self.lock:
            return [f"{topic.name} {number} for {receiver.name} of {topic.tenant}"
                    for topic in self.topics.values() for receiver, unread in topic.unread.items()
                    for number in unread if number < topic.acknowledged]
