"""A node with one sink, and the cases that hold for every target."""
import json
import os
import signal
import tempfile

from tests.mqtt.connectors.sink.real.targets import PASSWORD, output
from tests.wire.harness import MB, Bystander
from tools.testbed import Node, NodeConfig, check, ctl, elapse, equal, until
from tools.testbed.packets import publish

SOON = 60


def sink_table(target, **keys):
    """A key that is None is left out."""
    keys = {"name": "out", "filter": "in/#", "user": "skald", "password": PASSWORD,
            "retry_max_s": 1, **target.keys, **keys}
    return "[[sink]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items()
                                  if value is not None)


def seen(data):
    return json.loads(ctl(data, "--json", "sinks"))["sinks"][0]


class Sinking(Node):
    """`more`: further tables of its file. `keys`: of its [[sink]]."""

    def __init__(self, target, *arguments, more="", env=None, **keys):
        self.target, self.more = target, more
        self.config = NodeConfig(tempfile.mkdtemp(dir=target.place), 1)
        self.config.write(preamble=more + sink_table(target, **keys))
        super().__init__(env={"node.watch_files": "false", **(env or {})},
                         arguments=("--config", self.config.path, *arguments))

    def ctl(self, *arguments, **options):
        return ctl(self.config.data, *arguments, **options)

    def change(self, **keys):
        self.config.write(preamble=self.more + sink_table(self.target, **keys))
        self.ctl("reload", "--yes")

    def sink(self):
        return seen(self.config.data)

    def until(self, error="", **wanted):
        def holds():
            sink = self.sink()
            said = sink["last_error"] + sink["remote_text"]
            return wanted.items() <= sink.items() and error in said
        try:
            until(holds, f"{wanted} {error}", SOON)
        except Exception:
            print(self.sink())
            raise

    def drained(self):
        self.until(lag_messages=0)


def send(node, payloads):
    """Publishes them with QoS 1 to seven topics. Returns the reasons of their acks."""
    client = node.client()
    client.send(*(publish(f"in/{n % 7}", one, 1, n + 1) for n, one in enumerate(payloads)))
    return [client.next().reason for _ in payloads]


def numbers(start, end):
    return [str(n).encode() for n in range(start, end)]


def arrived(target):
    return sorted(int(payload) for _, _, payload in target.rows())


def bad_messages(target):
    """One among 1,000, of each kind."""
    for word, bad in target.bad.items():
        target.clear()
        with Sinking(target, batch_bytes=4 * MB) as node:
            equal(set(send(node, [*numbers(0, 617), bad, *numbers(617, 999)])), {0}, "acks")
            node.until(lag_messages=0, delivered=999, dead_letters=1)
            equal(arrived(target), list(range(999)), "the neighbours")
            by_topic = sorted(target.rows(), key=lambda row: row[1])
            equal(by_topic, sorted(by_topic, key=lambda row: (row[1], int(row[2]))), "their order")
            dead = json.loads(node.ctl("--json", "peek", "dead:out"))["messages"]
            equal([word in one["dead_letter_reason"] for one in dead], [True], f"{dead}")
            letter = node.subscriber(("$queue/dead:out", 1)).next()
            equal((letter.topic, letter.payload), ("in/1", bad), "the dead letter")


def faults_of_all(target, seconds=0):
    """`seconds`: how long the password stays wrong."""
    target.clear()
    with Sinking(target) as node:
        for count, (word, keys) in enumerate(target.faults.items()):
            node.change(**keys)
            send(node, numbers(100 * count, 100 * count + 100))
            node.until(word, state="failing")
            elapse(seconds if "password" in keys else 0)
            until(lambda: node.sink()["failures"] >= 3, "it tries again", SOON)
            node.until(lag_messages=100, dead_letters=0)
            texts = [node.ctl("status")]
            if word != "no partition":  # only a row shows that
                texts.append(node.ctl("sink", "test", "out", fails=True))
            check(all(word in text for text in texts), f"{texts}")
            texts += [*node.log,
                      output(Node.program, "node", "--config", node.config.path, "--print-config")]
            equal([text for text in texts if PASSWORD in text or "not-the-one" in text], [])
            node.change()
            node.until(lag_messages=0, state="running")
        node.ctl("sink", "test", "out")
        equal(arrived(target), list(range(100 * len(target.faults))), "messages")


def hanging(target, megabytes):
    """Publishers get their acks until the queue is full. Returns the growth of memory."""
    target.clear()
    with Sinking(target, max_bytes=megabytes * MB, timeout_ms=3_600_000) as node:
        node.until(state="running")
        bystander, before, acks = Bystander(node), node.memory(), []
        target.signal(signal.SIGSTOP)
        try:
            while 0x97 not in acks[-1:]:
                acks += send(node, [b"1" * 8000] * 128)
                bystander.well()
            taken, growth = acks.count(0), node.status("VmHWM") - before
            fit = megabytes * MB / 8000  # the limit is soft by the burst that is in flight
            check(0.95 * fit < taken < fit + 128, f"{taken} were taken")
            # Any queue takes up to 360 MB while it fills at full speed
            # (docs/reference/benchmarks.md).
            check(growth < 450 * MB, f"memory has grown by {growth}")
            node.change(max_bytes=megabytes * MB)  # a reload does not wait for the target
            if megabytes > 100:  # too much to read back
                return growth
        finally:
            target.signal(signal.SIGCONT)
        node.drained()
        equal(len({row[0] for row in target.rows()}), taken, "ids at the target")
    return growth


def restored(target):
    """PostgreSQL would take a message with a used id for a second copy, and drop it."""
    target.clear()
    backup = os.path.join(target.place, "backup")
    with Sinking(target, password="not-the-one") as node:
        send(node, numbers(0, 100))
        node.ctl("backup", backup)
        node.change()
        send(node, numbers(100, 200))
        node.drained()
    for start in (200, 300):
        with Sinking(target, "--restore", backup) as node:
            send(node, numbers(start, start + 100))
            node.until(delivered=200)
    with open(node.config.path, "w", encoding="ascii") as file:
        file.write(sink_table(target))
    for start in (400, 500):  # without a data directory
        with Node(arguments=("--config", node.config.path, "--port", "0")) as bare:
            send(bare, numbers(start, start + 100))
            until(lambda: arrived(target) == list(range(start + 100)), "each one once", SOON)
