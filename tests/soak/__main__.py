"""Months in minutes: a greedy tenant and a modest one share three small nodes, which are killed and
whose clocks are set. Needs root. tests/soak/README.md explains the verdict."""
import argparse
import itertools
import os
import random
import re
import signal
import sys
import tempfile
import threading
import time
import traceback

from tests.soak.machines import TENANTS, Machines
from tests.soak.tenants import DAY, Greedy, Modest
from tests.wire.harness import MB, Skip
from tools.testbed import Node, WireError, check

DISKS = (192 * MB, 256 * MB, 384 * MB)
MEMORY = 384 * MB
DISK_BUFFERS, MEMORY_BUFFERS = 16 * MB, 64 * MB
LONGEST_WAIT = 30  # seconds without an ack for the modest tenant
NODES = range(len(DISKS))
REFUSALS_COUNTED = re.compile(r"^(skald_(?:refused_by_limits|retained_refused|messages_dropped)"
                              r'_total\{tenant="modest"(?!,reason="expired").*) (\S+)$', re.M)
REMEMBERED = re.compile(r"^skald_(?:story|traffic_sample)_bytes (\d+)$", re.M)
REFUSAL = "(OUT_OF_TENANT_RESOURCE|OVERFLOWED)"
REFUSALS_LOGGED = rf"{REFUSAL}( tenant=modest|: \d+ more were not)|the tenant modest has used up"


def mib(amounts):
    return ", ".join(f"{one / MB:.0f}" for one in amounts) + " MiB"


class Soak:
    def __init__(self, machines, minutes):
        self.machines, self.minutes, self.began = machines, minutes, time.monotonic()
        self.empty = self.sizes()
        self.modest, self.greedy = Modest(machines), Greedy(machines, self.say)
        self.errors, self.has_failed = [], False

    def say(self, text):
        minutes, seconds = divmod(int(time.monotonic() - self.began), 60)
        print(f"{minutes:3}:{seconds:02} {text}", flush=True)

    def judge(self, holds, text):
        self.has_failed |= not holds
        print("ok    " if holds else "FAILED", text, flush=True)

    def remembered(self, index):
        """The bytes of stories and samples. They have limits of their own, and outlast a purge."""
        return sum(map(int, REMEMBERED.findall(self.machines.metrics(index))))

    def sizes(self):
        return [[measure(index) for index in NODES]
                for measure in (self.machines.disk, self.machines.heap)]

    def spawn(self, role):
        def run():
            try:
                role()
            except Exception:  # wait() ends the soak with it
                self.errors.append(traceback.format_exc())
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def wait(self, seconds, condition=lambda: False):
        """Watches nodes and threads until the condition holds, and returns whether it does."""
        end = time.monotonic() + seconds
        while not (holds := condition()) and time.monotonic() < end:
            time.sleep(0.25)
            self.machines.watch()
            check(not self.errors, "".join(self.errors))
        return holds

    def note_counters(self, index):
        """Counters end with their process, so they are read before each kill, too."""
        self.modest.refusals += [
            f"node{index + 1}: {name} {value}"
            for name, value in REFUSALS_COUNTED.findall(self.machines.metrics(index))
            if float(value)]

    def kill(self):
        index = random.choice(NODES[:-1])  # the last node runs throughout, so that a leak adds up
        self.say(f"node{index + 1} is killed; disks %s, memory %s" % tuple(map(mib, self.sizes())))
        self.note_counters(index)
        self.machines.cluster.kill(index)
        self.wait(random.choice([1, 5, min(30, 5 * self.minutes)]))
        self.machines.start(index)
        check(self.wait(300, lambda: self.machines.cluster.readyz(index)[0] == 200),
              f"node{index + 1} is not ready again: {self.machines.cluster.readyz(index)[1]}")

    def set_clock(self):
        index, days = random.choice(NODES), random.choice([-30, -2, 0, 2, 30])
        self.say(f"the clock of node{index + 1} is set to {days:+} days")
        self.machines.clocks[index].step(days * DAY)

    def load(self):
        threads = [self.spawn(role) for role in self.modest.roles() + self.greedy.roles()]
        end, cpu = time.monotonic() + 60 * self.minutes, self.cpu_seconds()
        for fault in itertools.cycle((self.set_clock, self.kill)):
            pause = random.uniform(0.5, 1) * min(40, 20 * self.minutes)
            if self.wait(pause, lambda: time.monotonic() > end):
                break
            fault()
        self.modest.end_wait()
        self.modest.stopping.set()
        self.greedy.stopping.set()
        cores = (self.cpu_seconds() - cpu) / (time.monotonic() - self.began)
        self.say(f"the load ends; nodes and clients have used {cores:.2f} cores")
        threads[0].join()  # the modest publisher
        self.wait(60, lambda: not self.modest.missing())
        self.modest.drained.set()
        check(self.wait(300, lambda: not any(one.is_alive() for one in threads)), "a client hangs")

    def cpu_seconds(self):
        return sum(os.times()[:4]) + sum(node.cpu_seconds() for node in self.machines.nodes)

    def judge_tenants(self):
        modest, counts = self.modest, self.greedy.counts
        for index in NODES:
            self.note_counters(index)
        for index, node in self.machines.runs:
            modest.refusals += [f"node{index + 1}: {line}" for line in node.logged(REFUSALS_LOGGED)]
        lost, least = modest.losses + modest.missing(), max(1, int(self.minutes / 6))
        self.judge(all(counts[budget] >= least for budget in Greedy.BUDGETS),
                   f"greedy reaches both shares at least {least} times: {dict(counts)}")
        self.judge(any(node.logged(f"{REFUSAL} tenant=greedy")
                       for _, node in self.machines.runs), "the logs show the refusals of greedy")
        self.judge(not lost, f"modest loses nothing: {len(lost)} of {modest.acknowledged} messages "
                   f"{lost[:5] or ''}")
        self.judge(not modest.refusals, f"modest is never refused for room: {len(modest.refusals)} "
                   f"signs of it {modest.refusals[:3] + modest.refusals[3:][-3:] or ''}")
        self.judge(modest.longest_wait < LONGEST_WAIT and modest.counts["new devices"],
                   f"modest is served: {modest.longest_wait:.1f} s at most without an ack, "
                   f"{dict(modest.counts)}")

    def clean_up(self):
        for tenant in TENANTS:
            self.machines.ctl("tenant", "purge", tenant, "--yes")

        def fits(kind, buffers):
            return all(now <= empty + buffers
                       for now, empty in zip(self.sizes()[kind], self.empty[kind]))

        def held():
            return {(tenant, budget): one["held"] for tenant in TENANTS
                    for budget, one in self.machines.shares(tenant).items()}
        self.wait(180, lambda: fits(0, DISK_BUFFERS) and fits(1, MEMORY_BUFFERS) and not held())
        self.judge(not held(), f"after the cleanup, no tenant holds anything {held() or ''}")
        print(f"       stories and samples in the heap: {mib(list(map(self.remembered, NODES)))}")
        for kind, name, buffers in ((0, "disk", DISK_BUFFERS), (1, "memory", MEMORY_BUFFERS)):
            self.judge(fits(kind, buffers), f"{name} after the cleanup: {mib(self.sizes()[kind])}; "
                       f"empty {mib(self.empty[kind])}, buffers {mib([buffers])}")

    def run(self):
        try:
            self.load()
            self.judge_tenants()
            self.clean_up()
            self.judge(max(self.machines.peaks) <= MEMORY, "no node runs out of memory: at most "
                       f"{mib(self.machines.peaks)} of {mib([MEMORY])}")
        except (WireError, RuntimeError, OSError) as error:
            self.judge(False, error)
        if self.has_failed:
            place = tempfile.mkdtemp(prefix="skald-soak-")
            for index, node in self.machines.runs:
                with open(f"{place}/node{index + 1}.log", "a", encoding="utf-8") as file:
                    file.writelines(list(node.log))
            print("The logs are in", place)
        return int(self.has_failed)


def main():
    parser = argparse.ArgumentParser(prog="./dev soak", description=__doc__)
    parser.add_argument("program", nargs="?", default=Node.program,
                        help="a binary of Skald, as the first argument; without it, one is built")
    parser.add_argument("--minutes", type=float, default=30, help="of load; default 30")
    options = parser.parse_args()
    if not options.minutes > 0:
        parser.error("--minutes must be above 0")
    if not os.access(options.program, os.X_OK):
        parser.error(f"{options.program} is not a program")
    Node.program = os.path.abspath(options.program)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that disks and cgroups are removed
    try:
        with Machines(DISKS, MEMORY) as machines:
            return Soak(machines, options.minutes).run()
    except Skip as missing:
        return f"The soak cannot run: {missing}"


if __name__ == "__main__":
    sys.exit(main())
