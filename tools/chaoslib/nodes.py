"""The broker under test: a process, or a cluster of them, and what befalls it."""

import asyncio
import os
import resource
import signal
import time

from tools.testbed import Server

from .client import Store, connect


class RunFailed(Exception):
    """The broker or the machine, not a promise."""


class NodeDied(RunFailed):
    """By itself, while others had plans for it."""


class Nowhere:
    """For connections that are no part of the history."""

    several_nodes = False

    def write(self, text):
        pass

    def ack(self, kind, n=1):
        pass

    def new_connection(self):
        return 0

    log = write


async def knock(address, timeout):
    """A client connects and leaves again. Whether it was let in; None: it got no answer."""
    try:
        connection = await connect(Nowhere(), address, Store("probe", 0), True, timeout=timeout)
    except OSError as error:
        return None if isinstance(error.__cause__, asyncio.TimeoutError) else False
    connection.disconnect()
    await connection.closed
    return True


class Broker:
    """The program under test, over all its starts."""

    def __init__(self, command, address, log_path):
        self.command = command
        self.address = address
        self.log_path = log_path
        self.server = self.process = None  # of its last start
        self.is_up = False  # it serves, and nobody has ended it
        self.restart_times = []
        self.name = ""  # in the history, of a node of a cluster
        self.fail_points = []  # of a test build, at its next start: actors/process/fail_points.h

    def launch(self, **options):
        return Server(self.command, **options)

    async def start(self, history):
        began = time.monotonic()
        self.server = self.launch(
            log_file=self.log_path,
            environment={**os.environ, "FAIL_POINTS": " ".join(self.fail_points)})
        self.process = self.server.process
        await self.serves(began, 60)
        history.log("up" + self.name)
        self.is_up = True
        self.restart_times.append(time.monotonic() - began)

    def has_died(self):
        """By itself."""
        return self.is_up and self.process.poll() is not None

    def last_lines(self, count=12):
        """Of its log."""
        return [line.rstrip("\n") for line in self.server.log[-count:]]

    async def serves(self, since, patience):
        await self.wait_until_served(self.address, since, patience, self.check_process)

    def check_process(self):
        if self.process.poll() is not None:
            raise NodeDied("the broker ended by itself with %s" % self.process.returncode)

    @staticmethod
    async def wait_until_served(address, since, patience, check):
        while not await knock(address, 5):
            check()
            if time.monotonic() - since > patience:
                raise RunFailed("the broker does not answer after %d s" % patience)
            await asyncio.sleep(0.02)

    async def pause(self):
        self.check_process()
        os.kill(self.process.pid, signal.SIGSTOP)

    async def resume(self):
        if self.process.poll() is None:
            os.kill(self.process.pid, signal.SIGCONT)

    def terminate(self):
        if self.process and self.process.poll() is None:
            self.process.terminate()

    async def kill(self, history):
        self.check_process()
        self.is_up = False
        history.log("kill" + self.name)
        self.process.kill()
        # Its end takes a while; clients notice in their own time.
        await self._ended()

    async def starve(self, history, seconds):
        """No more memory; after so long at the latest, it has ended."""
        self.check_process()
        self.is_up = False
        resource.prlimit(self.process.pid, resource.RLIMIT_CORE, (0, 0))
        resource.prlimit(self.process.pid, resource.RLIMIT_DATA, (1, 1))
        deadline = time.monotonic() + seconds
        while self.process.poll() is None and time.monotonic() < deadline:
            await asyncio.sleep(0.001)
        history.log("kill" + self.name)
        self.process.kill()
        await self._ended()

    async def stop(self, history):
        self.check_process()
        self.is_up = False
        history.log("stop" + self.name)
        self.process.terminate()
        await self._ended()
        if self.process.returncode:
            raise RunFailed("after SIGTERM the broker ended with %s" % self.process.returncode)

    async def _ended(self):
        await asyncio.get_running_loop().run_in_executor(None, self.process.wait)

    def end(self):
        if self.server:
            self.server.stop(10)


class Cluster:
    """Several nodes that are one broker; a kill is for any one of them. `links`: the network
    between them, if it can be disturbed."""

    def __init__(self, nodes, rng, links=None):
        self.nodes = nodes
        self.rng = rng
        self.links = links
        self.victim = None
        for node in nodes:
            node.name = " n=%d" % node.address[1]

    @property
    def restart_times(self):
        """The first starts count as one."""
        times = [node.restart_times for node in self.nodes]
        return [max(one[0] for one in times)] + [t for one in times for t in one[1:]]

    async def start(self, history):
        """All at first; later the one that was killed or stopped."""
        starting = [self.victim] if self.victim else self.nodes
        await asyncio.gather(*[self.start_one(history, number)
                               for number, node in enumerate(self.nodes) if node in starting])

    async def start_one(self, history, number):
        node = self.nodes[number]
        start = asyncio.ensure_future(node.start(history))
        await asyncio.sleep(0)  # it has its process now
        if self.links:
            self.links.runs_as(number, node.process.pid)
        await start

    async def kill(self, history, number=None):
        self.victim = self.nodes[number] if number is not None else self.rng.choice(self.nodes)
        await self.victim.kill(history)

    async def stop(self, history, number):
        self.victim = self.nodes[number]
        await self.victim.stop(history)

    async def stand_still(self, history, number, seconds, end=None):
        """As a machine does that is out of memory, or a virtual one that is moved. `end` is called
        instead of letting it go on."""
        node = self.nodes[number]
        history.log("still" + node.name)
        await node.pause()
        try:
            await asyncio.sleep(seconds)
        finally:
            await (end(history, number) if end else node.resume())
            history.log("awake" + node.name)

    def part(self, history, partition):
        """To the others a node without a quorum is one that stands still."""
        history.log("apart")
        for number in sorted(partition.cut_off):
            history.log("still" + self.nodes[number].name)
        self.links.set(partition.links, partition.field, partition.value)

    async def heal(self, history, partition):
        """Returns when every node serves again, and how long that took."""
        self.links.set(partition.links, partition.field, 0)
        for number in sorted(partition.cut_off):
            history.log("awake" + self.nodes[number].name)
        began = time.monotonic()
        await asyncio.gather(*[node.serves(began, 30) for node in self.nodes])
        history.log("joined")
        return time.monotonic() - began

    def end(self):
        for node in self.nodes:
            node.terminate()
        for node in self.nodes:
            node.end()
        if self.links:
            self.links.end()
