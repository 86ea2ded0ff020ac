"""A bound of time, CPU or memory fails `./dev bench bounds`, and never a test."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from tools.testbed import ROOT

CASES = """
from tests.wire import bounds
from tests.wire.harness import MB, OWN, Costs, have, main, measured

@OWN
@measured
def test_kept():
    bounds.seconds(1, 2, "a wait")
    bounds.above(3, 2, "/s", "a rate")
    bounds.memory_returns([MB, 9 * MB, 9 * MB].pop, 2 * MB, "a buffer")

@OWN
@measured
def test_missed_once():
    for took in (1, 3, 1):
        bounds.seconds(took, 2, "a wait")

@OWN
@measured
def test_missed_rate():
    bounds.above(1, 2, "/s", "a rate")

@OWN
def test_missed_peak():
    Costs.notes.append((40 * MB, 33 * MB, -1))

@OWN
@measured
def test_skipped():
    have("no-such-program")

@OWN
def test_wrong_without_mark():
    bounds.seconds(1, 2, "a wait")

@OWN
@measured
def test_wrong_without_bound():
    pass

raise SystemExit(main(globals()))
"""


def python(*arguments):
    done = subprocess.run(
        [sys.executable, *arguments],
        cwd=ROOT,
        env={**os.environ, "PYTHONPATH": ROOT},
        capture_output=True,
        text=True,
        check=False,
    )
    return done.returncode, " ".join((done.stdout + done.stderr).split())


class Bounds(unittest.TestCase):
    def setUp(self):
        self.build = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.build / "a_test.py"
        self.file.write_text(CASES)
        known = [{"name": "a", "cmd": [sys.executable, str(self.file), "skald"], "env": {}}]
        (self.build / "meson-info").mkdir()
        (self.build / "meson-info/intro-tests.json").write_text(json.dumps(known))

    def bench(self, *words):
        """These cases start no node, so any program will do for it."""
        return python(
            "-m", "tests.bench", "bounds", "--skald", sys.executable, "--build", self.build, *words
        )

    def expect(self, run, code, *texts):
        self.assertEqual(run[0], code, run[1])
        for text in texts:
            self.assertIn(text, run[1])

    def test_a_test_judges_no_bound(self):
        self.expect(python(self.file, "skald", "missed"), 0, "3 passed, 0 failed")

    def test_the_mark_must_be_true(self):
        self.expect(python(self.file, "skald", "wrong"), 1, "0 passed, 2 failed", "@measured")

    def test_the_benchmark_prints_each_figure_beside_its_bound(self):
        figures = ("ok 1 < 2 s a wait", "ok 3 > 2 /s a rate", "ok 1 < 2 MB a buffer")
        self.expect(self.bench("kept"), 0, *figures, "1 passed, 0 failed")

    def test_the_benchmark_fails_on_a_miss(self):
        figures = ("MISSED 3 < 2 s a wait", "MISSED 1 > 2 /s a rate")
        self.expect(self.bench("missed"), 1, *figures, "0 passed, 2 failed")

    def test_all_cases_bound_their_peak(self):
        self.expect(self.bench("peak", "--all"), 1, "MISSED 33 < 32 MB the peak")

    def test_the_benchmark_fails_if_it_has_not_measured(self):
        self.expect(self.bench("skipped"), 1, "no-such-program is not installed")
        self.expect(self.bench("peak"), 2, 'no such case has "peak"')


if __name__ == "__main__":
    unittest.main()
