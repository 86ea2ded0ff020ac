"""The faults: what can befall the nodes of a broker, each from its begin until it is over.

FAULTS has them by the name that `tools/chaos --faults` takes. Each is a function of a Scene and the
number of a node, and says what it needs.
"""

import asyncio
import errno
import os
import random
import resource
import shutil
import sys
import time

from tools.testbed import ROOT
from tools.testbed.damage import damage_any

from . import growth, partitions, problems


class Scene:
    """The cluster under load, and who has to hear of its faults."""

    def __init__(self, world, cluster, probes, record):
        self.world = world
        self.history = world.history
        self.random = random.Random(world.random.random())  # so that the seed decides the faults
        self.cluster = cluster
        self.probes = probes
        self.record = record

    def everybody(self):
        return set(range(len(self.cluster.nodes)))


class NoProbes:
    """In place of probes.Probes, when the workload P is not chosen."""

    def ignore(self, *_):
        pass

    down = all_down = stopped = cut = healed = up = ignore


def clock():
    return asyncio.get_running_loop().time()


async def kill(scene, node, shape):
    """kill -9. The node stays away for some seconds, or only as long as under a service manager."""
    away = scene.random.uniform(0, 0.5) if shape == "brief" else scene.random.uniform(4, 7)
    scene.probes.down(node, clock(), True)
    with scene.record.fault("kill", {node}, "node %d gets kill -9 and stays away for %.1f s" % (
            node + 1, away)):
        await scene.cluster.kill(scene.history, node)
        await asyncio.sleep(away)
        await scene.cluster.start(scene.history)
    scene.probes.up(clock())


async def stand_still(scene, node, _shape):
    """SIGSTOP, and SIGCONT later."""
    seconds = scene.random.uniform(1, 10)
    scene.probes.down(node, clock(), False)
    with scene.record.fault("standstill", {node}, "node %d stands still for %.1f s (SIGSTOP)" % (
            node + 1, seconds)):
        await scene.cluster.stand_still(scene.history, node, seconds)
    scene.probes.up(clock())


async def lose_power(scene, node, _shape):
    """As for others when a machine loses its power: no answers, and no connection that ends. (What
    is not synced survives; `outages` in a test build take that, too.)"""
    away = scene.random.uniform(4, 7)
    others = scene.everybody() - {node}
    links = [(node, other) for other in others] + [(other, node) for other in others]
    scene.probes.down(node, clock(), True)
    with scene.record.fault("power loss", {node}, "node %d falls silent, and starts again after "
                            "%.0f s" % (node + 1, away)):
        if scene.cluster.links:
            scene.cluster.links.set(links, "held", 1)
        await scene.cluster.stand_still(scene.history, node, away, scene.cluster.kill)
        if scene.cluster.links:
            scene.cluster.links.set(links, "held", 0)
        await scene.cluster.start(scene.history)
    scene.probes.up(clock())


async def restart(scene, node, _shape):
    """SIGTERM, and a new start."""
    scene.probes.stopped(node, clock())
    with scene.record.fault("restart", {node}, "node %d is stopped in order, and started again" % (
            node + 1)):
        await scene.cluster.stop(scene.history, node)
        await scene.cluster.start(scene.history)
    scene.probes.up(clock())


async def outage(scene, _node, _shape):
    """kill -9 of all nodes at once."""
    everybody = scene.everybody()
    scene.probes.all_down(clock())
    with scene.record.fault("outage", everybody, "all nodes get kill -9 at once"):
        for number in everybody:
            await scene.cluster.kill(scene.history, number)
        await asyncio.gather(*[scene.cluster.start_one(scene.history, number)
                               for number in everybody])
    scene.probes.up(clock())


def words_of(partition):
    links = ", ".join("%d to %d" % (source + 1, to + 1) for source, to in partition.links)
    if partition.field == "delay_s":
        return "what nodes send comes %.0f ms later: %s" % (partition.value * 1000, links)
    if partition.field == "loss":
        return "the network loses %.0f %%: %s" % (partition.value * 100, links)
    return "the network is cut: %s" % links


async def part(scene, _node, shape):
    """Links between nodes are cut, slow or lossy."""
    partition = partitions.draw(scene.random, len(scene.cluster.nodes), shape)
    scene.world.count(partition.name + " partitions")
    kind = {"delay_s": "delay", "loss": "loss"}.get(partition.field, "partition")
    # One in four is long enough for clients of a minority to be sent away.
    is_long = scene.random.random() < 0.25
    seconds = scene.random.uniform(11, 13) if is_long else scene.random.uniform(0.3, 6)
    with scene.record.fault(kind, partition.cut_off, words_of(partition)):
        scene.cluster.part(scene.history, partition)
        scene.probes.cut(partition, clock())
        await asyncio.sleep(seconds)
        scene.probes.healed(clock())
        took = await scene.cluster.heal(scene.history, partition)
    scene.probes.up(clock(), took)


async def move_leaders(scene, _node, _shape):
    """Ranges get other leaders under load, by `skald ctl transfer`."""
    moved = 0
    with scene.record.fault("transfer", set(), "") as entry:
        for _ in range(scene.random.randrange(2, 6)):
            asked = scene.random.choice(scene.cluster.nodes)
            ranges = [one for one in await asked.ask("ranges") or [] if len(one["voters"]) > 1]
            if ranges:
                chosen = scene.random.choice(ranges)
                to = scene.random.choice([v for v in chosen["voters"] if v != chosen["leader"]])
                moved += await asked.tell("transfer", chosen["id"], to)
            await asyncio.sleep(0.3 * scene.random.random())
        entry["text"] = "%d ranges get another leader" % moved


async def limit_files(scene, node, _shape):
    """The node may open hardly any file or connection more than it has."""
    scene.cluster.nodes[node].check_process()
    scene.probes.down(node, clock(), False)
    pid = scene.cluster.nodes[node].process.pid
    soft, hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    left = scene.random.randrange(0, 20)
    held = len(os.listdir("/proc/%d/fd" % pid))
    with scene.record.fault("descriptors", {node}, "node %d may open %d more files" % (
            node + 1, left)):
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (min(held + left, hard), hard))
        try:
            await asyncio.sleep(scene.random.uniform(1, 6))
        finally:
            if scene.cluster.nodes[node].process.poll() is None:
                resource.prlimit(pid, resource.RLIMIT_NOFILE, (soft, hard))
    scene.probes.up(clock())


async def limit_memory(scene, node, _shape):
    """The node gets no more memory. If it has not ended of that after some seconds, it is killed,
    as the kernel does with a process above the limit of its group."""
    broker = scene.cluster.victim = scene.cluster.nodes[node]
    scene.probes.down(node, clock(), True)
    with scene.record.fault("memory", {node}, "node %d runs out of memory" % (node + 1)):
        await broker.starve(scene.history, scene.random.uniform(1, 6))
        await scene.cluster.start(scene.history)
    scene.probes.up(clock())


async def split_range(scene, node, _shape):
    """A range of the inbox is split under load, by `skald ctl split`."""
    asked = scene.cluster.nodes[node]
    with scene.record.fault("split", set(), "no range could be split") as entry:
        ranges = [one["id"] for one in await asked.ask("ranges") or [] if one["store"] == "inbox"]
        if ranges and await asked.tell("split", scene.random.choice(ranges)):
            entry["text"] = "a range of the inbox is split"


async def move_replicas(scene, node, _shape):
    """Inbox ranges get five voters, and three again. That leaves the nodes uneven, so replicas go
    on moving during the next faults. Needs five nodes to have an effect."""
    with scene.record.fault("transfer", set(), "voter_count goes to 5, and back to 3"):
        for count in "53":
            await growth.until_done(scene.cluster.nodes[node], "tune", "inbox.replica_cnt",
                                    "voter_count", count)
            await asyncio.sleep(scene.random.uniform(1, 4) if count == "5" else 0)


async def spoil_disk(scene, node, shape):
    """The node's disk is slow, full or failing. Needs a test build."""
    milliseconds = scene.random.choice([50, 200, 1000, 3000])
    point, what = {
        "": ("sync_ms %d" % milliseconds, "each sync takes %d ms longer" % milliseconds),
        "full": ("write_error %d" % errno.ENOSPC, "the disk is full"),
        "failing": ("sync_error %d" % errno.EIO, "each sync fails"),
        "apply": ("apply_ms 50", "each step of applying takes 50 ms longer")}[shape]
    scene.probes.down(node, clock(), False)
    with scene.record.fault("disk", {node}, "node %d: %s" % (node + 1, what)):
        broker = scene.cluster.nodes[node]
        # A node that cannot write closes its stores. Then it has no lease, like one in a minority.
        loses_lease = shape in ("full", "failing")
        if loses_lease:
            scene.history.log("still" + broker.name)
        async with broker.failing(point):
            await asyncio.sleep(scene.random.uniform(2, 8))
        if loses_lease:
            await broker.serves(time.monotonic(), 30)
            scene.history.log("awake" + broker.name)
    scene.probes.up(clock())


async def step_clock(scene, node, shape):
    """The node starts with a wall clock that is off, and is set right later. A skewed one is off
    by so little that the node keeps its time. Needs a test build."""
    off_ms = scene.random.choice([2000, 60_000, 3_600_000]) * (1 if shape == "ahead" else -1)
    if shape == "skewed":
        off_ms = scene.random.randint(-240, 240)
    scene.probes.stopped(node, clock())
    with scene.record.fault("clock", {node}, "node %d starts again with a clock that is %g s %s" % (
            node + 1, abs(off_ms) / 1000, "ahead" if off_ms > 0 else "behind")):
        async with scene.cluster.nodes[node].failing("clock_ms %d" % off_ms):
            await scene.cluster.stop(scene.history, node)
            await scene.cluster.start(scene.history)
    scene.probes.up(clock())


async def read_slowly(scene, _node, _shape):
    """Some clients read nothing for some seconds, but not so long that they count as slow
    receivers, whose messages may be dropped."""
    seconds = scene.random.uniform(1, 4)
    world = scene.world
    readers = [one for one in world.connections
               if one.store.client[:2] in ("w1", "w3", "w4") and scene.random.random() < 1 / 3]
    # An expiry counts down until the broker sends, not while a socket holds the message.
    world.has_expiries = False
    await asyncio.sleep(2)
    with scene.record.fault("slow readers", scene.everybody(), "%d clients read nothing for %.1f s"
                            % (len(readers), seconds)):
        await asyncio.gather(*[one.read_nothing(seconds) for one in readers])
    world.has_expiries = True


async def tire_disk(scene, node, _shape):
    """The node's disk is slow for so long that its ranges get other leaders."""
    milliseconds = scene.random.choice([100, 300])
    scene.probes.down(node, clock(), False)
    with scene.record.fault("disk", {node}, "node %d: each sync takes %d ms longer, for 15 s" % (
            node + 1, milliseconds)):
        scene.cluster.nodes[node].slow_down(milliseconds)
        await asyncio.sleep(15)
        scene.cluster.nodes[node].slow_down(0)
    scene.probes.up(clock())


async def overload(scene, _node, _shape):
    """Thousands of devices come and go, and give up when they have to wait."""
    seconds = scene.random.uniform(5, 12)
    scene.probes.all_down(clock())
    with scene.record.fault("overload", scene.everybody(), "a storm of %.0f s" % seconds):
        crowd = await asyncio.create_subprocess_exec(
            sys.executable, "-m", "tools.testbed.crowd", "3000", str(seconds),
            *("%s:%d" % node.address for node in scene.cluster.nodes), cwd=ROOT,
            stdout=asyncio.subprocess.DEVNULL)
        await crowd.wait()
    scene.probes.up(clock())


async def replace_all(scene):
    """One node after the other loses its disk, as soon as `skald ctl may-stop` allows it."""
    nodes = scene.cluster.nodes
    for number, node in enumerate(nodes):
        await growth.until_done(nodes[number - 1], "may-stop", node.config.name)
        scene.probes.down(number, clock(), True)
        with scene.record.fault("replace", {number}, "node %d starts anew, empty" % (number + 1)):
            await scene.cluster.kill(scene.history, number)
            shutil.rmtree(node.data)
            await scene.cluster.start_one(scene.history, number)
        scene.probes.up(clock())
    await growth.until_settled(scene, scene.everybody(), "a rolling replacement")


async def replace(scene, node, shape):
    """A node dies for good, is removed, and comes back as a new one without data. The fault lasts
    until the new one has a copy of everything: the next loss would be one too many before."""
    if shape == "rolling":
        await replace_all(scene)
        return
    what = "node %d is lost with its disk, removed, and replaced by a blank one" % (node + 1)
    scene.probes.down(node, clock(), True)
    with scene.record.fault("replace", {node}, what):
        await growth.replace(scene, node)
        await growth.until_settled(scene, scene.everybody(), what)
    scene.probes.up(clock())


async def damage(scene, node, shape):
    """One file of the node is damaged. Only `skald ctl scrub` helps the cluster to heal."""
    broker, other = scene.cluster.nodes[node], scene.cluster.nodes[node - 1]
    state = shape or scene.random.choice(["running", "running", "killed", "stopped"])
    rng = random.Random(scene.random.random())
    if state == "stopped":
        scene.probes.stopped(node, clock())
    else:
        scene.probes.down(node, clock(), state == "killed")
    with scene.record.fault("damage", {node}, "") as entry:
        if state != "running":
            end = scene.cluster.kill if state == "killed" else scene.cluster.stop
            await end(scene.history, node)
        entry["text"] = "node %d, %s: %s" % (node + 1, state, damage_any(broker.data, rng))
        if state != "running":
            await scene.cluster.start(scene.history)
        scene.history.log("still" + broker.name)
        await growth.until_done(other, "scrub", patience=60)
        await growth.until_settled(scene, scene.everybody(), entry["text"])
        await broker.serves(time.monotonic(), 30)
        scene.history.log("awake" + broker.name)
    scene.probes.up(clock())


class Fault:
    def __init__(self, run, needs="", shapes=()):
        self.run = run
        self.needs = needs  # "cluster", "ctl" (Skald's), "fail points"
        self.shapes = shapes


FAULTS = {
    "kills": Fault(kill, shapes=("brief",)), "standstills": Fault(stand_still),
    "powerlosses": Fault(lose_power, "ctl"), "restarts": Fault(restart),
    "partitions": Fault(part, "cluster", partitions.SHAPES), "outages": Fault(outage),
    "transfers": Fault(move_leaders, "ctl"), "descriptors": Fault(limit_files),
    "replacements": Fault(replace, "ctl", ("rolling",)), "splits": Fault(split_range, "ctl"),
    "slowreaders": Fault(read_slowly, "ctl"), "overloads": Fault(overload, "ctl"),
    "slowdisks": Fault(tire_disk, "ctl"), "moves": Fault(move_replicas, "ctl"),
    "memory": Fault(limit_memory, "ctl"),
    "damages": Fault(damage, "ctl", ("running", "killed", "stopped")),
    "problems": Fault(problems.check, "ctl", problems.SHAPES),
    "disks": Fault(spoil_disk, "fail points", ("full", "failing", "apply")),
    "clocks": Fault(step_clock, "fail points", ("ahead", "skewed"))}


def explain(name):
    """Why there is no such fault; None: there is."""
    kind, _, shape = name.partition("/")
    if kind in FAULTS and (not shape or shape in FAULTS[kind].shapes):
        return None
    shapes = ["%s/%s" % (of, one) for of, fault in FAULTS.items() for one in fault.shapes]
    return "--faults %s: there are %s" % (name, ", ".join([*FAULTS, *shapes]))


async def befall(scene, name, node):
    kind, _, shape = name.partition("/")
    await FAULTS[kind].run(scene, node, shape)
    scene.world.count(kind)
