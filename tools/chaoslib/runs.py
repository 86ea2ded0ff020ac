"""A run, from the first start of the broker to the last read: rounds of kills, measured faults of a
cluster (workload P), or a campaign.
"""

import asyncio
import sys
import time

from . import growth
from .campaign import campaign, start_watching
from .faults import NoProbes, Scene, befall
from .nodes import RunFailed
from .presence import Presence
from .probes import Probes
from .sessions import Canaries, Groups, Lives
from .streams import Streams
from .subscriptions import NewSubscriptions
from .verdict import WANTED
from .workloads import PubSub, Retained, Takeovers, Wills


async def settle(world, pubsub, milliseconds, at_most=20.0):
    """Pauses the load until all is acked and delivered; False when that never came."""
    world.paused = True
    end = time.monotonic() + at_most
    while pubsub and pubsub.in_flight() and time.monotonic() < end:
        await asyncio.sleep(0.05)
    quiet = await world.quiet(milliseconds, at_most)
    if quiet:
        world.drained(milliseconds)
    return quiet


async def keep_alive(world):
    while not world.stopping:
        await asyncio.sleep(20)
        for connection in list(world.connections):
            connection.ping()


async def enough_work(args, world, times, at_most=10.0):
    """Prolongs a round on a slow machine, until each workload has done its work that often."""
    wanted = [what for name, what in WANTED if name in args.workloads.split(",")]
    end = time.monotonic() + at_most
    while any(world.counts.get(what, 0) < times for what in wanted) and time.monotonic() < end:
        await asyncio.sleep(0.05)


async def rounds(args, scene, pubsub):
    world, broker, rng = scene.world, scene.cluster, scene.random
    for number in range(args.rounds):
        await asyncio.sleep(args.round_seconds * (0.25 + 1.5 * rng.random()))
        await enough_work(args, world, number + 1)
        world.check_tasks()
        if args.settle_every and number % args.settle_every == args.settle_every - 1:
            await settle(world, pubsub, 1000)
            if rng.random() < 0.5:
                world.paused = False
                await asyncio.sleep(0.3 * rng.random())
        if not args.no_kill:
            await broker.kill(world.history)
            world.count("kills")
            # Some clients call while nobody is there.
            await asyncio.sleep(0.2 * rng.random())
            await broker.start(world.history)
        world.paused = False
        if sys.stderr.isatty() or number % 10 == 9:
            print("round %d: %d acked" % (number + 1, world.history.acked), file=sys.stderr)


async def probe(args, scene):
    """Each node in turn is in trouble, while the others have to go on without it. Returns when that
    ended."""
    world = scene.world
    await asyncio.sleep(3)
    for number in range(args.rounds):
        world.check_tasks()
        node = number // len(args.faults) % len(scene.cluster.nodes)
        await befall(scene, args.faults[number % len(args.faults)], node)
        await asyncio.sleep(3 + args.round_seconds * (1 + 0.5 * world.random.random()))
    return asyncio.get_running_loop().time()


def report_probes(args, scene, until):
    """`until`: when the last fault was over. Takes seconds after a long run."""
    lines, silence = scene.probes.report(until)
    print("\n".join(lines), flush=True)
    complaints = list(scene.probes.complaints)
    if args.max_silence and silence > args.max_silence:
        complaints.append("clients got no ack for %.2f s" % silence)
    return complaints


async def finish(args, world, pubsub, retained):
    """Heal, read everything once more, drain."""
    await settle(world, pubsub, 2000, 60)
    # The longest will delay (4 s), the session's and the checker's own grace.
    rest = asyncio.sleep(args.kill_grace + 4 + 1.5)
    await asyncio.gather(rest, *([retained.finish()] if retained else []))
    if not await settle(world, pubsub, 2000, 120):
        raise RunFailed("the broker never became quiet")


async def end(world):
    world.stopping = True
    for connection in list(world.connections):
        connection.disconnect()
    await asyncio.sleep(0.2)
    for task in world.tasks:
        task.cancel()
    await asyncio.gather(*world.tasks, return_exceptions=True)


async def run(args, world, broker, record):
    """Returns complaints: broken promises that no history shows."""
    try:
        return await torment(args, world, broker, record)
    finally:
        world.stopping = True  # clients that are cancelled try again until then


async def torment(args, world, broker, record):
    chosen = set(args.workloads.split(","))
    pubsub = PubSub(world) if "W1" in chosen else None
    retained = Retained(world) if "W3" in chosen else None
    presence = Presence(world, args.devices) if "W9" in chosen else None
    streams = Streams(world) if "W10" in chosen else None
    others = [w(world) for name, w in (("W2", Takeovers), ("W4", Groups), ("W5", Wills),
                                       ("W6", Lives), ("W8", NewSubscriptions)) if name in chosen]
    if args.login:
        others.append(Canaries(world, args.login))
    probes = Probes(world, record) if "P" in chosen else NoProbes()
    scene = Scene(world, broker, probes, record)
    await (growth.first_node(scene) if args.growth else broker.start(world.history))
    world.run(keep_alive(world))
    for workload in [pubsub, retained, presence, streams] + others:
        if workload:
            workload.start()
    if "P" in chosen:
        probes.start()
    if args.minutes:
        pulses = start_watching(scene, args.is_skald and args.nodes > 1)
        await campaign(scene, args.minutes, args.faults, lambda: settle(world, pubsub, 1000))
        probed_until = asyncio.get_running_loop().time()
        for pulse in pulses:
            pulse.end()
    elif args.growth:
        await growth.grow(scene)
    elif args.takes_turns:
        probed_until = await probe(args, scene)
    else:
        await rounds(args, scene, pubsub)
    print("reading everything once more", flush=True)
    with record.pause():
        await finish(args, world, pubsub, retained)
        if presence:
            await presence.finish()
        if streams:
            await streams.finish(record)
    world.check_tasks()
    await end(world)
    return report_probes(args, scene, probed_until) if "P" in chosen and not args.growth else []
