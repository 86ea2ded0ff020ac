"""Runs ninja, says how long it will take, and shows progress by time.

Usage: python3 -m tools.build BUILD_DIR -j JOBS TARGET...
       python3 -m tools.build BUILD_DIR --record     after a build without ccache

Ninja counts files, but some of our units take a hundred times as long as others. build_times.txt
has the seconds of each unit on one machine. The units that are done tell how this machine
compares, and so the estimate improves.
"""
import argparse
import os
import queue
import re
import shutil
import subprocess
import sys
import threading
import time

TIMES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "build_times.txt")
UNLISTED_S = 3  # for a unit that the table lacks
TRUST_S = 60  # the table weighs as much as this much of measured compiling
QUIET_S = 20  # a shorter build shows no estimate
LINE_EVERY_S = 30  # if the output is no terminal
STATUS = "[step] "


def unit_of(text):
    """The name of the unit in a line of ninja's output or log, or None for another step."""
    found = re.search(r"([^/\s]+)\.p/(\S+)\.o\b", text)
    return found and (found[1] if "-unity" in found[2] else f"{found[1]}/{found[2]}")


def minutes(seconds):
    return f"{round(seconds / 60)} min" if seconds >= 90 else f"{max(1, round(seconds / 10))}0 s"


class Estimate:
    """The time that a build still needs. `planned` has the table's seconds for each unit."""

    def __init__(self, planned, jobs):
        self.planned, self.jobs = dict(planned), jobs
        self.expected = self.measured = 0  # seconds of the units that are done

    def done(self, unit, seconds):
        self.expected += self.planned.pop(unit, 0)
        self.measured += seconds

    def left(self, elapsed):
        """Seconds until the end. No unit runs on more than one core."""
        slowness = (self.measured + TRUST_S) / (self.expected + TRUST_S)
        units = [seconds * slowness for seconds in self.planned.values()]
        if not units:
            return 0
        cores = min(self.jobs, len(units))
        under_way = max(0, elapsed - self.measured / self.jobs)
        return max(max(sum(units) / cores, max(units)) - under_way, min(units) / 4)


def read_log(folder, offset=0):
    """{unit: seconds} of ninja's log from that offset on, and the log's size."""
    try:
        with open(os.path.join(folder, ".ninja_log"), "rb") as file:
            file.seek(offset)
            lines = file.read()
    except FileNotFoundError:
        return {}, 0
    lines = lines[:lines.rfind(b"\n") + 1]
    rows = [line.split("\t") for line in lines.decode().splitlines()]
    return ({unit_of(row[3]): (int(row[1]) - int(row[0])) / 1000
             for row in rows if len(row) > 3 and unit_of(row[3])}, offset + len(lines))


def record(folder):
    if not read_log(folder)[0] or plan(["ninja", "-C", folder, "all"]):
        sys.exit(f"{folder} has no complete build; run `./dev test --all` first")
    with open(TIMES, "w", encoding="utf-8") as file:
        file.write("# Seconds to compile each unit; see build.py.\n")
        file.writelines(f"{unit} {seconds:.0f}\n" for unit, seconds in
                        sorted(read_log(folder)[0].items()) if seconds > UNLISTED_S)


def plan(ninja):
    """The table's seconds for each unit that the command would compile."""
    with open(TIMES, encoding="utf-8") as file:
        table = dict(line.split() for line in file if not line.startswith("#"))
    steps = subprocess.run([*ninja, "-n"], stdout=subprocess.PIPE, text=True, check=False)
    if steps.returncode:
        sys.exit(steps.returncode)  # ninja has said why
    units = filter(None, map(unit_of, steps.stdout.splitlines()))
    return {unit: float(table.get(unit, UNLISTED_S)) for unit in units}


class Progress:
    """One line that is redrawn on a terminal; elsewhere, a new line now and then."""

    def __init__(self):
        self.on_terminal = sys.stdout.isatty()
        self.percent = self.shown_at = 0

    def show(self, elapsed, left):
        self.percent = max(self.percent, min(99, int(100 * elapsed / (elapsed + left + 1))))
        text = f"== {self.percent:2} %, about {minutes(left)} left"
        if self.on_terminal:
            print("\r" + text[:shutil.get_terminal_size().columns - 1] + "\033[K", end="",
                  flush=True)
        elif elapsed - self.shown_at >= LINE_EVERY_S:
            self.shown_at = elapsed
            print(text, flush=True)

    def write(self, line):
        print(("\r\033[K" if self.on_terminal else "") + line, end="", flush=True)


def lines_of(process):
    """Each line of the output, and None for each second without one."""
    lines = queue.Queue()

    def read():
        for line in process.stdout:
            lines.put(line)
        lines.put("")
    threading.Thread(target=read, daemon=True).start()
    while True:
        try:
            if not (line := lines.get(timeout=1)):
                return
            yield line
        except queue.Empty:
            yield None


def build(folder, jobs, targets):
    ninja = ["ninja", "-C", folder, f"-j{jobs}", *targets]
    jobs = min(jobs or sys.maxsize, len(os.sched_getaffinity(0)))  # to ninja, 0 means no limit
    estimate = Estimate(plan(ninja), jobs)
    if estimate.left(0) < QUIET_S:
        return subprocess.call(ninja)
    print(f"== compiling takes about {minutes(estimate.left(0))} on {jobs} "
          f"{'core' if jobs == 1 else 'cores'}; later builds repeat only what has changed",
          flush=True)
    progress, began, offset = Progress(), time.monotonic(), read_log(folder)[1]
    with subprocess.Popen(ninja, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          errors="replace", env={**os.environ, "NINJA_STATUS": STATUS}) as process:
        for line in lines_of(process):
            if line and not line.startswith((STATUS, "ninja: Entering")):
                progress.write(line)
            units, offset = read_log(folder, offset)
            for unit, seconds in units.items():
                estimate.done(unit, seconds)
            elapsed = time.monotonic() - began
            progress.show(elapsed, estimate.left(elapsed))
    if process.returncode == 0:
        progress.write(f"== built in {minutes(time.monotonic() - began)}\n")
    return process.returncode


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("folder")
    parser.add_argument("-j", type=int, default=1)
    parser.add_argument("--record", action="store_true")
    parser.add_argument("targets", nargs="*")
    options = parser.parse_intermixed_args()
    if options.record:
        return record(options.folder)
    try:
        return build(options.folder, options.j, options.targets)
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main())
