"""./dev compare: runs random scripts of MQTT against Mosquitto and Skald, and compares what the
clients get. It accepts only the differences that docs/reference/mosquitto-differences.md names, and
shortens any other to a small script. tests/compare/README.md explains the scripts."""
import argparse
import asyncio
import collections
import itertools
import os
import re
import sys
import time

from tools.testbed import PATIENCE, ROOT, Node, WireError

from . import accepted, script
from .brokers import TARGETS, Broker, Mosquitto, find_mosquitto
from .comparison import compare
from .generator import generate
from .player import Player
from .shrink import Shrinker

RUNS_OF_A_BROKER = 30  # then it starts anew, without the data that the runs have left
REFERENCES = 20
SHRINK_TIMEOUT_S = 2
SHRINK_TRIES = 2  # of each shorter script, because a race does not always show


def arguments():
    parser = argparse.ArgumentParser("./dev compare", description=__doc__)
    parser.add_argument("program", help="the skald to run; ./dev compare builds it if left out")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--seed", type=int, nargs="+", help="run these seeds")
    which.add_argument("--seeds", type=int, default=10, help="run so many seeds (default: 10)")
    which.add_argument("--minutes", type=float, help="begin new seeds for so long")
    which.add_argument("--replay", nargs="+", metavar="FILE", help="run these scripts")
    which.add_argument("--print", type=int, metavar="SEED", help="only print the script of a seed")
    parser.add_argument("--first", type=int, default=1, help="of --seeds and --minutes")
    parser.add_argument("--times", type=int, default=1, help="run each script so many times")
    parser.add_argument("--retries", type=int, default=0,
                        help="a script passes if one of so many more runs does")
    parser.add_argument("--on", nargs="+", choices=TARGETS,
                        default=["one-loop", "three-loops", "three-nodes"])
    parser.add_argument("--timeout", type=float, default=2 * PATIENCE, metavar="SECONDS",
                        help="of silence, until a message is missing (default: %(default)s)")
    parser.add_argument("--shrink", type=float, default=120, metavar="SECONDS",
                        help="to shorten the first difference of each kind (default: %(default)s)")
    parser.add_argument("--out", default=os.path.join(ROOT, "build", "compare"), metavar="DIR",
                        help="for the scripts that show a difference (default: build/compare)")
    parser.add_argument("--mount-point", default="", metavar="TEXT",
                        help="most clients use a listener with it; needs Mosquitto 2.0.20")
    parser.add_argument("--verbose", action="store_true", help="print accepted differences, too")
    return parser.parse_args()


def scripts(args):
    """(title, lines) of each script that is asked for."""
    for path in args.replay or ():
        with open(path, encoding="utf-8") as file:
            yield os.path.basename(path).removesuffix(".txt"), script.parse(file.read())
    if args.replay:
        return
    seeds = args.seed or range(args.first, args.first + args.seeds)
    if args.minutes:
        end = time.monotonic() + 60 * args.minutes
        seeds = itertools.takewhile(lambda _: time.monotonic() < end, itertools.count(args.first))
    for seed in seeds:
        yield f"seed-{seed}", generate(seed)


class Campaign:
    """All scripts on one target."""

    references = {}  # the last runs of Mosquitto, by script and whether it stood for a cluster

    def __init__(self, target, args):
        self.target, self.args, self.keys = target, args, accepted.keys_of_page()
        self.broker = TARGETS[target]()
        self.mosquitto = Mosquitto(self.broker.cluster)
        self.runs = 0  # of this broker
        self.counts, self.rows, self.families = (collections.Counter() for _ in range(3))

    async def on_mosquitto(self, lines):
        player = Player(lines, self.mosquitto)
        try:
            await self.mosquitto.open()
            await player.play()
        finally:
            self.mosquitto.close()
        return player.record

    def key_of(self, lines):
        return script.as_text(lines), self.broker.cluster

    def reference(self, lines):
        """Awaitable. Targets share the runs of Mosquitto."""
        key = self.key_of(lines)
        if key not in self.references:
            self.references[key] = asyncio.ensure_future(self.on_mosquitto(lines))
        if len(self.references) > REFERENCES:
            del self.references[next(iter(self.references))]
        return self.references[key]

    async def differences(self, lines, timeout_s):
        """Raises WireError if Mosquitto cannot run the script, or if a broker does not start."""
        theirs = await self.reference(lines)
        if self.runs % RUNS_OF_A_BROKER == 0:
            self.broker.close()
            await self.broker.open()
        found = await Player(lines, self.broker).play(
            lambda ours: accepted.accept(compare(theirs, ours), ours, self.keys),
            timeout_s)
        self.runs = 0 if any(one.kind == "stuck" for one in found) else self.runs + 1
        return found

    async def run(self):
        try:
            for title, lines in scripts(self.args):
                for _ in range(self.args.times):
                    await self.run_one(title, lines)
        finally:
            self.broker.close()

    async def run_one(self, title, lines):
        for retries_left in reversed(range(self.args.retries + 1)):
            try:
                found = await self.differences(lines, self.args.timeout)
                faults = [one for one in found if not one.row]
            except WireError as error:
                found, faults, self.runs = None, [f"no comparison: {error}"], 0
            if not faults or not retries_left:
                break
            print(f"{title} on {self.target} runs again after: {faults[0]}", flush=True)
            self.references.pop(self.key_of(lines), None)  # that run may have been the odd one
        if found is None:
            print(f"failed {title} on {self.target}: {faults[0]}", flush=True)
            self.counts["failed"] += 1
            return
        examples = {one.row: one for one in reversed(found) if one.row}
        self.rows.update(examples.keys())
        if self.args.verbose:
            for row, one in examples.items():
                print(f"{title} on {self.target}: accepted as {row}: {one}", flush=True)
        self.counts["failed" if faults else "passed"] += 1
        if faults:
            await self.report(title, lines, faults)

    async def report(self, title, lines, faults):
        firsts = {}
        for fault in faults:
            firsts.setdefault(fault.family, fault)
        print(f"failed {title} on {self.target}, with {len(faults)} differences",
              *(f"  [{family}] {fault}" for family, fault in firsts.items()), sep="\n")
        if "stuck" in firsts:
            print("".join(self.broker.log()[-20:]), end="")
        self.save(title, lines, faults[0])
        self.families.update(firsts.keys())
        for family, fault in firsts.items():
            if self.families[family] == 1 and self.args.shrink:
                short, fault = await self.shorten(lines, fault)
                print(f"{title} on {self.target}, shortened: {fault}", *short, sep="\n    ")
                self.save(f"{title}-{re.sub(r'[^a-z0-9]+', '-', family.lower())}", short, fault)

    def save(self, title, lines, fault):
        os.makedirs(self.args.out, exist_ok=True)
        path = os.path.join(self.args.out, f"{title}-{self.target}.txt")
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"# {fault}\n{script.as_text(lines)}")
        print(f"  repeat it with --on {self.target} --replay {path}", flush=True)

    async def shorten(self, lines, fault):
        async def shows(candidate):
            for _ in range(SHRINK_TRIES):
                try:
                    found = await self.differences(candidate, SHRINK_TIMEOUT_S)
                except WireError:
                    return None
                for one in found:
                    if not one.row and one.family == fault.family:
                        return one
            return None
        end = time.monotonic() + self.args.shrink
        shrinker = Shrinker(lines, fault, shows, lambda: time.monotonic() < end)
        await shrinker.run()
        return shrinker.lines, shrinker.difference


async def run_all(campaigns):
    await asyncio.gather(*(campaign.run() for campaign in campaigns))


def main():
    args = arguments()
    if args.print is not None:
        print(script.as_text(generate(args.print)), end="")
        return 0
    if not find_mosquitto():
        print("mosquitto is not installed")
        return 1
    Node.program = os.path.abspath(args.program)
    Broker.mount_point = args.mount_point
    campaigns = [Campaign(target, args) for target in args.on]
    asyncio.run(run_all(campaigns))
    for one in campaigns:
        print(f"{one.target}: {one.counts.total()} scripts; with accepted differences: "
              f"{dict(one.rows.most_common())}; with others: {dict(one.families.most_common())}")
    counts = sum((one.counts for one in campaigns), collections.Counter())
    print(f"{counts['passed']} passed, {counts['failed']} failed")
    return 1 if counts["failed"] else 0


if __name__ == "__main__":
    sys.exit(main())
