"""Bounds of real time, CPU and memory. They depend on the machine and its load, so a test only
notes its figures here. `./dev bench bounds` runs the cases again with SKALD_BOUNDS set, and only
then a figure beyond its bound fails.

A case that notes a figure is marked @measured (harness.py), by which the benchmark finds it.
"""

import contextlib
import dataclasses
import os
import time

from tools.testbed import PATIENCE, WireError, until

MB = 1 << 20
# "measured": only the marked cases run. "all": every case runs, for its peak of memory.
JUDGED = os.environ.get("SKALD_BOUNDS")


@dataclasses.dataclass(frozen=True)
class Figure:
    what: str
    value: float
    bound: float
    unit: str
    is_least: bool = False

    def margin(self):
        return self.value - self.bound if self.is_least else self.bound - self.value

    def holds(self):
        return self.margin() > 0

    def __str__(self):
        word, sign = "ok" if self.holds() else "MISSED", ">" if self.is_least else "<"
        return f"{word:<7}{self.value:>9.4g} {sign} {self.bound:<7.4g}{self.unit:<7}{self.what}"


noted = []  # by the case that is running


def below(value, bound, unit, what):
    noted.append(Figure(what, value, bound, unit))


def above(value, bound, unit, what):
    noted.append(Figure(what, value, bound, unit, is_least=True))


def seconds(took, bound, what):
    below(took, bound, "s", what)


def memory(size, bound, what="memory grows by"):
    below(size / MB, bound / MB, "MB", what)


@contextlib.contextmanager
def within(bound, what):
    """Notes the seconds that the block takes."""
    began = time.monotonic()
    yield
    seconds(time.monotonic() - began, bound, what)


def memory_returns(growth, bound, what, patience=PATIENCE):
    """For memory that a node gives back a while later. `growth` is a function."""
    size = growth()

    def has_returned():
        nonlocal size
        size = growth()
        return size < bound

    if JUDGED:
        with contextlib.suppress(WireError):  # the figure shows the miss
            until(has_returned, what, patience)
    memory(size, bound, what)


def take():
    """Empties `noted`, and returns the worst figure of each name."""
    worst = {}
    for figure in noted:
        worst[figure.what] = min(figure, worst.get(figure.what, figure), key=Figure.margin)
    noted.clear()
    return list(worst.values())
