"""The command line of tools/chaos."""

import argparse

from tools.testbed import free_ports

from . import brokers, faults, growth

MIX = ("kills", "kills/brief", "standstills", "powerlosses", "restarts", "partitions/isolated",
       "partitions", "partitions/slow", "partitions/lossy", "outages", "transfers", "descriptors",
       "memory", "splits", "slowreaders", "slowdisks", "overloads",
       "replacements/rolling", "moves", "damages")
WORKLOADS = "W1,W2,W3,W4,W5,W6,W8"
HEALTHY = "W1,W3,W8"  # the clients of the others take over each other, and drop messages


def add_link_options(parser):
    add = parser.add_argument_group("links between Skald's nodes, in network namespaces; faults "
                                    "add to these conditions").add_argument
    add("--round-trip-ms", type=int, default=0, metavar="MS", help="between any two nodes")
    add("--loss", type=float, default=0, help="share of IP packets that is dropped, as 0.01")
    add("--rate-kbit", type=int, default=0, help="of each direction (default: no limit)")


def parser_of(doc):
    parser = argparse.ArgumentParser(prog="tools/chaos", description=doc,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--minutes", type=float, help="a campaign of random faults, with a report (default: 10)")
    add("--seed", type=int, help="decides faults and load (default: a random one, printed)")
    add("--workloads", help="of W1 publish and subscribe, W2 takeovers, W3 retained messages, W4 "
        "shared groups, W5 wills, W6 short lives, W8 new subscriptions, P probes of a cluster; "
        "default: all of these that fit. Only if named: W9 presence, W10 streams")
    add("--devices", type=int, default=50, help="of W9")
    add("--faults", help="of %s; one shape of partitions: partitions/link. Default: all that the "
        "broker allows" % ", ".join(faults.FAULTS))
    add("--nodes", type=int, help="of Skald (default: 3 with --minutes, else 1)")
    add("--report", help="where the page goes (default: build/chaos/seed-N.html)")
    add("--rate", type=int, help="publishes a second of W1; below 400 the clients of all workloads "
        "take longer pauses (default: 400 with --minutes, else 4000)")
    add("--min-acked", type=int, help="exit 3 below so many operations")
    add("--max-silence", type=float, help="exit 4 when clients of untroubled nodes got no answer "
        "for so many seconds (default: 10 with --minutes, else 2)")

    which = parser.add_argument_group("which broker (default: Skald, built by ./dev)")
    add = which.add_argument
    add("--skald", help="this program instead of one that is built")
    add("--release", help="another program of Skald: nodes start with it, and each start changes "
        "the program")
    add("--checker", help="this checker of histories instead of one that is built")
    add("--broker", choices=sorted(brokers.ADAPTERS), help="another broker that is installed here")
    add("--endpoints", help="HOST:PORT,...: nodes that run elsewhere, steered by these commands")
    for name, what in (("start", "starts a node"), ("kill", "ends it at once"),
                       ("stop", "ends it in order"), ("pause", "lets it stand still"),
                       ("resume", "lets it go on")):
        add("--%s-command" % name, metavar="CMD", help="%s; {n} is its number from 1 on, {host} "
            "and {port} its endpoint" % what)
    add("--not-promised", default="", help="I1,I8,...: invariants that the broker does not promise "
        "to keep; violations are listed and do not count")
    add("--avoid", default="", help="what the broker is known to do wrong without any fault, "
        "separated by commas: receive-maximum, clean-start-wills, takeover-wills, will-delays")
    add("--host", default="127.0.0.1")
    add("--port", type=int, help="the first of those that are used; default: any that are free")
    add("command", nargs="*", help="the command line of a broker that listens at --port")

    rounds = parser.add_argument_group("rounds instead of a campaign")
    add = rounds.add_argument
    add("--rounds", type=int, help="so many kills, or faults of workload P in turn")
    add("--round-seconds", type=float, default=2.0, help="mean length of a round")
    add("--growth", action="store_true", help="instead, one node gets two others, and two more; "
        "one is replaced, two die for good")
    add("--no-kill", action="store_true", help="the same rounds without faults")
    add("--settle-every", type=int, default=4, help="every n-th kill comes after all is drained")

    add_link_options(parser)

    rest = parser.add_argument_group("rarely needed")
    add = rest.add_argument
    add("--plant", help="switches checks of Skald off in a test build, to prove that this tool "
        "notices; 'list' shows them")
    add("--time-scale", type=int, default=1, help="of the nodes: cluster.time_scale")
    add("--login", help="tenant/user:password of another tenant, for W7")
    add("--sessions", choices=["all", "transient"], default="all",
        help="transient: no session outlives its connection")
    add("--kill-grace", type=float, default=10.0,
        help="seconds in which a restarted broker must end what a kill left")
    add("--history", help="where to keep the history (default: a temporary file)")
    add("--keep", action="store_true", help="keep the files of a clean run as well")
    add("--json", help="the checker's summary")
    add("--checker-option", action="append", default=[],
        help="passed on to the checker, as --checker-option=--weak-wills")
    return parser


def fits(name, args):
    """Whether this broker can be given the fault."""
    needs = faults.FAULTS[name.partition("/")[0]].needs
    if needs in ("cluster", "ctl"):
        return args.is_skald and args.nodes > 2
    if needs == "fail points":
        return False
    return not args.endpoints or getattr(args, brokers.COMMAND_OF.get(name, "none"), None)


def parse(doc):
    parser = parser_of(doc)
    args = parser.parse_args()
    if args.growth:
        args.rounds, args.nodes, args.no_kill = 1, growth.NODES, True
    if args.rounds is None and args.minutes is None:
        args.minutes = 10.0
    if args.rounds is not None and args.minutes is not None:
        parser.error("either --minutes or --rounds")
    args.is_skald = not (args.command or args.broker or args.endpoints)
    if bool(args.command) + bool(args.broker) + bool(args.endpoints) + bool(args.skald) > 1:
        parser.error("one of --skald, --broker, --endpoints and a command line")
    args.endpoints = [endpoint.rpartition(":") for endpoint in (args.endpoints or "").split(",")
                      if endpoint]
    if args.nodes is not None and args.nodes > 1 and not args.is_skald:
        parser.error("--nodes is for Skald")
    args.nodes = len(args.endpoints) or args.nodes or (3 if args.minutes and args.is_skald else 1)
    is_campaign = args.minutes is not None
    args.rate = args.rate or (400 if is_campaign else 4000)
    checks_problems = "problems" in (args.faults or "")
    if args.workloads is None and checks_problems:
        args.workloads = HEALTHY
    if args.workloads is None:
        args.workloads = WORKLOADS + (",P" if is_campaign and args.is_skald and args.nodes > 2
                                      else "")
    if args.max_silence is None:
        args.max_silence = 10.0 if is_campaign else 2.0
    if args.faults is None:
        args.faults = ",".join(name for name in MIX if fits(name, args)) if is_campaign else "kills"
    args.faults = [name for name in args.faults.split(",") if name]
    for name in args.faults:
        complaint = faults.explain(name)
        if complaint:
            parser.error(complaint)
    if {"W9", "W10"} & set(args.workloads.split(",")) and not args.is_skald:
        parser.error("--workloads W9 and W10 are for Skald")
    if "P" in args.workloads.split(",") and args.nodes < 3:
        parser.error("--workloads P needs --nodes 3")
    if checks_problems and ("P" in args.workloads.split(",") or args.nodes < 3):
        parser.error("--faults problems needs --nodes 3, and no workload P")
    args.takes_turns = checks_problems or "P" in args.workloads.split(",")
    if not is_campaign and not args.takes_turns and args.faults != ["kills"]:
        parser.error("--faults needs --minutes or --workloads P")
    if args.plant and args.plant != "list" and not args.is_skald:
        parser.error("--plant is for Skald")
    args.not_promised = {name: "as the command line says"
                         for name in args.not_promised.split(",") if name}
    args.is_distant = bool(args.round_trip_ms or args.loss or args.rate_kbit)
    if args.is_distant and (not args.is_skald or args.nodes < 2):
        parser.error("--round-trip-ms, --loss and --rate-kbit are for a cluster of Skald")
    if not 0 <= args.loss < 1:
        parser.error("--loss is a share: 0.01 means 1 %")
    args.has_links = checks_problems or any(name.startswith("partitions") for name in args.faults)
    if args.endpoints:
        args.ports = [int(port) for _, _, port in args.endpoints]
    elif args.command and args.port is None:
        parser.error("a command line needs the --port on which that broker listens")
    else:
        args.ports = [args.port] if args.command else free_ports(args.nodes, args.port)
    return args
