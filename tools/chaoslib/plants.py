"""Planted faults: checks of Skald that a test build can switch off, to prove what is found.

    tools/chaos --plant list
    tools/chaos --plant all --minutes 2       each until it is found, at most five times 2 minutes

Guards are numbers of the files guards.h in kv/ and mqtt/, and of mqtt/state/process_guards.h.
"""

import copy
import os

from .skald import ROOT

TRIES = 5


class Plant:
    def __init__(self, what, lines, found_as, faults, workloads="W1,W2,W3,W4,W5,W6,W8"):
        self.what = what
        self.lines = lines  # fail points
        self.found_as = found_as  # any of these invariants
        self.faults = faults
        self.workloads = workloads


PLANTS = {
    "none": Plant("nothing: the control; a killed process loses what it has not synced",
                  ["power 1", "sync_ms 200"], (), "kills,outages"),
    "ack-before-sync": Plant(
        "changes are acknowledged before they are on disk, and all nodes lose power",
        # A fast disk would leave hardly anything to be lost.
        ["power 1", "sync_ms 200", "guard 8", "guard 9", "guard 10"],
        ("I1", "I7", "I4"), "outages"),
    "ack-before-quorum": Plant(
        # Otherwise the others have it a millisecond later.
        "the leader of a range acknowledges what no other node has",
        ["guard 45", "delay 2 50", "delay 3 50", "delay 4 50"],
        ("I1", "I7", "I4"), "kills,partitions/isolated,partitions/mute"),
    "no-fence": Plant(
        "a connection that has lost its session goes on with it", ["guard 208", "guard 501"],
        ("I6",), "kills,standstills"),
    "no-lease": Plant(
        "a node without a lease goes on matching publishes against its stale routes", ["guard 421"],
        ("I1", "I1c"), "partitions/isolated,partitions/deaf,standstills"),
    "lost-eviction": Plant(
        "a node never hears that another one has taken a session over", ["guard 241", "guard 232"],
        ("I6",), "partitions/link,kills"),
    "will-twice": Plant("a will stays with its session after it was published", ["guard 502"],
                        ("I8",), "kills,restarts"),
    "dead-member": Plant(
        "a member of a shared group that dies keeps the messages it has not finished",
        # Messages between loops take longer, so that a node dies with some that are not finished.
        ["guard 321", "delay 16 150", "delay 17 150"],
        ("I9", "I1"), "kills,standstills"),
    "retained-back": Plant(
        "old retained messages come back, from nodes that are behind or clients that repeat them",
        ["guard 112", "guard 113", "guard 503", "delay 4 120"], ("I4", "I5"), "kills,standstills"),
}


def show():
    for name, plant in PLANTS.items():
        print("%-18s %s (%s)" % (name, plant.what, " or ".join(plant.found_as) or "clean"))
    return 0


def plant(args, broker):
    """Before the first start."""
    lines = PLANTS[args.plant].lines if args.plant else []
    for node in getattr(broker, "nodes", [broker]) if lines else []:
        node.fail_points = lines


def prove(args, one_run):
    """Exit code 0: every planted fault was found under an invariant that it breaks."""
    names = list(PLANTS) if args.plant == "all" else args.plant.split(",")
    seed = args.seed or 1
    results = []
    for name in names:
        planted = PLANTS[name]
        mine = copy.copy(args)
        mine.plant, mine.workloads = name, planted.workloads
        mine.faults = planted.faults.split(",")
        mine.report = report_of(args.report, name, len(names) > 1)
        mine.has_links = "partitions" in planted.faults
        results.append((name, *search(mine, planted, seed, one_run)))
        outcome = "as it should be" if results[-1][1] else "NOT FOUND"
        print("== %s: %s" % (name, outcome), flush=True)
    print("\n%-18s %-10s %-12s %s" % ("planted", "found", "as", "runs"))
    for name, is_right, found, runs in results:
        print("%-18s %-10s %-12s %d of %g minutes" % (
            name, "yes" if is_right else "NO", ",".join(found) or "-", runs, args.minutes))
    return 0 if all(is_right for _, is_right, _, _ in results) else 1


def report_of(wanted, name, is_one_of_several):
    if not wanted:
        return os.path.join(ROOT, "build", "chaos", "planted-%s.html" % name)
    stem, extension = os.path.splitext(wanted)
    return "%s-%s%s" % (stem, name, extension) if is_one_of_several else wanted


def search(args, planted, seed, one_run):
    """(whether it came out as it should, invariants that were broken, runs)"""
    found = []
    for number in range(TRIES):
        print("\n== %s: %s" % (args.plant, planted.what), flush=True)
        args.checker_option = list(args.checker_option)
        _, summary = one_run(args, seed + number)
        tallies = summary["invariants"] if summary else {}
        found = [name for name, one in tallies.items() if one["violations"]]
        if not planted.found_as:
            return not found, found, 1
        if set(found) & set(planted.found_as):
            return True, found, number + 1
    return False, found, TRIES
