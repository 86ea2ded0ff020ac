"""Prints where the time of the tests went, and then `N passed, N failed`, the last line of
./dev test. It reads Meson's log in JSON, and writes all times into times.txt beside it.

A Boost.Test executable counts its cases (it reports them under BOOST_TEST_REPORT_LEVEL=short), a
script its own `N passed, N failed` line, anything else counts as one by its exit code. A test that
ends badly without having counted a failure (a crash, a time-out) adds one failed.
"""
import json
import os
import re
import sys

BOOST = re.compile(r"^ +(\d+) test cases? out of \d+ (passed|failed|skipped)", re.M)
SCRIPT = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$", re.M)
PROGRAM_CPU = re.compile(r"program CPU: ([\d.]+) s user, ([\d.]+) s system$", re.M)  # tools/timed
CASE_TIME = re.compile(r"^case took ([\d.]+) s, CPU ([\d.]+) s: (.*)$", re.M)  # the wire harness
FAILURE = re.compile(r"^failed (\S+)\nTraceback.*\n((?: .*\n)*)(.*)", re.M)  # likewise
SHOWN = 10


def count(test):
    """(passed, failed, skipped) of one entry of the log."""
    output = (test.get("stdout") or "") + "\n" + (test.get("stderr") or "")
    sums = {"passed": 0, "failed": 0, "skipped": 0}
    boost, script = BOOST.findall(output), SCRIPT.findall(output)
    if boost:
        for number, what in boost:
            sums[what] += int(number)
    elif script:
        passed, failed, skipped = script[-1]
        sums = {"passed": int(passed), "failed": int(failed), "skipped": int(skipped or 0)}
    elif test["result"] == "SKIP":
        sums["skipped"] = 1
    elif test["result"] == "OK":
        sums["passed"] = 1
    if test["result"] not in ("OK", "SKIP") and sums["failed"] == 0:
        sums["failed"] = 1
    return sums["passed"], sums["failed"], sums["skipped"]


def print_times(tests, path):
    programs, cases = [], []
    for test in tests:
        name = test["name"].split(" / ")[-1]
        cpu = sum(float(part) for both in PROGRAM_CPU.findall(test.get("stderr") or "")
                  for part in both)
        programs.append((cpu, test["duration"], name))
        cases += [(float(cpu), float(wall), f"{name}: {case}")
                  for wall, cpu, case in CASE_TIME.findall(test.get("stdout") or "")]
    with open(path, "w", encoding="utf-8") as file:
        for title, rows, column in (("programs by CPU", programs, 0), ("cases by CPU", cases, 0),
                                    ("cases by wall time", cases, 1)):
            lines = [f"  CPU s  wall s  {title}"] + [
                f"{cpu:7.1f} {wall:7.1f}  {name}"
                for cpu, wall, name in sorted(rows, key=lambda row: -row[column])]
            if rows:
                print(*lines, sep="\n", file=file)
                print(*lines[:1 + SHOWN], sep="\n")
    began = min(test["starttime"] for test in tests)
    ended = max(test["starttime"] + test["duration"] for test in tests)
    print(f"{len(tests)} programs took {ended - began:.0f} s, and "
          f"{sum(row[0] for row in programs):.0f} s of CPU; {path} has all times")


def main(path):
    try:
        with open(path, encoding="utf-8") as log:
            tests = [json.loads(line) for line in log if line.strip()]
        if tests:
            print_times(tests, os.path.join(os.path.dirname(path), "times.txt"))
    except OSError as error:
        print(f"no test has run: {error}")
        tests = [{"result": "ERROR"}]
    for test in tests:
        if test["result"] not in ("OK", "SKIP"):
            print(f"{test['result']}: {test.get('name', 'the test runner')}")
            for case, frames, error in FAILURE.findall(test.get("stdout") or "")[:3]:
                lines = re.findall(r'_test.py", line (\d+)', frames)
                print(f"  {case}, line {', '.join(lines)}: {error[:300]}")
        elif count(test)[1]:  # meson has shown nothing of it
            print(f"{test.get('stdout') or ''}FAIL, but with exit code 0: {test['name']}")
    passed, failed, skipped = (sum(column) for column in zip((0, 0, 0), *map(count, tests)))
    if skipped:
        print(f"{skipped} skipped: what they need is not here" +
              (", or they are slow" if os.environ.get("SKALD_QUICK") else ""))
    print(f"{passed} passed, {failed} failed")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
