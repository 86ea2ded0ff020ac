"""Whether all held, and whether enough was done to say so."""

import json
import os
import subprocess

CLEAN, VIOLATIONS, FAILED, TOO_LITTLE, COMPLAINTS = range(5)

# (workload, what it must have done once a round; in a campaign 20 times a minute)
WANTED = (("W1", "publishes"), ("W1", "deliveries"), ("W2", "takeovers"), ("W3", "retained writes"),
          ("W3", "scans"), ("W5", "wills"), ("W8", "new subscriptions"), ("P", "publishes"),
          ("P", "wills"), ("W9", "watched connects"), ("W10", "replayed messages"))
JUDGED = (("W1", "I1"), ("W1", "I2"), ("W1", "I3"), ("W3", "I4"), ("W4", "I9"), ("W5", "I8"),
          ("P", "I1"), ("P", "I2"), ("P", "I8"), ("W9", "I14"))
SPARING = tuple("partitions/" + shape for shape in ("link", "half a link", "slow", "lossy"))
FAULTS_A_MINUTE = 2
ACKED_A_MINUTE = 1000


def rounds_of(args):
    return args.rounds if args.rounds is not None else max(1, int(args.minutes * 20))


def least(args, workload, what):
    """How often it must have been done, or judged."""
    # The probes' wills fall due when a node is lost, and some shapes of partitions lose none.
    spares_nodes = all(name in SPARING for name in args.faults)
    return 1 if workload == "P" and what in ("wills", "I8") and spares_nodes else rounds_of(args)


def too_little(args, world):
    """A run in which little happened proves little. What was missing, a line each."""
    chosen = args.workloads.split(",")
    wanted = {"drained": 1}
    for name, what in WANTED:
        if name in chosen:
            wanted[what] = max(wanted.get(what, 0), least(args, name, what))
    kinds = {name.partition("/")[0] for name in args.faults}
    min_acked = args.min_acked or 0
    missing = []
    if args.minutes:
        min_acked = min_acked or int(args.minutes * ACKED_A_MINUTE)
        done = sum(world.counts.get(kind, 0) for kind in kinds)
        faults = int(max(args.minutes - 1, 0.5) * FAULTS_A_MINUTE)
        if done < faults:
            missing.append("faults: %d of %d" % (done, faults))
        if done >= len(args.faults):
            wanted.update({kind: 1 for kind in kinds})
    elif not args.no_kill:
        for name in args.faults:
            wanted[name.partition("/")[0]] = args.rounds // len(args.faults)
    missing += ["%s: %d of %d" % (what, world.counts.get(what, 0), n)
                for what, n in wanted.items() if world.counts.get(what, 0) < n]
    if world.history.acked < min_acked:
        missing.append("acked operations: %d of %d" % (world.history.acked, min_acked))
    return missing


def check(args, path, folder):
    """The checker's exit code and its summary."""
    summary = args.json or os.path.join(folder, "checker.json")
    command = [args.checker, "--kill-grace-ms", str(int(args.kill_grace * 1000)), "--json", summary]
    chosen = args.workloads.split(",")
    for name, requirement in JUDGED:
        if name in chosen:
            command += ["--require", "%s=%d" % (requirement, least(args, name, requirement))]
    code = subprocess.run(command + args.checker_option + [path], check=False).returncode
    try:
        with open(summary, encoding="utf-8") as file:
            return code, json.load(file)
    except (OSError, ValueError):
        return code, None


def broken(summary, not_promised):
    """Violations of what the broker promises."""
    return sum(tally["violations"] for name, tally in summary["invariants"].items()
               if name not in not_promised)
