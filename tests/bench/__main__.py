"""Runs a benchmark: python3 -m tests.bench [NAME] [OPTION...]. Without a name it is `compare`.

A benchmark is a module of this folder. Its text is the help, and OPTIONS lists what it takes
besides the program. The runner sets Node.program, then calls main(options), or SCENES, or PARTS.
"""
import argparse
import collections
import importlib
import sys

from tests.bench.options import BadOptions, executable, option
from tools.testbed import Node, Skip


def run_main(module, options):
    return module.main(options)


def run_parts(module, options):
    """A part returns whether it has met its targets. All run, even after a miss."""
    return int(not all([module.PARTS[name](options) for name in options.parts]))


def run_scenes(module, options):
    """A scene yields figures, each with whether it meets its gate."""
    if unknown := set(options.scenes) - set(module.SCENES):
        raise BadOptions(f"no such scene: {', '.join(unknown)}")
    missed = False
    for name in options.scenes or module.SCENES:
        for figure, holds in module.SCENES[name](options):
            word = {None: "", True: "ok", False: "MISSED"}[holds]
            print(f"{name:<8} {word:<7} {figure}", flush=True)
            missed |= holds is False
    return int(missed)


# `run` returns the exit code. `program` is the option that names the build to measure.
Benchmark = collections.namedtuple("Benchmark", "module run program",
                                   defaults=(run_main, "--skald"))
BENCHMARKS = {
    "api": Benchmark("backends", run_parts),
    "cluster": Benchmark("across"),
    "delayed": Benchmark("delayed", run_parts),
    "drain": Benchmark("drain", run_scenes),
    **{name: Benchmark(name, run_scenes) for name in (
        "large", "many", "queues", "rights", "streams")},
    **{name: Benchmark(name, program="--program") for name in ("ended", "expired", "scale")},
    **{name: Benchmark(name) for name in (
        "bounds", "compare", "distance", "fleet", "fleet_returns", "idle", "inboxes",
        "instructions", "logins", "looking", "noisy", "operations", "peers", "presence", "receipts",
        "retained", "shapes", "sizes", "sizing", "split", "stalls", "start", "storm", "tls",
        "users", "weather", "window", "zones")},
}


def main(words):
    name = words.pop(0) if words and words[0] in BENCHMARKS else ""
    benchmark = BENCHMARKS[name or "compare"]
    module = importlib.import_module(f"tests.bench.{benchmark.module}")
    parser = argparse.ArgumentParser(prog=f"./dev bench {name}".strip(), description=module.__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument(benchmark.program, type=executable, default=Node.program, dest="skald",
                        metavar=benchmark.program[2:].upper())
    declared = list(module.OPTIONS)
    if benchmark.run is run_scenes:
        declared.append(option("scenes", [], "all, if none is named", nargs="*", metavar="SCENE"))
        declared.append(option("--scale", 1, "of the work; gates stay", type=float))
    for flag, details in declared:
        parser.add_argument(flag, **details)
    options = parser.parse_args(words)
    Node.program = options.skald
    try:
        return benchmark.run(module, options)
    except BadOptions as why:
        parser.error(str(why))
    except Skip as why:
        return str(why)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
