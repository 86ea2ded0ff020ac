"""Watches the soak, and records what its report draws."""
import collections
import contextlib
import json
import threading
import time
import traceback

from tests.soak.clients import BROKEN
from tests.soak.machines import NODES
from tools.chaoslib.timeline import clock
from tools.testbed import check

SAMPLE_S = 3


class Monitor:
    """`memory` and `disk` hold (time, bytes) by node. `faults` and `problems` hold (begin, end,
    text) by kind. `listed`: the problems of the last sample. Times are monotonic."""

    def __init__(self, machines):
        self.machines, self.began = machines, time.monotonic()
        self.memory, self.disk, self.faults, self.problems = (
            collections.defaultdict(list) for _ in range(4))
        self.listed, self.errors, self.said = {}, [], []

    def say(self, text):
        self.said.append(f"{clock(time.monotonic() - self.began):>6} {text}")
        print(time.strftime("%X"), self.said[-1], flush=True)

    @contextlib.contextmanager
    def fault(self, kind):
        began = time.monotonic()
        yield
        self.faults[kind].append((began, time.monotonic(), kind))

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
            time.sleep(0.5)
            self.machines.watch()
            check(not self.errors, "".join(self.errors))
        return holds

    def problems_of(self, index):
        """The details, by kind and subject; None if the node does not answer."""
        answer = self.machines.try_ctl("--json", "problems", index=index).stdout
        return {f"{one['kind']} {one['subject']}": one["detail"]
                for one in json.loads(answer)["problems"]} if '"problems":' in answer else None

    def sample(self):
        now = time.monotonic()
        for index in NODES:
            self.disk[f"node{index + 1}"].append((now, self.machines.disk(index)))
            with contextlib.suppress(*BROKEN):  # it has just been killed
                self.memory[f"node{index + 1}"].append((now, self.machines.heap(index)))
        before, self.listed = self.listed, self.problems_of(NODES[-1]) or {}
        for kind, problem in {one.split()[0]: one for one in self.listed}.items():
            self.problems[kind].append((now, now + SAMPLE_S, problem))
            if not any(one.startswith(kind) for one in before):
                self.say(f"    problem {problem}: {self.listed[problem]}")
