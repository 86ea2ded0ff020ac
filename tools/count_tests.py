"""Prints where the time of the tests went, and then `N passed, N failed`, the last line of
./dev test. It reads Meson's log in JSON, and writes all times into times.txt beside it.

A Boost.Test executable counts its cases (it reports them under BOOST_TEST_REPORT_LEVEL=short), a
script its own `N passed, N failed` line, anything else counts as one by its exit code. A test that
ends badly without having counted a failure (a crash, a time-out) adds one failed.

With --all, as by `./dev test --all`, a skip counts as failed unless tests/allowed_skips.toml names
it. Many cases need root, so outside CI the skips of other users are only named.
"""
import json
import os
import re
import sys
import tomllib

BOOST = re.compile(r"^ +(\d+) test cases? out of \d+ (passed|failed|skipped)", re.M)
SCRIPT = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$", re.M)
PROGRAM_CPU = re.compile(r"program CPU: ([\d.]+) s user, ([\d.]+) s system$", re.M)  # tools/timed
CASE_TIME = re.compile(r"^case took ([\d.]+) s, CPU ([\d.]+) s: (.*)$", re.M)  # the wire harness
FAILURE = re.compile(r"^failed (\S+)\nTraceback.*\n((?: .*\n)*)(.*)", re.M)  # likewise
UNITTEST = re.compile(r"^Ran (\d+) tests? in .*\n\nOK \(.*skipped=(\d+)", re.M)
SKIP = re.compile(r"^skipped (.+?): (.*)$", re.M)  # the wire harness, and tests/main.cc
ALLOWED = os.path.join(os.path.dirname(__file__), "..", "tests", "allowed_skips.toml")
SHOWN = 10


def name_of(test):
    return test.get("name", "the test runner").split(" / ")[-1]


def output_of(test):
    return (test.get("stdout") or "") + "\n" + (test.get("stderr") or "")


def count(test):
    """(passed, failed, skipped) of one entry of the log."""
    output = output_of(test)
    sums = {"passed": 0, "failed": 0, "skipped": 0}
    boost, script = BOOST.findall(output), SCRIPT.findall(output)
    if boost:
        for number, what in boost:
            sums[what] += int(number)
    elif script:
        passed, failed, skipped = script[-1]
        sums = {"passed": int(passed), "failed": int(failed), "skipped": int(skipped or 0)}
    elif found := UNITTEST.search(output):
        sums.update(passed=int(found[1]) - int(found[2]), skipped=int(found[2]))
    elif test["result"] == "OK":
        sums["passed"] = 1
    if test["result"] == "SKIP" and sums["skipped"] == 0:
        sums["skipped"] = 1
    if test["result"] not in ("OK", "SKIP") and sums["failed"] == 0:
        sums["failed"] = 1
    return sums["passed"], sums["failed"], sums["skipped"]


def allowed_skips(path=ALLOWED):
    """{program: {case: reason}}"""
    with open(path, "rb") as file:
        return tomllib.load(file)


def unlisted_skips(test, allowed):
    """A line for each skip of one entry of the log that `allowed` does not name."""
    program, (passed, failed, skipped) = name_of(test), count(test)
    if not passed + failed + skipped:
        return [f"{program}: it has run no case"]
    named = SKIP.findall(output_of(test))[:skipped]
    unnamed = f'{program}: a skip without a line "skipped CASE: REASON"; see its output in the log'
    return [f"{program}: {case}: {why}" for case, why in named
            if allowed.get(program, {}).get(case) != why] + [unnamed] * (skipped - len(named))


def stale_entries(tests, allowed, log):
    """A line for each entry of `allowed` whose case is gone. The log may have only some programs,
    so Meson's own list tells which programs exist."""
    with open(os.path.join(os.path.dirname(log), "..", "meson-info", "intro-tests.json"),
              encoding="utf-8") as file:
        programs = {test["name"] for test in json.load(file)}
    ran = {name_of(test): {found[-1] for found in CASE_TIME.findall(output_of(test))} |
           {case for case, _ in SKIP.findall(output_of(test))}
           for test in tests if test["result"] in ("OK", "SKIP")}
    return [f"{program}: {case}" for program, cases in allowed.items() for case in cases
            if program not in programs or case not in ran.get(program, cases)]


def judge_skips(tests, allowed, log):
    """Prints the skips that are not allowed, and the stale entries. Returns how many fail."""
    is_strict = os.geteuid() == 0 or bool(os.environ.get("CI"))
    unlisted = [line for test in tests for line in unlisted_skips(test, allowed)]
    stale = stale_entries(tests, allowed, log)
    for line in unlisted:
        print(f"FAIL, skipped: {line}" if is_strict else f"skipped, which fails as root: {line}")
    for line in stale:
        print(f"FAIL, tests/allowed_skips.toml names a case that does not exist: {line}")
    return len(unlisted) * is_strict + len(stale)


def print_times(tests, path):
    programs, cases = [], []
    for test in tests:
        name = name_of(test)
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


def main(path, allowed=None):
    """`allowed`: the only skips that do not fail, or None for any."""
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
    if allowed is not None:
        failed += judge_skips(tests, allowed, path)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], allowed_skips() if sys.argv[2:] == ["--all"] else None))
