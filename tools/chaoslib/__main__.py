"""Try to break Skald: load, random faults, and a check of all that its clients saw.

  tools/chaos --minutes 10 --seed 1            builds Skald, torments a cluster of three, and writes
                                               a page that tells what happened
  tools/chaos --broker mosquitto --minutes 3   the same for another broker
  tools/chaos --endpoints a:1883,b:1883 --kill-command 'ssh {host} pkill -9 x' --start-command ...
  tools/chaos --rounds 50 --port 1883 -- ./broker --its-options       50 times kill -9
  tools/chaos --rounds 40 --nodes 3 --workloads P --faults partitions
                                               how long clients of the other nodes notice a fault

Exit code: 0 all held, 1 broken promises, 2 the run itself failed, 3 it did too little, 4 clients
had to wait for longer than --max-silence, or a node without a quorum kept clients.
"""

import asyncio
import os
import random
import re
import shlex
import shutil
import signal
import sys
import tempfile

from tools.testbed.links import RemoteLinks

from . import arguments, brokers, page, plants, skald, stories, verdict
from .distance import DistantLinks
from .history import History
from .nodes import Cluster, RunFailed
from .record import Record
from .runs import run
from .workloads import World


def counted(counts):
    return ", ".join("%d %s" % (n, what) for what, n in sorted(counts.items()))


def find_programs(args):
    """Builds what the command line does not name."""
    if args.checker and (args.skald or not args.is_skald):
        return
    program, checker = skald.build(bool(args.plant))
    args.checker = args.checker or checker
    if args.is_skald:
        args.skald = args.skald or program


def prepare(args, folder, rng):
    """The broker, not started, and the addresses of its nodes."""
    links = DistantLinks(args) if args.is_distant else None
    nodes, peers = skald.prepare(args, folder, links and links.hosts) if args.is_skald else (
        brokers.prepare(args, folder), [])
    if args.has_links and not links:
        links = RemoteLinks(peers)
    has_one_interface = args.nodes == 1 and not args.minutes  # rounds of kills only
    return (nodes[0] if has_one_interface else Cluster(nodes, rng, links),
            [node.address for node in nodes])


def title_of(args):
    if args.is_skald:
        return "Skald, %s" % ("three nodes" if args.nodes == 3 else "%d nodes" % args.nodes
                              if args.nodes > 1 else "one node")
    return args.broker or "another broker"


def print_summary(args, world, broker, history, seconds):
    times = sorted(broker.restart_times[1:] or broker.restart_times)
    print("%d acked operations in %.0f s: %s" % (
        history.acked, seconds, counted(history.acked_by_kind)))
    print("done: " + counted(world.counts))
    print("%d restarts, seconds until a CONNECT is answered: median %.2f, most %.2f (first start "
          "%.2f)" % (len(broker.restart_times) - 1, times[len(times) // 2], times[-1],
                     broker.restart_times[0]), flush=True)


def conclude(args, world, record, complaints, folder):
    """The exit code, after the checker has read the history."""
    missing = verdict.too_little(args, world)
    if args.is_skald:
        args.checker_option += skald.silences(folder)
    code, summary = verdict.check(args, world.history.path, folder)
    record.data.update(checker=summary, too_little=missing, not_promised=args.not_promised)
    if args.minutes:
        record.data["longest_wait"] = longest = record.longest_wait()
        if longest[0] > args.max_silence:
            complaints.append("clients of node %d, which nothing had befallen, got no answer for "
                              "%.1f s" % (longest[1] + 1, longest[0]))
    if code == 1 and summary and not verdict.broken(summary, args.not_promised):
        print("the broker does not promise what was broken: " + ", ".join(args.not_promised))
        code = 0
    for problem in record.data["problems"]:
        print(problem["text"], *problem["lines"], sep="\n  ")
        code = code or 1
    if missing:
        print("did too little: " + "; ".join(missing))
        code = code or 3
    for complaint in complaints:
        print(complaint)
        code = code or 4
    return code


def report(args, seed, record, world, complaints):
    """Writes the page."""
    data = record.data
    for complaint in complaints:
        record.problem(complaint)
    data["stories"] = stories.tell_all(data["checker"], world.history.path, data["began_us"],
                                       [port for _, port in world.addresses], data["faults"])
    data.update(title=title_of(args), seconds=record.now(), counts=world.counts,
                acked=world.history.acked)
    if args.plant:
        data["remarks"].insert(0, "Planted on purpose: %s." % plants.PLANTS[args.plant].what)
    data["untroubled_waits"] = [
        [part for of, since, until in data["waits"] if of == node
         for part in record.untroubled(node, since, until)] for node in range(args.nodes)]
    path = args.report or os.path.join(skald.ROOT, "build", "chaos", "seed-%d.html" % seed)
    page.write(data, path)
    record.save(os.path.splitext(path)[0] + ".json")
    print("report: " + path, flush=True)


def one_run(args, seed):
    """Returns the exit code and the checker's summary."""
    print("seed %d" % seed, flush=True)
    rng = random.Random(seed)
    folder = tempfile.mkdtemp(prefix="chaos-")
    history = History(args.history or os.path.join(folder, "history"))
    history.several_nodes = args.nodes > 1 or args.minutes is not None
    record = Record(["node %d" % (n + 1) for n in range(args.nodes)], seed)
    words = re.sub(r" --seed[= ]\d+", "", shlex.join(["tools/chaos", *sys.argv[1:]]))
    record.data["command"] = words.replace("tools/chaos", "tools/chaos --seed %d" % seed, 1)
    broker, addresses = prepare(args, folder, rng)
    plants.plant(args, broker)
    world = World(history, addresses, rng.random(), args.sessions == "transient",
                  args.rate, set(filter(None, args.avoid.split(","))))
    complaints = []
    failure = None
    try:
        complaints = asyncio.run(run(args, world, broker, record))
    except RunFailed as error:
        failure = error
    finally:
        seconds = record.now()
        broker.end()
        history.close()
    if failure:
        print("%s; see %s" % (failure, folder))
        if not args.minutes:
            return 2, None
        record.problem("The run ended early: %s" % failure)
    else:
        print_summary(args, world, broker, history, seconds)
    code = conclude(args, world, record, complaints, folder)
    if args.minutes:
        report(args, seed, record, world, complaints)
    if code == 0 and not args.keep:
        shutil.rmtree(folder)
    else:
        print("files: " + folder)
    return 2 if failure else code, record.data["checker"]


def main():
    args = arguments.parse(__doc__)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))  # so that the broker ends, too
    if args.plant == "list":
        return plants.show()
    try:
        find_programs(args)
        if args.plant:
            return plants.prove(args, one_run)
        seed = args.seed if args.seed is not None else int.from_bytes(os.urandom(4), "big")
        return one_run(args, seed)[0]
    except RunFailed as error:
        print(error)
        return 2


if __name__ == "__main__":
    sys.exit(main())
