"""Checks P12: faults that last until the other nodes name them (`--faults problems`).

Before each fault, the lists of all nodes must become empty. A rolling restart may cause
no error. A fault must be listed with its subject within 60 s.
"""

import asyncio
import time

from . import growth, partitions

NAMED_S = 60
CLEARED_S = 180


async def listed(scene, number):
    """The problems of a node as lines; None if it does not answer."""
    answer = await scene.cluster.nodes[number].ask("problems", is_verdict=True)
    return answer and ["%(severity)s %(kind)s %(subject)s: %(detail)s" % one
                       for one in answer["problems"]]


async def expect(scene, nodes, what, is_right, seconds):
    """Waits until the list of each of these nodes has been right."""
    began = time.monotonic()
    for number in nodes:
        while (lines := await listed(scene, number)) is None or not is_right(lines):
            if time.monotonic() > began + seconds:
                scene.record.problem("P12: node %d does not list %s" % (number + 1, what),
                                     lines or ())
                return
            await asyncio.sleep(0.5)
    print("P12: %s after %.0f s" % (what, time.monotonic() - began), flush=True)


async def named(scene, node, kind, subject=None):
    what = "%s %s" % (kind, subject or scene.cluster.nodes[node].config.name)
    await expect(scene, scene.everybody() - {node}, what,
                 lambda lines: any(" %s: " % what in line for line in lines), NAMED_S)


async def forbid(scene, severity, seconds, when):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for number in scene.everybody():
            if wrong := [one for one in await listed(scene, number) or ()
                         if one.startswith(severity)]:
                scene.record.problem("P12: node %d lists a problem %s" % (number + 1, when), wrong)
                return
        await asyncio.sleep(1)


async def healthy(scene, _node):
    await forbid(scene, "", 40, "without a fault")


async def rolling(scene, _node):
    for number, node in enumerate(scene.cluster.nodes):
        await growth.until_done(node, "may-stop", node.config.name)
        await scene.cluster.stop(scene.history, number)
        await forbid(scene, "error", scene.random.choice([1, 20]), "in a rolling restart")
        await scene.cluster.start(scene.history)
        await forbid(scene, "error", 5, "in a rolling restart")


async def dead(scene, node):
    await scene.cluster.kill(scene.history, node)
    await named(scene, node, "node_silent")
    await scene.cluster.start(scene.history)


async def frozen(scene, node):
    async def thaw(*_):
        await named(scene, node, "node_silent")
        await scene.cluster.nodes[node].resume()
    await scene.cluster.stand_still(scene.history, node, 0, thaw)


async def link(scene, node):
    ends = sorted([node, (node + 1) % len(scene.cluster.nodes)])
    partition = partitions.Partition("link", partitions.both_ways([ends]))
    scene.cluster.part(scene.history, partition)
    await named(scene, None, "link_broken", " and ".join("node%d" % (end + 1) for end in ends))
    await scene.cluster.heal(scene.history, partition)


async def disk(scene, node):
    broker = scene.cluster.nodes[node]
    broker.slow_down(400)
    await named(scene, node, "disk_slow")
    scene.history.log("still" + broker.name)  # without a disk, it loses its lease
    broker.slow_down(600_000)
    await named(scene, node, "disk_hangs")
    broker.slow_down(0)
    await broker.serves(time.monotonic(), 30)
    scene.history.log("awake" + broker.name)


SHAPES = {one.__name__: one for one in (healthy, rolling, dead, frozen, link, disk)}


async def check(scene, node, shape):
    """Without a shape, they take turns."""
    shape = shape or list(SHAPES)[scene.world.counts.get("problems", 0) % len(SHAPES)]
    await expect(scene, scene.everybody(), "nothing", lambda lines: not lines, CLEARED_S)
    troubled = {"healthy": set(), "rolling": scene.everybody()}.get(shape, {node})
    with scene.record.fault("problem", troubled, "%s, until it is judged by P12" % shape):
        await SHAPES[shape](scene, node)
