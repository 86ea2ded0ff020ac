"""A campaign: for some minutes, one random fault after the other, and a record for the report.

Every node has a Pulse: a client that publishes to itself, so that the record tells when the node's
clients had to wait. That needs no other node; the probes (probes.py) add the waits of publishers
that do. Nodes that end by themselves are a problem of their own, and start again.
"""

import asyncio
import random

from .client import Store
from .faults import befall
from .nodes import NodeDied
from .record import Stopwatch

REST_S = 45.0  # of the time: until all is delivered, read once more and checked


class Pulse:
    """Three messages a second, by a client that stays at its node."""

    def __init__(self, world, record, node):
        self.world = world
        self.node = node
        self.store = Store("pulse-%d" % node, 0)
        self.topic = "pulse/%d" % node
        self.stopwatch = Stopwatch(record, node)

    async def run(self):
        world = self.world
        while not world.stopping:
            self.stopwatch.begin()
            try:
                connection = await world.connect(self.store, address=world.addresses[self.node])
                await connection.subscribe(self.topic, 1)[1]
            except OSError:
                await asyncio.sleep(0.1)
                continue
            except asyncio.CancelledError:
                if world.stopping:
                    raise
                continue
            connection.on_acked = self.stopwatch.answered
            self.stopwatch.answered()
            while connection.open and not world.stopping:
                if not self.store.outgoing and not world.paused:
                    self.stopwatch.begin()
                    connection.publish(self.topic, 1)
                    connection.flush()
                await asyncio.wait([connection.closed], timeout=0.3)

    def end(self):
        self.stopwatch.answered()


class Watch:
    """Of processes, leaders and load."""

    def __init__(self, scene):
        self.scene = scene
        self.names = {}  # of ranges, by id

    async def processes(self):
        scene = self.scene
        while not scene.world.stopping:
            await asyncio.sleep(0.05)
            for number, node in enumerate(scene.cluster.nodes):
                if node.has_died():
                    await self._revive(number, node)

    async def _revive(self, number, node):
        scene = self.scene
        text = "node %d ended by itself with %s" % (number + 1, node.process.returncode)
        scene.record.problem(text, node.last_lines())
        scene.history.log("kill" + node.name)
        node.is_up = False
        with scene.record.fault("died", {number}, text):
            await scene.cluster.start_one(scene.history, number)

    async def load(self):
        while not self.scene.world.stopping:
            self.scene.record.sample(self.scene.history, self.scene.world)
            await asyncio.sleep(1)

    async def leaders(self):
        scene = self.scene
        while not scene.world.stopping:
            await asyncio.sleep(1.5)
            up = [node for node in scene.cluster.nodes if node.is_up]
            node = random.choice(up) if up else None
            ranges = await node.ask("ranges") if node else None
            known = await node.ask("nodes") if ranges else None
            if not known:
                continue
            index = {one["id"]: int(one["name"][4]) - 1 for one in known
                     if one["name"].startswith("node")}
            for one in ranges:
                self.names.setdefault(one["id"], "%s %d" % (one["store"], len(self.names)))
            scene.record.led({self.names[one["id"]]: index.get(one["leader"]) for one in ranges})


def start_watching(scene, has_leaders):
    """Returns the pulses."""
    watch = Watch(scene)
    pulses = [Pulse(scene.world, scene.record, node) for node in range(len(scene.cluster.nodes))]
    for coroutine in [watch.processes(), watch.load(), *(pulse.run() for pulse in pulses)]:
        scene.world.run(coroutine)
    if has_leaders:
        scene.world.run(watch.leaders())
    return pulses


async def start_again(scene):
    """Those that did not come up. (Those that died later are the matter of Watch.)"""
    for number, node in enumerate(scene.cluster.nodes):
        if not node.is_up and node.process.poll() is not None:
            scene.record.problem("node %d does not start: it ended with %s" % (
                number + 1, node.process.returncode), node.last_lines())
            await scene.cluster.start_one(scene.history, number)


async def campaign(scene, minutes, kinds, settle):
    """`settle()` lets everything be delivered, so that losses show early."""
    clock = asyncio.get_running_loop().time
    world, rng = scene.world, scene.random
    began = clock()
    end = began + max(20.0, minutes * 60 - REST_S)
    bag = []
    number = 0
    await asyncio.sleep(3)
    while clock() < end:
        world.check_tasks()
        if not bag:  # each kind once before any comes again
            bag = rng.sample(kinds, len(kinds))
        name = bag.pop()
        # How often a fault draws depends on the cluster. That must not change the next faults.
        scene.random = random.Random(rng.random())
        try:
            await befall(scene, name, rng.randrange(len(scene.cluster.nodes)))
        except NodeDied:
            await start_again(scene)
        number += 1
        await asyncio.sleep(1 + 4 * rng.random())
        if number % 5 == 4:
            with scene.record.pause():
                await settle()
                world.paused = False
        print("%4.1f of %g minutes: %s; %d faults, %d operations acknowledged%s" % (
            (clock() - began) / 60, minutes, scene.record.data["faults"][-1]["text"], number,
            scene.history.acked, ", %d PROBLEMS" % len(scene.record.data["problems"])
            if scene.record.data["problems"] else ""), flush=True)
    if number < len(kinds):
        remark = "The time was too short for: %s." % ", ".join(sorted(set(bag)))
        scene.record.data["remarks"].append(remark)
        print(remark, flush=True)
