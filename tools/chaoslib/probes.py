"""P: what clients notice when a node of a cluster dies, stands still or is cut off.

A few messages a second from clients of every node, so that silence is the cluster's and not that of
a busy machine. The checker judges losses, duplicates and wills, as with all workloads; this one
adds the times.
"""

import asyncio

from .client import Store, Will
from .nodes import knock
from .record import Stopwatch
from .workloads import PERSISTENT

# A node without a quorum closes new connections from then on, and by then it has closed all.
TURNS_AWAY_S = 2
EMPTY_S = 10

TOPICS = {"transient": "p/t/%d", "persistent": "p/q/%d", "exactly once": "p/e/%d"}


class Prober:
    """Publishes every 20 to 50 ms (or less often, see World.rest) at one node, also while earlier
    messages wait for their acks."""

    def __init__(self, world, record, node, kind):
        self.world = world
        self.node = node  # index of its address
        self.kind = kind
        self.topic = TOPICS[kind] % node
        self.qos = 2 if kind == "exactly once" else 1
        self.store = Store("p-%s-%d" % (kind[0], node), PERSISTENT if self.qos == 2 else 0)
        self.acks = []  # when they came
        self.stopwatch = Stopwatch(record, node)

    def acked(self, *_):
        self.acks.append(asyncio.get_running_loop().time())
        self.stopwatch.answered()
        if self.store.outgoing:
            self.stopwatch.begin()

    async def run(self):
        world, clock = self.world, asyncio.get_running_loop().time
        while not world.stopping:
            try:
                connection = await world.connect(self.store, address=world.addresses[self.node])
            except OSError:
                await asyncio.sleep(0.05)
                continue
            connection.on_acked = self.acked
            while connection.open and not world.stopping:
                await world.rest(0.02 + 0.03 * world.random.random())
                if world.paused and not self.store.outgoing:
                    self.acks.append(clock())  # the driver's own pause is no silence
                if not world.paused and len(self.store.outgoing) < 1000:
                    self.stopwatch.begin()
                    connection.publish(self.topic, self.qos)
                    connection.flush()
                    world.count("publishes")
            self.stopwatch.answered()

    def silence(self, since, until):
        """The longest time between two acks that began or ended in this interval."""
        around = [t for t in self.acks if since - 1 <= t <= until]
        before = [t for t in around if t <= since][-1:] or [since]
        times = before + [t for t in around if t > since] + [until]
        return max(b - a for a, b in zip(times, times[1:]))


class Receiver:
    """A subscriber with a home node. When that is down, it goes to the others: at once if its
    session is persistent; it returns when its home has been back for a while."""

    def __init__(self, world, home, client, filters, qos, persistent, on_message=None):
        self.world = world
        self.home = home
        self.at = home
        self.filters = filters
        self.qos = qos
        self.store = Store(client, PERSISTENT if persistent else 0)
        self.on_message = on_message
        self.first = None  # delivery on the present connection

    def _delivered(self, message, _topic, _retain):
        now = asyncio.get_running_loop().time()
        self.world.count("deliveries")
        self.first = self.first or now
        if self.on_message:
            self.on_message(message, now)

    def _prepare(self, connection):
        connection.on_delivered = self._delivered

    async def run(self):
        world = self.world
        subscribed = False
        while not world.stopping:
            self.first = None
            try:
                connection = await world.connect(self.store, address=world.addresses[self.at],
                                                 prepare=self._prepare)
                if not subscribed or not connection.accepted.result():
                    for topic_filter in self.filters:
                        await connection.subscribe(topic_filter, self.qos, 2)[1]
                    subscribed = True
            except OSError:
                self._go_on()
                await asyncio.sleep(0.02)
                continue
            except asyncio.CancelledError:
                if connection.open or world.stopping:
                    raise
                continue
            while not connection.closed.done():
                await asyncio.wait([connection.closed], timeout=0.5)
                if self.at != self.home and self.home in world.settled_nodes:
                    self.at = self.home
                    connection.abort()
                    world.count("returns")

    def _go_on(self):
        if self.store.expiry or self.at != self.home:
            self.at = (self.at + 1) % len(self.world.addresses)


class Mourned:
    """A client with a will that stays at its node until that dies; then it waits for its will."""

    def __init__(self, world, node, delay, returns):
        self.world = world
        self.node = node
        self.delay = delay
        self.returns = returns  # in time, at another node: then nobody may see the will
        self.store = Store("p-w-%d-%d%s" % (node, delay, "r" if returns else ""), PERSISTENT)
        self.will = None
        self.connection = None

    async def run(self):
        world = self.world
        while not world.stopping:
            self.will = Will(world.history.new_message(), "p/w/%d" % self.node, 2, delay=self.delay)
            try:
                self.connection = await world.connect(
                    self.store, will=self.will, address=world.addresses[self.node])
            except OSError:
                await asyncio.sleep(0.05)
                continue
            world.count("wills")
            await self.connection.closed
            if self.returns and not world.stopping:
                await self._return()
            else:
                await asyncio.sleep(self.delay + 8)

    async def _return(self):
        world = self.world
        at = self.node
        while not world.stopping:
            at = (at + 1) % len(world.addresses)
            try:
                connection = await world.connect(self.store, address=world.addresses[at])
            except OSError:
                await asyncio.sleep(0.05)
                continue
            await asyncio.sleep(1)
            connection.disconnect()
            return


class Fault:
    """One death, standstill or partition, and what came of it; seconds."""

    def __init__(self, name, nodes, began):
        self.name = name
        self.nodes = nodes  # whose clients are in trouble
        self.began = began
        self.over = None  # the network is whole again
        self.back = None  # the nodes serve again
        self.ended = None  # the next fault, or the end
        self.moved = []  # until a persistent session of that node got a message elsewhere
        self.wills = {}  # message -> when it is due
        self.spared = set()  # wills that must not come: after an orderly stop clients come back


class Probes:
    def __init__(self, world, record):
        nodes = range(len(world.addresses))
        self.world = world
        world.settled_nodes.update(nodes)
        self.probers = [Prober(world, record, node, kind) for kind in TOPICS for node in nodes]
        self.receivers = [
            Receiver(world, node, "p-%s-%d" % (name, node), filters, qos, persistent)
            for node in nodes for name, filters, qos, persistent in (
                ("transient", ["p/t/+"], 1, False), ("queue-a", ["p/q/+"], 1, True),
                ("queue-b", ["p/q/+"], 1, True), ("queue-c", ["p/q/+"], 2, True),
                ("once", ["p/e/+"], 2, True), ("once-t", ["p/e/+"], 2, False))]
        # One at each node: a client whose node has lost its power does not notice that.
        self.receivers += [
            Receiver(world, node, "p-watch-%d" % node, ["p/w/+"], 2, True, self._will)
            for node in nodes]
        self.mourned = [Mourned(world, node, delay, returns) for node in nodes
                        for delay, returns in ((0, False), (1, False), (5, False), (6, True))]
        self.faults = []
        self.late = []  # seconds from when a will was due until it came
        self.turned_away = []  # seconds until a node without a quorum closed a new connection
        self.heals = []  # seconds until all nodes served after a partition
        self.complaints = []
        self.stalls = []  # of this program itself

    def start(self):
        for one in self.probers + self.receivers + self.mourned:
            self.world.run(one.run())
        self.world.run(self._watch_itself())

    async def _watch_itself(self):
        clock = asyncio.get_running_loop().time
        while not self.world.stopping:
            before = clock()
            await asyncio.sleep(0.01)
            self.stalls.append((clock(), clock() - before - 0.01))

    def _will(self, message, now):
        for fault in self.faults:
            if message in fault.wills:
                self.late.append(now - fault.wills.pop(message))
                return
        if self.faults and message in self.faults[-1].spared:
            self.complaints.append("after a fault of %s the will of a client was published, though "
                                   "the client had come back in time" % self.faults[-1].name)

    # -- what the driver tells

    def _begin(self, name, nodes, now):
        if self.faults:
            self.faults[-1].ended = now
        self.faults.append(Fault(name, nodes, now))
        return self.faults[-1]

    def down(self, node, now, dies):
        """Just before the fault. Clients of a node that stands still notice nothing at first."""
        fault = self._begin("node %d" % (node + 1), {node}, now)
        if dies:
            self._leave(fault, node, now)

    def all_down(self, now):
        """Just before all nodes die at once."""
        nodes = set(range(len(self.world.addresses)))
        self._begin("all nodes", nodes, now)
        self.world.settled_nodes.clear()

    def stopped(self, node, now):
        """Just before the node is told to end. Its clients have to go, and lose nothing by it."""
        fault = self._begin("node %d" % (node + 1), {node}, now)
        fault.spared = {one.will.message for one in self.mourned
                        if one.connection and one.connection.open}
        self._leave(fault, node, now)
        fault.wills.clear()

    def _leave(self, fault, node, now):
        self.world.settled_nodes.discard(node)
        for one in self.mourned:
            if one.node == node and one.connection and one.connection.open and not one.returns:
                fault.wills[one.will.message] = now + one.delay
        for one in self.receivers:
            if one.at == node and one.store.expiry and one.first and not one.on_message:
                self.world.run(self._follow(one, fault))

    def cut(self, partition, now):
        name = "%s %s" % (partition.name, " ".join(
            "%d>%d" % (source + 1, to + 1) for source, to in partition.links))
        fault = self._begin(name, partition.cut_off, now)
        self.world.settled_nodes.difference_update(partition.cut_off)
        for node in partition.cut_off:
            self.world.run(self._knock(fault, node))

    def healed(self, now):
        """Just before the network is whole again."""
        self.faults[-1].over = now

    def up(self, now, took=None):
        fault = self.faults[-1]
        fault.back = now if took is None else fault.over
        if took is not None:
            self.world.count("healed")
            self.heals.append(took)
        for node in fault.nodes - self.world.settled_nodes:
            asyncio.get_running_loop().call_later(2, self.world.settled_nodes.add, node)

    async def _knock(self, fault, node):
        """New clients at a node without a quorum; after a while also the old ones."""
        clock = asyncio.get_running_loop().time
        port = self.world.addresses[node][1]
        await asyncio.sleep(TURNS_AWAY_S)
        while fault.over is None:
            began = clock()
            let_in = await knock(self.world.addresses[node], 5)
            if fault.over is not None:
                return
            if let_in is None:
                self.complaints.append("%s: a client got no answer for 5 s" % fault.name)
            elif let_in:
                self.complaints.append("%s: a client was let in after %.1f s" % (
                    fault.name, began - fault.began))
            else:
                self.turned_away.append(clock() - began)
            left = sum(one.port == port for one in self.world.connections)
            if left and clock() - fault.began > EMPTY_S:
                self.complaints.append("%s: node %d has %d clients after %.1f s" % (
                    fault.name, node + 1, left, clock() - fault.began))
                return
            await asyncio.sleep(0.2)

    async def _follow(self, receiver, fault):
        while receiver.at in fault.nodes or not receiver.first:
            await asyncio.sleep(0.002)
        fault.moved.append(receiver.first - fault.began)

    # -- the report

    def report(self, now):
        """Lines of text, and the longest silence."""
        lines, dead, returned, moved = [], [], [], []
        for number, fault in enumerate(self.faults, 1):
            fault.ended = fault.ended or now
            fault.back = fault.back or fault.ended
            alive = [one for one in self.probers if one.node not in fault.nodes]
            times = {kind: max((one.silence(fault.began, fault.back) for one in alive
                                if one.kind == kind), default=0) for kind in TOPICS}
            dead.append(max(times.values()))
            returned.append(max((one.silence(fault.back, fault.ended) for one in alive), default=0))
            moved += fault.moved
            own = max([s for t, s in self.stalls if fault.began < t < fault.ended], default=0)
            sessions = "; sessions moved in " + " ".join("%.2f" % s for s in sorted(fault.moved))
            lines.append("fault %d, %s, %.1f s: acks silent for %s; %.2f after that%s; driver "
                         "stalled %.2f" % (
                             number, fault.name, fault.back - fault.began,
                             ", ".join("%.2f (%s)" % (s, kind) for kind, s in times.items()),
                             returned[-1], sessions if fault.moved else "", own))
        missing = sum(len(fault.wills) for fault in self.faults)
        for what, times in (("silence of acks", dead), ("silence after the return", returned),
                            ("sessions back elsewhere", moved), ("wills late by", self.late),
                            ("new clients turned away by a minority after", self.turned_away),
                            ("all nodes served after a partition", self.heals)):
            lines.append("%s: %s" % (what, summary(times)))
        lines.append("wills that did not come: %d" % missing)
        return lines, max(dead + returned, default=0)


def summary(times):
    times = sorted(times)
    if not times:
        return "none"
    return "median %.2f s, most %.2f s, of %d" % (times[len(times) // 2], times[-1], len(times))
