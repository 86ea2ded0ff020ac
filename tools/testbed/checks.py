"""Expectations, and waits with a deadline."""
import sys
import time

PATIENCE = 20  # seconds that something expected may take on a loaded machine
READY = 3 * PATIENCE  # for a start, an election or a move of a range
LONG = 6 * PATIENCE  # for waits that span several timeouts


class WireError(Exception):
    """The broker did not do what the test expects."""


class Skip(Exception):
    """What a case needs is not there."""


def check(condition, what):
    if not condition:
        raise WireError(what)


def equal(got, wanted, what=""):
    check(got == wanted, f"{what}: got {got!r}, expected {wanted!r}")


def until(condition, what, patience=PATIENCE):
    """Polls for something that the broker does not announce on a socket, and returns it. A wait
    that nearly fails is noted in the test's log, because it will fail on a slower machine.
    """
    began, waited = time.monotonic(), 0
    while not (result := condition()):
        waited = time.monotonic() - began
        check(waited < patience, f"not within {patience} s: {what}")
        time.sleep(min(0.01 + waited / 10, 0.15))  # many conditions run a command
    if waited > patience / 2:
        print(f"waited {waited:.0f} of {patience} s: {what}", file=sys.stderr)
    return result


def elapse(seconds):
    """Lets time pass, for cases about time itself (an expiry, a delay, a timeout) and for those in
    which nothing may happen meanwhile. What does happen is waited for: by until(), or on a socket.
    """
    time.sleep(seconds)
