"""A small home runs for a year in virtual time, with three forgotten subscribers of `#` and some
sleeping devices. No publish is refused, and no device loses a message.

    year_test.py RUNNER
"""

import pathlib
import re
import subprocess
import sys
import tempfile

DAYS = 365
READINGS = 20  # of 4 KiB a day, so that the forgotten ones fill the disk in about two months
# The options of each forgotten subscriber. Two of them would never expire.
FORGOTTEN = {
    "scanner": "--version 3.1.1 --expiry 1",
    "app": "--expiry 0xffffffff",
    "laptop": "--expiry 0xffffffff",
}
# Each device wakes after so many days.
SLEEPERS = {"lock": 1, "valve": 7, "meter": 63, "boat": 182}


def wake(name):
    return [f"connect {name} --version 3.1.1 --expiry 1", "advance 1s", f"disconnect {name}"]


def script():
    yield from ["case a year", "start --disk 16MiB"]
    for name, options in FORGOTTEN.items():
        yield from [f"connect {name} {options}", f"subscribe {name} # --qos 1", f"drop {name}"]
    for name in SLEEPERS:
        connect, _, disconnect = wake(name)
        yield from [connect, f"subscribe {name} command/{name} --qos 1", disconnect]
    for day in range(1, DAYS + 1):
        yield from ["stop", "advance 1d", "start", "connect hub --version 3.1.1"]
        yield f"repeat {READINGS} publish hub reading x --qos 1 --size 4KiB &"
        yield from (f"publish hub command/{name} day{day} --qos 1 &" for name in SLEEPERS)
        yield from ["advance 3s", "ctl problems | grep -o '^[a-z]+ [a-z_]+ \"[a-z]*\"'"]
        for name, days in SLEEPERS.items():
            if day % days == 0 or day == DAYS:
                yield from wake(name)


def main(runner):
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "year.txt")
        file.write_text("".join(f"{line}\n" for line in script()))
        subprocess.run([runner, "--rewrite", file], check=True, stdout=subprocess.DEVNULL)
        output = file.read_text()
    days = output.split("advance 1d\n")[1:]

    def first_day(text):
        return next((day for day, part in enumerate(days, 1) if text in part), None)

    acks = f"hub <- PUBACK  ({READINGS + len(SLEEPERS)} times)"
    checks = {"no publish is refused": all(acks in day for day in days)}
    for name in SLEEPERS:
        got = re.findall(rf'{name} <- PUBLISH command/{name} "day(\d+)"', output)
        checks[f"{name} gets each command, in order"] = got == [str(n + 1) for n in range(DAYS)]
    for name in FORGOTTEN:
        warned, cut = first_day(f'backlog_grows "{name}"'), first_day(f'cut_off "{name}"')
        checks[f"{name} is named on day {warned}, and cut off on day {cut}"] = bool(
            warned and cut and warned + 7 <= cut
        )
    for name, holds in checks.items():
        print("ok  " if holds else "FAIL", name)
    passed = sum(checks.values())
    print(f"{passed} passed, {len(checks) - passed} failed")
    return passed != len(checks)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
