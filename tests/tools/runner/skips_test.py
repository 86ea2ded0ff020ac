"""Under `./dev test --all`, a skip fails unless tests/allowed_skips.toml names it."""

import contextlib
import io
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from tools import count_tests
from tools.testbed import ROOT

CASES = """
from tests.wire.harness import OWN, from_registries, have, main

@OWN
def test_runs():
    pass

@OWN
def test_lacks():
    have("no-such-program")

@OWN
@from_registries
def test_far():
    have("no-such-client")

raise SystemExit(main(globals()))
"""
UNIT_CASES = """
import unittest

class Cases(unittest.TestCase):
    def test_runs(self):
        pass

    def test_lacks(self):
        self.skipTest("no disk")

unittest.main()
"""
WHY = "no-such-program is not installed"
LISTED = {"a": {"lacks": WHY}}
BOOST = {
    "result": "OK",
    "stdout": "Running 2 test cases...\nskipped s/c: precondition failed: no disk\n",
    "stderr": "  1 test case out of 2 passed\n  1 test case out of 2 skipped\n",
}


def entry_of(program, *arguments, **variables):
    """Runs a program in Python, and returns what Meson would write into its log."""
    done = subprocess.run(
        [sys.executable, "-c", program, *arguments],
        cwd=ROOT,
        env={**os.environ, "SKALD_ALL_CLIENTS": "", **variables},
        capture_output=True,
        text=True,
        check=False,
    )
    result = {0: "OK", 77: "SKIP"}.get(done.returncode, "FAIL")
    return {"result": result, "stdout": done.stdout, "stderr": done.stderr}


@contextlib.contextmanager
def log_of(entry):
    """A build directory with the programs a, b and c. Program a has left `entry`; b has passed."""
    times = {"starttime": 0, "duration": 1}
    entries = [{"name": "skald:wire / a", **entry}, {"name": "b", "result": "OK"}]
    with tempfile.TemporaryDirectory() as build:
        log = pathlib.Path(build, "meson-logs", "testlog.json")
        known = pathlib.Path(build, "meson-info", "intro-tests.json")
        log.parent.mkdir()
        known.parent.mkdir()
        log.write_text("".join(json.dumps(one | times) + "\n" for one in entries))
        known.write_text(json.dumps([{"name": name} for name in "abc"]))
        yield log


def counted(entry, allowed, user=0, ci=""):
    """The exit code and the output of the count."""
    with (
        log_of(entry) as log,
        mock.patch("os.geteuid", return_value=user),
        mock.patch.dict(os.environ, CI=ci),
        contextlib.redirect_stdout(io.StringIO()) as out,
    ):
        return count_tests.main(log, allowed), out.getvalue()


class Skips(unittest.TestCase):
    wire = entry_of(CASES, "skald")

    def expect(self, count, failed, words=""):
        code, output = count
        self.assertEqual(code, int(failed > 0), output)
        self.assertRegex(output.splitlines()[-1], rf"^\d+ passed, {failed} failed$")
        self.assertIn(words, output)

    def test_every_kind_of_skip_fails_and_is_named(self):
        for entry, words in (
            (self.wire, f"a: lacks: {WHY}"),
            (BOOST, "a: s/c: precondition failed: no disk"),
            (entry_of("print('skipped all: no disk'); exit(77)"), "a: all: no disk"),
            (entry_of("exit(77)"), "a: a skip without a line"),
            (entry_of("print('1 passed, 0 failed, 1 skipped')"), "a: a skip without a line"),
            (entry_of(UNIT_CASES), "a: a skip without a line"),
            (entry_of(CASES, "skald", "no such word"), "a: it has run no case"),
        ):
            with self.subTest(words):
                self.expect(counted(entry, {}), 1, f"FAIL, skipped: {words}")
                self.expect(counted(entry, None), 0)

    def test_an_entry_admits_only_its_own_case_and_reason(self):
        self.expect(counted(self.wire, LISTED), 0)
        for allowed in ({"a": {"lacks": "another"}}, {"a": {"runs": WHY}}, {"c": {"lacks": WHY}}):
            self.expect(counted(self.wire, allowed), 1, f"a: lacks: {WHY}")

    def test_an_entry_needs_its_case(self):
        for stale in ({"a": {"lacks": WHY, "*": WHY}}, {"b": {"gone": WHY}}, {"d": {"lacks": WHY}}):
            self.expect(counted(self.wire, LISTED | stale), 1, "a case that does not exist")

    def test_a_run_of_some_suites_leaves_the_entries_of_others_alone(self):
        self.expect(counted(self.wire, LISTED | {"c": {"any": WHY}}), 0)

    def test_without_root_a_skip_fails_only_in_ci(self):
        self.expect(counted(self.wire, {}, user=1000), 0, f"a: lacks: {WHY}")
        self.expect(counted(self.wire, {}, user=1000, ci="true"), 1, f"a: lacks: {WHY}")

    def test_the_command_reads_the_list(self):
        with log_of(self.wire) as log:
            done = subprocess.run(
                [sys.executable, count_tests.__file__, log, "--all"],
                env={**os.environ, "CI": "true"},
                capture_output=True,
                text=True,
                check=False,
            )
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(f"FAIL, skipped: a: lacks: {WHY}", done.stdout)

    def test_a_case_of_other_registries_runs_only_for_their_command_and_may_not_skip(self):
        self.assertEqual(count_tests.count(self.wire), (1, 0, 1))
        entry = entry_of(CASES, "skald", "far", SKALD_ALL_CLIENTS="1")
        self.assertEqual((entry["result"], count_tests.count(entry)), ("FAIL", (0, 1, 0)))
        self.assertIn("far: no-such-client is not installed", entry["stdout"])

    def test_some_command_runs_every_wire_case(self):
        wire = pathlib.Path(ROOT, "tests/wire")
        in_meson = "".join(path.read_text() for path in wire.parent.rglob("meson.build"))
        by_clients = (wire / "clients/dev.sh").read_text()
        for path in wire.rglob("*_test.py"):
            is_in_meson = f"'{path.stem}'" in in_meson or f"/{path.name}'" in in_meson
            if not is_in_meson or "\n@from_registries\n" in path.read_text():
                self.assertIn(path.stem, by_clients)


if __name__ == "__main__":
    unittest.main()
