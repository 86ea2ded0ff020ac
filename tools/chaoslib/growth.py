"""A cluster that changes its size under load: from one node with data to five, with a node that is
replaced, and back to three.

Each step is over when every range has a leader, and enough voters among the nodes that are there.
"""

import asyncio
import shutil
import time

from .nodes import RunFailed

NODES = 5
PATIENCE = 120
LOAD = 5  # seconds between steps


async def first_node(scene):
    await scene.cluster.start_one(scene.history, 0)


async def grow(scene):
    """Prints how long each step took."""
    await asyncio.sleep(LOAD)
    await step(scene, "from one node to three", {0, 1, 2}, start(scene, 1, 2))
    await step(scene, "from three nodes to five", set(range(5)), start(scene, 3, 4))
    await step(scene, "a dead node is replaced by a blank one", set(range(5)), replace(scene, 1))
    for node in (3, 4):
        await scene.cluster.kill(scene.history, node)
        await asyncio.sleep(1)
    await step(scene, "two that died for good are removed", {0, 1, 2}, remove(scene, 3, 4))
    scene.world.count("steps")


async def step(scene, what, there, change):
    began = time.monotonic()
    await change
    await until_settled(scene, there, what)
    print("%s: %.1f s; %d acked so far" % (
        what, time.monotonic() - began, scene.history.acked), flush=True)
    await asyncio.sleep(LOAD)
    scene.world.check_tasks()


async def until_settled(scene, there, what):
    end = time.monotonic() + PATIENCE
    while not await is_settled(scene, there):
        if time.monotonic() > end:
            raise RunFailed("%s: no end after %d s" % (what, PATIENCE))
        await asyncio.sleep(0.1)


async def is_settled(scene, there):
    """Every range has a leader, and enough voters, all among these nodes."""
    asked = scene.cluster.nodes[0]
    names = {"node%d" % (node + 1) for node in there}
    nodes, ranges = await asked.ask("nodes"), await asked.ask("ranges")
    ids = {one["id"] for one in nodes or [] if one["name"] in names}
    return bool(ranges) and len(nodes) == len(there) and all(
        one["leader"] and set(one["voters"]) <= ids and len(one["voters"]) >= (
            3 if one["store"] == "inbox" or len(there) < 5 else 5) for one in ranges)


async def start(scene, *nodes):
    await asyncio.gather(*[scene.cluster.start_one(scene.history, node) for node in nodes])


async def replace(scene, node):
    """As an operator does who has a new machine for the old name."""
    broker, other = scene.cluster.nodes[node], scene.cluster.nodes[0 if node else 1]
    old = await id_of(other, "node%d" % (node + 1))
    await scene.cluster.kill(scene.history, node)
    await until_done(other, "remove", "--no-wait", old)
    shutil.rmtree(broker.data)
    await scene.cluster.start_one(scene.history, node)


async def id_of(asked, name):
    end = time.monotonic() + PATIENCE
    while time.monotonic() < end:
        for one in await asked.ask("nodes") or []:
            if one["name"] == name:
                return one["id"]
        await asyncio.sleep(0.1)
    raise RunFailed("%s is not in the list of nodes" % name)


async def remove(scene, *nodes):
    for node in nodes:
        await until_done(scene.cluster.nodes[0], "remove", "--no-wait", "node%d" % (node + 1))


async def until_done(asked, *words, **options):
    """A command may be refused at first: `remove`, until the node is taken for dead."""
    end = time.monotonic() + PATIENCE
    while not await asked.tell(*words, **options):
        if time.monotonic() > end:
            raise RunFailed("skald ctl %s is refused" % " ".join(words))
        await asyncio.sleep(0.5)
