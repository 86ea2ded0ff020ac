"""Judges the bounds of time, CPU and memory that the tests only note (tests/wire/bounds.py).

It runs the cases marked @measured, one at a time, and prints each figure beside its bound. Use a
quiet machine. Exits with 1 if a bound is missed, or if a case fails or is skipped.
"""

import os
import pathlib
import re
import subprocess

from tests.bench.options import BadOptions, option
from tools import count_tests, test_targets
from tools.testbed import ROOT

OPTIONS = [
    option("word", "", "only the cases with this word in their names", nargs="?"),
    option("--all", False, "all cases with real nodes, because each bounds its peak of memory"),
    option("--build", f"{ROOT}/build", "the build directory that lists the tests"),
]


def programs(options):
    """Meson's entries for the files that have such cases."""
    wanted = r"\bmain\((\{\*\*)?globals\(\)" if options.all else r"(?m)^@(harness\.)?measured$"
    for test in test_targets.introspect(options.build, "tests"):
        match test["cmd"]:
            case [_python, file, _skald] if file.endswith(".py"):
                if re.search(wanted, pathlib.Path(file).read_text("utf-8")):
                    yield test


def run(test, options):
    """Prints what the program has measured, and returns its numbers of good and bad cases."""
    done = subprocess.run(
        [*test["cmd"][:2], options.skald, options.word],
        env={**os.environ, **test["env"], "SKALD_BOUNDS": "all" if options.all else "measured"},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    entry = {"name": test["name"], "result": "FAIL" if done.returncode else "OK"}
    entry["stdout"] = done.stdout
    passed, failed, skipped = count_tests.count(entry)
    skips = count_tests.unlisted_skips(entry, count_tests.allowed_skips()) if skipped else []
    lines = re.findall(r"(?m)^(?:bounds of |ok +\S+ [<>] |MISSED ).*", done.stdout)
    if failed or skips:
        lines = done.stdout.splitlines()
    if lines:
        print(f"== {test['name']}", *lines, sep="\n", flush=True)
    return passed, failed + len(skips)


def main(options):
    counts = [run(test, options) for test in programs(options)]
    passed, failed = (sum(column) for column in zip((0, 0), *counts, strict=True))
    if not passed + failed:
        raise BadOptions(f'no such case has "{options.word}" in its name')
    print(f"{passed} passed, {failed} failed")
    return int(failed > 0)
