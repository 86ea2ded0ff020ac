"""Months in an hour: a thousand tenants use every feature of three small nodes, which are upgraded,
killed and damaged meanwhile. Needs root. tests/soak/README.md explains the verdict."""
import argparse
import json
import os
import pathlib
import random
import signal
import sys
import threading
import time

from tests.soak import plant, report
from tests.soak.checker import Checker
from tests.soak.clients import role
from tests.soak.faults import Faults
from tests.soak.machines import NODES, TENANTS, Machines
from tests.soak.monitor import SAMPLE_S, Monitor
from tests.soak.tenants import Greedy, Modest, SmallTenants
from tests.wire.harness import MB, Skip
from tools.testbed import ROOT, Node, WireError, check

DISKS = (256 * MB, 320 * MB, 384 * MB)
MEMORY = 384 * MB
DISK_BUFFERS, MEMORY_BUFFERS = 16 * MB, 64 * MB
LONGEST_WAIT = 30  # seconds for an ack
LONGEST_PROBLEM = 660  # seconds after its last case (docs/reference/problems.md)
REFUSAL = "(OUT_OF_TENANT_RESOURCE|OVERFLOWED)"
REFUSALS_LOGGED = (rf"{REFUSAL}( tenant=(?!greedy)|: \d+ more were not)"
                   r"|the tenant (?!greedy)\S+ has used up")
PLOTTED = (plant.STREAM, plant.WORKERS, plant.RULE, plant.SINK, plant.BRIDGE, plant.VALVES)


def mib(amounts):
    return ", ".join(f"{one / MB:.0f}" for one in amounts) + " MiB"


def examples(lines):
    return f"{len(lines)} {lines[:3] + lines[3:][-3:] or ''}"


class Soak:
    def __init__(self, machines, minutes):
        self.machines, self.minutes, self.empty = machines, minutes, machines.sizes()
        self.checker, self.verdict = Checker(), []
        self.modest, *_ = self.served = [kind(machines, self.checker)
                                         for kind in (Modest, SmallTenants, plant.Plant)]
        self.monitor = Monitor(machines)
        self.greedy = Greedy(machines, self.monitor.say)
        self.faults = Faults(machines, self.monitor)

    def judge(self, holds, text):
        self.verdict.append((bool(holds), text))
        print("ok    " if holds else "FAILED", text, flush=True)

    def start(self, *tenants):
        return [self.monitor.spawn(one) for tenant in tenants for one in list(tenant.roles())]

    def join(self, threads):
        check(self.monitor.wait(300, lambda: not any(one.is_alive() for one in threads)),
              "a client hangs")

    def trouble(self):
        """Each kind of fault comes once before any repeats."""
        end, threads = time.monotonic() + 60 * self.minutes, self.start(self.greedy)
        self.faults.cause(self.faults.upgrade)
        due = []
        while not self.monitor.wait(random.uniform(5, 20), lambda: time.monotonic() > end):
            due = due or random.sample(self.faults.kinds, len(self.faults.kinds))
            self.faults.cause(due.pop())
        self.greedy.stopping.set()
        self.join(threads)
        self.machines.ctl("tenant", "purge", "greedy", "--yes")
        for clock in self.machines.clocks:
            clock.step(0)
        self.monitor.say("the faults end")

    def judge_problems(self):
        counts = {kind: len(spans) for kind, spans in sorted(self.monitor.faults.items())}
        self.judge(all(one.__name__ in counts for one in self.faults.kinds),
                   f"each kind of fault has come: {counts}")
        unnamed = [problem for problem, seconds in self.faults.named if seconds is None]
        slowest = max((seconds or 0 for _, seconds in self.faults.named), default=0)
        self.judge(not unnamed, f"{len(self.faults.named)} lasting faults were listed as problems "
                   f"within {slowest:.0f} s, except {examples(unnamed)}")
        is_clear = self.monitor.wait(LONGEST_PROBLEM, lambda: not self.monitor.listed and all(
            self.monitor.problems_of(index) == {} for index in NODES))
        self.judge(is_clear, f"no problem is left {'' if is_clear else self.monitor.listed}")

    def judge_waits(self):
        now = time.monotonic()
        waits = {kind: max(delay for _, delay in acks) for kind, acks in self.checker.acks.items()}
        for topic in self.checker.topics.values():
            if pending := topic.pending:
                waits[topic.kind] = max(waits.get(topic.kind, 0), now - pending[1])
        # A publisher that cannot connect has no pending message.
        for kind, acks in self.checker.acks.items():
            times = [at for at, _ in acks] + [now]
            waits[kind] = max(waits[kind], *(end - begin for begin, end in zip(times, times[1:])))
        self.judge(max(waits.values()) < LONGEST_WAIT and self.modest.counts["new devices"]
                   and set(waits) == {topic.kind for topic in self.checker.topics.values()},
                   "the longest waits for an ack: "
                   + ", ".join(f"{kind} {wait:.1f} s" for kind, wait in sorted(waits.items())))

    def judge_messages(self, threads):
        for tenant in self.served:
            tenant.stopping.set()
        topics = self.checker.topics.values()
        self.monitor.wait(LONGEST_WAIT, lambda: not any(one.pending for one in topics))
        self.monitor.wait(180, lambda: not self.checker.missing())
        for tenant in self.served:
            tenant.drained.set()
        self.join(threads)
        counts = {name: len(all_) for name, all_ in sorted(self.checker.deliveries.items())}
        missing, violations = self.checker.missing(), self.checker.violations
        self.judge(not missing, f"{sum(map(len, self.checker.acks.values()))} messages were "
                   f"acknowledged; delivered: {counts}; lost: {examples(missing)}")
        self.judge(not violations, f"other violations: {examples(violations)}")
        scrub = self.machines.try_ctl("scrub")
        self.judge(scrub.returncode == 0, "; ".join(scrub.stdout.splitlines()[-4:]) or scrub.stderr)

    def judge_room(self):
        machines, counts, least = self.machines, self.greedy.counts, max(1, int(self.minutes / 6))
        self.judge(all(counts[budget] >= least for budget in Greedy.BUDGETS),
                   f"greedy reaches both shares at least {least} times: {dict(counts)}")
        self.judge(machines.logged(f"{REFUSAL} tenant=greedy"), "the logs show its refusals")
        for index in NODES:
            machines.note_refusals(index)
        signs = [line for one in (*self.served, machines) for line in one.refusals]
        signs += machines.logged(REFUSALS_LOGGED)
        self.judge(not signs, f"signs that others were refused for room: {examples(signs)}")
        for one in json.loads(machines.ctl("--json", "streams"))["streams"]:
            self.judge(one["bytes"] <= one["max_bytes"] and one["messages"] < one["appended"],
                       "the stream {name} keeps {messages} of {appended} messages, in {bytes} of "
                       "{max_bytes} bytes".format(**one))

    def clean_up(self):
        machines = self.machines
        for tenant in TENANTS:
            machines.ctl("tenant", "purge", tenant, "--yes")

        def fits(kind, buffers):
            return all(now <= empty + buffers
                       for now, empty in zip(machines.sizes()[kind], self.empty[kind]))

        def held():  # the plant keeps its empty streams and queues
            return {(tenant, budget): one["held"] for tenant in ("greedy", "modest")
                    for budget, one in machines.shares(tenant).items()}
        self.monitor.wait(180, lambda: fits(0, DISK_BUFFERS) and fits(1, MEMORY_BUFFERS)
                          and not held())
        self.judge(not held(), f"after a purge, greedy and modest hold nothing {held() or ''}")
        for kind, name, buffers in ((0, "disk", DISK_BUFFERS), (1, "memory", MEMORY_BUFFERS)):
            self.judge(fits(kind, buffers), f"{name} after that: {mib(machines.sizes()[kind])}; "
                       f"empty {mib(self.empty[kind])}, buffers {mib([buffers])}")
        self.judge(max(machines.peaks) <= MEMORY, "no node runs out of memory: at most "
                   f"{mib(machines.peaks)} of {mib([MEMORY])}")

    def run(self, folder):
        over = threading.Event()
        self.monitor.spawn(role(over, SAMPLE_S, self.monitor.sample))
        try:
            threads = self.start(*self.served)
            self.trouble()
            self.judge_problems()
            self.judge_waits()
            self.judge_messages(threads)
            self.judge_room()
            self.clean_up()
        except (WireError, RuntimeError, OSError, KeyboardInterrupt) as error:
            self.judge(False, f"{error!r}; violations so far: {examples(self.checker.violations)}")
        over.set()
        with self.checker.lock:
            deliveries = {one.name: self.checker.deliveries[one.name] for one in PLOTTED}
            (folder / "report.html").write_text(
                report.page(self.monitor, self.checker.acks, deliveries, self.verdict))
        print("The report and the logs are in", folder)
        return int(not all(holds for holds, _ in self.verdict))


def program(path):
    if not os.access(path, os.X_OK):
        raise argparse.ArgumentTypeError(f"{path} is not a program")
    return os.path.abspath(path)


def main():
    parser = argparse.ArgumentParser(prog="./dev soak", description=__doc__)
    parser.add_argument("program", type=program, help="Skald; without it, both are built")
    parser.add_argument("old", type=program, nargs="?",
                        help="the last release, with which the nodes begin; default: the program")
    parser.add_argument("--minutes", type=float, default=60, help="of faults; default 60")
    parser.add_argument("--report", type=pathlib.Path, default=f"{ROOT}/build/soak", metavar="DIR",
                        help="for report.html and the logs; default build/soak")
    options = parser.parse_args()
    if not options.minutes > 0:
        parser.error("--minutes must be above 0")
    Node.program = options.program
    options.report.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that disks and cgroups go
    try:
        with Machines(DISKS, MEMORY, options.old or options.program, plant.definitions(),
                      options.report) as machines:
            return Soak(machines, options.minutes).run(options.report)
    except Skip as missing:
        return f"The soak cannot run: {missing}"


if __name__ == "__main__":
    sys.exit(main())
