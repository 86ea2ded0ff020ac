"""One node or a cluster, each with a small disk of its own, and a declared queue "jobs"."""
import contextlib
import os
import subprocess
import threading
import time

from tests.wire.harness import MB
from tests.wire.storage.small_disk import SmallDisk
from tools.testbed import Cluster, Node, WireError, check, ctl, until
from tools.testbed.packets import puback, publish

RESERVE = 48 * MB
PAYLOAD = 64 << 10
FULL = 0x97


def send(client, topic, size=PAYLOAD):
    """Publishes bytes that cannot be compressed, and returns the reason code."""
    return client.ask(publish(topic, os.urandom(size), 1, 1)).reason


def consume(client, count):
    for _ in range(count):
        client.send(puback(client.next().packet_id))


class SmallNodes(contextlib.ExitStack):
    """`sizes` are in MB."""

    def __init__(self, *sizes, reserve=RESERVE):
        super().__init__()
        self.env = {"node.disk_reserve_bytes": reserve}
        self.cluster, self.nodes = None, [None]
        with contextlib.ExitStack() as stack:
            self.disks = [stack.enter_context(SmallDisk(size * MB, 0)) for size in sizes]
            if len(sizes) > 1:
                self.cluster = stack.enter_context(Cluster(len(sizes), start=False, admin=True))
                self.nodes = self.cluster.nodes
            self.start(*range(len(sizes)))
            if self.cluster:
                self.cluster.wait_until_ready()
            self.ctl("declare", "jobs", "jobs")
            self.push(stack.pop_all())

    def start(self, *indexes, wait=True):
        for index in indexes:
            env = {**self.env, "node.data_dir": self.disks[index].data}
            if self.cluster:
                self.cluster.start(index, env=env)
            else:
                self.nodes[index] = Node(env=env)
        if self.cluster and wait:
            self.cluster.wait()

    def kill(self, index):
        node, self.nodes[index] = self.nodes[index], None
        node.kill()

    @contextlib.contextmanager
    def uncounted(self, index):
        """Within the body, an absent node does not limit the room, as after a long absence."""
        name = self.cluster.configs[index].name
        self.ctl("drain", name, "--yes")
        yield
        self.ctl("drain", name, "--off")

    def ctl(self, *arguments):
        return ctl(self.disks[0].data, *arguments)

    def store(self, topic, megabytes):
        """Retries after a refusal, because garbage counts as used until it is compacted."""
        writer, left = self.nodes[0].client(), megabytes * MB // PAYLOAD

        def stores_some():
            nonlocal left
            count = min(8, left)
            writer.send(*[publish(topic, os.urandom(PAYLOAD), 1, 1 + n) for n in range(count)])
            reasons = [writer.next().reason for _ in range(count)]
            check(set(reasons) <= {0, FULL}, f"reason codes: {reasons}")
            left -= reasons.count(0)
            return 0 in reasons
        while left:
            until(stores_some, f"room for {left} more messages", 30)
        writer.close()

    def ballast(self, index):
        """Blocks beyond the size do not count: a kill during fallocate() gives them back."""
        try:
            info = os.stat(self.disks[index].data + "/BALLAST")
        except FileNotFoundError:
            return 0
        return min(info.st_size, info.st_blocks * 512)

    def used(self, index):
        """The bytes of the log and the stores."""
        total = 0
        for place, _, names in os.walk(self.disks[index].data):
            for name in set(names) - {"BALLAST"}:
                with contextlib.suppress(FileNotFoundError):
                    total += os.stat(os.path.join(place, name)).st_blocks * 512
        return total

    def await_rest(self, index):
        """Waits until the directory has kept its size for longer than a flush is put off."""
        size, since = None, 0

        def rests():
            nonlocal size, since
            if size != (size := self.used(index) // MB):
                since = time.monotonic()
            return time.monotonic() - since > 4
        until(rests, "the disk is at rest", 30)

    def await_empty(self, patience=30):
        """An idle log may keep 4 MiB of garbage in its tables, and as much in its own log."""
        for index in range(len(self.disks)):
            try:
                until(lambda: self.used(index) < 9 * MB, f"disk {index + 1} is won back", patience)
            except WireError:
                subprocess.run(["du", "-ak", self.disks[index].data])
                raise

    def await_service(self):
        for node in self.nodes:
            writer = node.client()
            until(lambda: send(writer, "jobs", 100) == 0, "messages are stored again", 30)

    def watch(self, measure):
        """Returns a list, to which a thread appends measure(index) of each disk every 20 ms."""
        seen, done = [], threading.Event()

        def look():
            while not done.wait(0.02):
                seen.extend(measure(index) for index in range(len(self.disks)))
        thread = threading.Thread(target=look)
        thread.start()
        self.callback(thread.join)
        self.callback(done.set)
        return seen
