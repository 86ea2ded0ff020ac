"""Tries a bridge with real brokers, and prints a table that docs/guides/bridges.md sums up.

Each trial sends messages both ways: with QoS 0 to 2, and retained. A message that is lost, or of
QoS 2 and doubled, is traced by what the link has carried (link.py). Exit code 0: the bridge was
never stuck, and all that went wrong was the other broker's doing.
"""
import argparse
import contextlib
import os
import shutil
import sys
import tempfile
import time
import urllib.request

from tests.mqtt.connectors.bridge.real.brokers import OTHERS, Program
from tests.mqtt.connectors.bridge.real.clients import Subscriber, publish_all, retained
from tests.mqtt.connectors.bridge.real.link import Link
from tools.testbed import ROOT, Node, WireError, check, elapse, free_ports, until

COUNT = 30  # messages of each QoS, direction and trial
STUCK_S = 90
LATE_S = 45  # then a message counts as lost; nats-server repeats one only after 30 s
RETAINED_S = 8
WAYS = ("out", "in")


class Near(Program):
    """The node that has the bridge."""

    def __init__(self, program, place, bridge):
        super().__init__(place)
        self.program, self.admin = program, free_ports(1)[0]
        self.config = self.write(
            "node.toml", f'[node]\nloops = 1\ndata_dir = "{place}/data"\n[admin]\n'
            f"port = {self.admin}\n[[listener]]\nport = {self.port}\n[[bridge]]\n{bridge}")

    def launch(self, **options):
        return Node(arguments=("--config", self.config), program=self.program, as_configured=True,
                    wait=False, **options)

    def metric(self, name):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.admin}/metrics") as answer:
            lines = answer.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name + "{"))


def holds_within(seconds, condition):
    with contextlib.suppress(WireError):
        until(condition, "", seconds)
    return condition()


class Trials:
    """With one broker and one protocol. Each trial returns its cell of the table."""

    def __init__(self, node, far, link):
        self.node, self.far, self.link = node, far, link
        self.source = {"out": node.port, "in": far.port}
        self.target = {"out": far.port, "in": node.port}
        self.subscribers = {way: Subscriber(self.target[way], f"{way}/#") for way in WAYS}
        self.number, self.sent, self.faults = 0, {}, []

    def publish(self, levels):
        self.number += 1
        for way in WAYS:
            self.sent[way] = {f"{way} {self.number} {qos} {index}": qos
                              for index in range(COUNT) for qos in levels}
            messages = [(f"{way}/x", text, qos, False) for text, qos in self.sent[way].items()]
            messages += [(f"kept{qos}/{way}", f"kept {self.number}", qos, True) for qos in (0, 1)]
            publish_all(self.source[way], messages)

    def flows(self):
        """Marks pass both ways. They are repeated, because the other broker may lose some."""
        for subscriber in self.subscribers.values():
            check(subscriber.ready.wait(STUCK_S), "a subscriber cannot connect")
        deadline = time.monotonic() + STUCK_S
        for way in WAYS:
            mark, got = f"mark {time.monotonic()}", self.subscribers[way].got
            while not got[mark]:
                check(time.monotonic() < deadline, f"stuck: nothing passes {way}")
                publish_all(self.source[way], [(f"{way}/x", mark, 1, False)])
                holds_within(2, lambda: got[mark])
        until(lambda: self.node.metric("skald_bridge_up") == 1, "stuck: not up", STUCK_S)
        until(lambda: self.node.metric("skald_bridge_stuck") == 0, "stuck", STUCK_S)

    def judge(self):
        self.flows()
        notes = [note for way in WAYS for note in self.messages(way) + self.retained(way)]
        return "; ".join(notes) or "yes"

    def note(self, text, by_skald):
        if by_skald:
            self.faults.append(text)
        return f"**Skald: {text}**" if by_skald else text

    def messages(self, way):
        sent, got, record = self.sent[way], self.subscribers[way].got, self.link.records[way]
        holds_within(LATE_S, lambda: all(got[text] for text in sent))
        lost = [text for text in sent if not got[text]]
        twice = [text for text in sent if sent[text] == 2 and got[text] > 1]
        if way == "out":
            ours = ([text for text in lost if text not in record.accepted],
                    [text for text in twice if record.begun[text] > 1])
        else:
            ours = ([text for text in lost if record.begun[text]],
                    [text for text in twice if record.begun[text] < got[text]])
        ours = (ours[0], [text for text in ours[1] if text not in record.lowered])
        return [self.note(f"{way}: {len(all_of)} of {len(sent)} {what}", own)
                for all_of, own, what in zip((lost, twice), ours, ("lost", "twice")) if all_of]

    def retained(self, way):
        """One value on a line of QoS 0, which has to be asked for, and one of QoS 1."""
        topics, value = [f"kept{qos}/{way}" for qos in (0, 1)], f"kept {self.number}"

        def missing():
            return [topic for topic in topics if retained(self.target[way], topic) != value]

        if holds_within(RETAINED_S, lambda: not missing()):
            return []
        carried = [self.link.records[way].retained.get(topic) == value for topic in missing()]
        asked = any(packet.endswith(b"kept0/#") for packet in self.link.asked)
        by_skald = not all(carried) if way == "out" else any(carried) or not asked
        return [self.note(f"{way}: retained value missing", by_skald)]

    def steady(self):
        self.publish((0, 1, 2))
        return self.judge()

    def accident(self, happen):
        """Messages wait at both ends; it happens while they are in flight."""
        self.link.cut()
        until(lambda: self.node.metric("skald_bridge_up") == 0, "the bridge is down")
        self.publish((1, 2))
        self.link.asked.clear()
        self.link.mend(publishes=COUNT)
        until(self.link.stalls, "stuck: the messages that wait do not pass", STUCK_S)
        happen()
        self.link.cut()
        # QoS 0 that was in flight may be lost. The bridge has to ask for the value again, and the
        # other broker to send it.
        self.link.records["in"].retained.pop("kept0/in", None)
        self.link.asked.clear()
        self.link.mend()
        return self.judge()

    def cut(self):
        return self.accident(lambda: None)

    def restart_far(self):
        return self.accident(lambda: (self.far.stop(), self.link.cut(), self.far.start()))

    def restart_node(self):
        return self.accident(lambda: (self.node.kill(), self.link.cut(), self.node.start()))

    def refusal(self):
        if not self.far.refused:
            return "not tried"
        before = self.node.metric("skald_queue_waiting")
        publish_all(self.node.port, [(*self.far.refused, 1, False)])
        self.flows()
        elapse(2)  # the metrics are gathered once a second
        if self.node.metric("skald_bridge_set_aside_total"):
            return "set aside"
        told = self.node.metric("skald_queue_waiting") > before
        return "a dead letter" if told else "it acknowledges and drops"


COLUMNS = {"QoS 0 to 2, retained": Trials.steady, "cut link": Trials.cut,
           "it restarts": Trials.restart_far, "Skald is killed": Trials.restart_node,
           "a message that it refuses": Trials.refusal}


def row(program, kind, home, protocol, place):
    """The cells, and what Skald has done wrong."""
    with contextlib.ExitStack() as stack:
        far = stack.enter_context(contextlib.closing(kind(home, f"{place}/far")))
        far.start()
        link = stack.enter_context(contextlib.closing(Link(far.port)))
        topics = ["out/# out 2", "in/# in 2", "kept0/# both 0", "kept1/# both 1",
                  *kind.more_topics]
        node = stack.enter_context(contextlib.closing(Near(
            program, f"{place}/node", f'name = "far"\naddresses = ["127.0.0.1:{link.port}"]\n'
            f'protocol = "{protocol}"\nretry_max_s = 1\ntopics = {topics}\n')))
        node.start()
        trials, cells = Trials(node, far, link), []
        try:
            trials.flows()
            for trial in COLUMNS.values():
                cells.append(trial(trials))
        except WireError as error:
            cells.append(trials.note(str(error), True))
        for subscriber in trials.subscribers.values():
            subscriber.done = True
        spoken = {line.split("with MQTT ")[1].strip().removesuffix(".0")
                  for line in node.server.logged("Bridge far: connected")}
        cells += ["not reached"] * (len(COLUMNS) - len(cells))
        return [kind.title, ", ".join(sorted(spoken)), *cells, kind.advice], trials.faults


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("skald", help="the program")
    parser.add_argument("--only", action="append", choices=OTHERS, help="this broker; repeatable")
    parser.add_argument("--brokers", default=os.path.join(ROOT, "build-brokers"),
                        help="the folder in which the brokers are installed")
    options = parser.parse_args()
    head = ["other broker", "MQTT", *COLUMNS, "what to set"]
    print("| " + " | ".join(head) + " |\n" + "|---" * len(head) + "|", flush=True)
    failed = False
    for name in options.only or OTHERS:
        kind = OTHERS[name]
        home = kind.installed(options.brokers)
        for protocol in kind.protocols:
            place = tempfile.mkdtemp(prefix="skald-bridges-")
            cells, faults = row(os.path.abspath(options.skald), kind, home, protocol, place)
            print("| " + " | ".join(cells) + " |", flush=True)
            if faults:
                print(f"the logs are in {place}", file=sys.stderr)
                failed = True
            else:
                shutil.rmtree(place)
    return failed


if __name__ == "__main__":
    sys.exit(main())
