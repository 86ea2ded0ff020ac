"""Runs test cases against a real node: `python3 -m tests.wire.FOLDER.X_test SKALD [WORD [TIMES]]`.
The cases are the functions test_* of the module; WORD picks them by name, and each of them runs
TIMES times. Prints `N passed, N failed, N skipped` last.

A case takes a Node. @brokers says which configurations it runs on, each one a test of its own.
What the node's memory peaks at during each case is printed; `./dev bench bounds` judges it by
@memory. With SKALD_QUICK set, as by `./dev test`, the cases marked @slow are left out. Those marked
@from_registries run only with SKALD_ALL_CLIENTS set, as by `./dev clients`; then a skip fails.
"""
import contextlib
import functools
import importlib.machinery
import importlib.util
import os
import re
import resource
import shutil
import sys
import tempfile
import threading
import time
import traceback

from tests.wire import bounds
from tools.testbed import Client, Node, Skip, WireError, check, fork_server
from tools.testbed.packets import PINGREQ, PINGRESP, connect, publish

MB = 1 << 20
MEMORY = 32 * MB  # that the peak of a node's memory may be above what it was before a case


def sanitized():
    return fork_server.has_symbol(Node.program, b"__asan_init")


def brokers(*configurations):
    """The case runs once on each: a number of loops, or None for a case that starts its own."""
    def mark(function):
        function.configurations = configurations
        return function
    return mark


OWN = brokers(None)  # the case starts its own nodes


def on_one_and_three(case):
    """The case starts its own nodes, and runs with the argument 1 and with 3."""
    case.node_counts = (1, 3)
    return case


def slow(case):
    """The case takes much CPU or awaits a long timeout, so only `./dev test --all` runs it."""
    case.is_slow = True
    return case


def measured(case):
    """The case notes figures in bounds.py, so `./dev bench bounds` runs it, too."""
    case.is_measured = True
    return case


def from_registries(case):
    """The case needs a client that Debian lacks, so only `./dev clients` runs it."""
    case.is_from_registries = True
    return case


def memory(megabytes):
    """What a node may need for the case more than before it, at its peak."""
    def mark(function):
        function.memory = megabytes * MB
        return function
    return mark


class Bystander:
    """A client that has nothing to do with a case and must not notice it."""

    def __init__(self, broker):
        self.client = broker.subscriber("bystander", name="bystander")
        broker.clients.remove(self.client)
        self.count = 0

    def well(self, what="the bystander", within_s=None):
        began = time.monotonic()
        self.count += 1
        payload = str(self.count).encode()
        self.client.send(publish("bystander", payload), PINGREQ)
        wanted = [publish("bystander", payload), PINGRESP]
        got = [self.client.receive(), self.client.receive()]
        check(sorted(got) == sorted(wanted), f"{what} is disturbed: {got}")
        if within_s:
            bounds.seconds(time.monotonic() - began, within_s, f"a round trip: {what}")


class Costs:
    """What cases cost a node: memory, and for tests/conformance also how long a client that pings
    all the time waits."""

    notes = []  # of the nodes of a case

    def __init__(self, broker):
        self.broker, self.refused = broker, "SKALD_WIRE_COSTS" not in os.environ
        self.reset()
        if not self.refused:
            threading.Thread(target=self.ping, daemon=True).start()

    def reset(self):
        try:
            with open(f"/proc/{self.broker.pid}/clear_refs", "w", encoding="ascii") as file:
                file.write("5")  # the peak begins anew
        except OSError:
            pass  # where that is not allowed it is the peak since the start: more, never less
        self.before, self.longest = self.broker.memory(), 0.0

    def ping(self):
        client = Client(self.broker.port, 4)
        client.send(connect("pings", 4))
        if client.receive() != b"\x20\x02\0\0":
            self.refused = True  # where users are configured
            return
        try:
            while True:
                started = time.monotonic()
                client.exchange(PINGREQ, PINGRESP)
                self.longest = max(self.longest, time.monotonic() - started)
                time.sleep(0.02)
        except (WireError, OSError):
            client.close()  # the node is gone

    def note(self):
        try:
            peak = self.broker.status("VmHWM")
        except (WireError, OSError):
            return  # it has ended, which the case tells
        longest = -1 if self.refused else self.longest * 1000
        Costs.notes.append((peak, max(0, peak - self.before), longest))

    @classmethod
    def take(cls, case, name, limit):
        """Prints the worst of the case's nodes, and notes it beside `limit`."""
        notes, cls.notes = cls.notes, []
        # No note: a case whose nodes do not start.
        peak, growth, longest = map(max, zip(*notes or [(0, 0, -1)]))
        if notes:
            print(f"{name}: peak {peak / MB:.1f} MB, {growth / MB:.1f} more")
            bounds.memory(growth, limit, "the peak of memory grows by")
        if "SKALD_WIRE_COSTS" in os.environ:
            with open(os.environ["SKALD_WIRE_COSTS"], "a", encoding="ascii") as file:
                file.write(f"{case} {peak} {growth} {limit} {longest:.1f}\n")


def keeps_bounds(name):
    """Prints and judges the figures of a case, but only for the benchmark."""
    figures = bounds.take()
    if not bounds.JUDGED or not figures:
        return True
    print(f"bounds of {name}", *figures, sep="\n")
    return all(figure.holds() for figure in figures)


class Runner:
    def __init__(self):
        self.shared, self.bystanders = {}, {}
        self.counts = {"passed": 0, "failed": 0, "skipped": 0}

    def broker(self, loops):
        if loops not in self.shared or not self.shared[loops].alive():
            self.shared[loops] = Node(loops)
            self.bystanders[loops] = Bystander(self.shared[loops])
        return self.shared[loops]

    def cpu_seconds(self):
        """Of this process, of the programs that have ended, and of the shared nodes."""
        running = sum(node.cpu_seconds() for node in self.shared.values() if node.alive())
        return running + fork_server.cpu_seconds() + sum(os.times()[:4])

    def run(self, name, function, loops):
        broker = None
        started, cpu = time.monotonic(), self.cpu_seconds()
        try:
            if loops is None:
                function()
            else:
                broker = self.broker(loops)
                broker.costs.reset()
                function(broker)
                broker.costs.note()
                broker.forget_clients()
                self.bystanders[loops].well()
            check(bool(bounds.noted) == hasattr(function, "is_measured"),
                  "a case is marked @measured if it notes a bound, and only then")
            outcome = "passed"
        except Skip as why:
            print(f"skipped {name}: {why}")
            outcome = "failed" if os.environ.get("SKALD_ALL_CLIENTS") else "skipped"
        except Exception:  # noqa: BLE001: a case may fail in any way
            print(f"failed {name}")
            traceback.print_exc(limit=-6, file=sys.stdout)
            if broker:
                print("log: " + "     ".join(broker.log[-5:]))
            outcome = "failed"
        if broker:
            broker.forget_clients()
            if not broker.alive():
                print(f"the node is dead after {name}: {broker.ended()}\n{broker.accusation()}")
                outcome = "failed"
        for left in [b for b in Node.started if b not in self.shared.values()]:
            left.stop()
            print(left.accusation(), end="")
            Node.started.remove(left)
        while Node.sanitizer_reports:  # the exit code hides these if the case kills its node
            print(f"failed {name}: {Node.sanitizer_reports.pop(0)}")
            outcome = "failed"
        file = os.path.basename(sys.argv[0]).removesuffix("_test.py")
        limit = getattr(function, "memory", MEMORY)
        Costs.take(f"wire {file}: {name.split(' ')[0]}", name, limit)
        if not keeps_bounds(name):
            print(f"failed {name}: it misses a bound")
            outcome = "failed"
        print(f"case took {time.monotonic() - started:.1f} s, "
              f"CPU {self.cpu_seconds() - cpu:.1f} s: {name}")
        self.counts[outcome] += 1
        sys.stdout.flush()

    def finish(self):
        for loops, broker in self.shared.items():
            code = broker.stop()
            if code != 0:
                print(f"failed: the node with {loops} loops ended with {code}")
                print(broker.accusation() or "".join(broker.log[-20:]))
                self.counts["failed"] += 1


def split_help(text):
    """The output of --help in two parts: the command's own arguments, and its subcommands."""
    own, *below = re.split(r"(?m)^(?!Positionals:|Options:)[A-Z][\w ]*:$", text)
    return own, "".join(below)


def is_left_out(case):
    """Whether another command than the present one runs the case."""
    return (hasattr(case, "is_slow") and os.environ.get("SKALD_QUICK")
            or hasattr(case, "is_from_registries") and not os.environ.get("SKALD_ALL_CLIENTS")
            or bounds.JUDGED == "measured" and not hasattr(case, "is_measured"))


def main(cases):
    Node.program, Node.measure = os.path.abspath(sys.argv[1]), Costs
    word = sys.argv[2] if len(sys.argv) > 2 else ""
    times = int(sys.argv[3]) if len(sys.argv) > 3 else 1
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    runner = Runner()
    for name, function in list(cases.items()):
        if not name.startswith("test_") or word not in name or is_left_out(function):
            continue
        if hasattr(function, "node_counts"):
            for count in function.node_counts * times:
                runner.run(f"{name[5:]} ({count} nodes)",
                           functools.wraps(function)(functools.partial(function, count)), None)
            continue
        for loops in getattr(function, "configurations", (2,)) * times:
            suffix = "" if loops is None else f" ({loops} loops)"
            runner.run(name[5:] + suffix, function, loops)
    runner.finish()
    counts = runner.counts
    print(f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")
    return 1 if counts["failed"] else 0


def have(program):
    path = shutil.which(program, path=os.environ.get("PATH", "") + ":/usr/sbin")
    if not path:
        raise Skip(f"{program} is not installed")
    return path


@contextlib.contextmanager
def preloaded(library, **variables):
    """Programs that are started meanwhile have the library before libc."""
    before = dict(os.environ)
    os.environ.update(LD_PRELOAD=library, **variables)
    if sanitized():  # ASan wants to be the first library
        os.environ["ASAN_OPTIONS"] = before.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
    try:
        yield
    finally:
        os.environ.clear()
        os.environ.update(before)


def folder():
    return tempfile.TemporaryDirectory(prefix="skald-wire-")


def import_from(place, name):
    """Makes the package `name` of that folder importable, and nothing else that is there."""
    spec = importlib.machinery.PathFinder.find_spec(name, [place])
    if spec:
        sys.modules[name] = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(sys.modules[name])
