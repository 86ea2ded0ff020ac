"""Skald's own nodes: which program, with which configuration, and `skald ctl`."""

import asyncio
import contextlib
import datetime
import glob
import itertools
import json
import logging
import os
import re
import subprocess
import time

from tools.testbed import ROOT, Node, NodeConfig, free_ports
from tools.testbed.links import Links

from . import streams
from .nodes import Broker, RunFailed

TENANT = "other/canary"
SILENT = re.compile(r"^(\S+)Z warning cluster: lost .*: (?:the connection is broken|it has not "
                    r"answered)", re.M)

# It complains when a process that was killed has been waited for by kill() itself.
logging.getLogger("asyncio").setLevel(logging.ERROR)


def build(has_fail_points=False):
    """Builds the node and the checker; returns their paths."""
    what = "fail-points" if has_fail_points else "node"
    print("building Skald and the checker (./dev chaos-build %s); the first time takes minutes"
          % what, flush=True)
    done = subprocess.run([os.path.join(ROOT, "dev"), "chaos-build", what], check=False)
    if done.returncode:
        raise RunFailed("./dev chaos-build has failed. With --skald PROGRAM and --checker PROGRAM "
                        "nothing is built.")
    folder = "build-fail" if has_fail_points else "build"
    return (os.path.join(ROOT, folder, "skald"), os.path.join(ROOT, "build/tests/chaos/checker"))


def slow_disk_beside(checker):
    for folder in (os.path.dirname(checker), os.path.join(ROOT, "build", "tests", "chaos")):
        library = os.path.abspath(os.path.join(folder, "..", "wire", "slow_disk.so"))
        if os.path.exists(library):
            return library
    raise RunFailed("the fault slowdisks needs %s: ./dev chaos-build" % library)


def silences(folder):
    """Options of the checker: when nodes lost each other, as their logs say. On a busy machine that
    happens without any fault of ours, and then a second member may get a message of a group."""
    ahead = time.time() - time.monotonic()  # of the history's clock
    options = []
    for path in sorted(glob.glob(os.path.join(folder, "node*.log"))):
        with open(path, encoding="utf-8", errors="replace") as file:
            for when in SILENT.findall(file.read()):
                at = datetime.datetime.fromisoformat(when + "+00:00").timestamp() - ahead
                options += ["--silence", "%d-%d" % ((at - 1) * 1e6, (at + 1) * 1e6)]
    return options


class SkaldNode(Broker):
    """`release`: another program of Skald, for a rolling upgrade. The node starts with it, and
    changes the program with each start. `host`: of a Network; None: this machine."""

    def __init__(self, program, config, address, release=None, host=None):
        super().__init__(None, address, os.path.join(config.folder, config.name + ".log"))
        self.config, self.data, self.program = config, config.data, program
        self.programs = itertools.cycle([release or program, program])
        self.host = host
        self.env = {}  # further settings, by their keys
        self.slow_disk = None  # the library that slow_down() needs

    def slow_down(self, milliseconds):
        """Each sync takes so much longer from now on."""
        with open(self.data + ".sync_ms", "w", encoding="ascii") as file:
            file.write(str(milliseconds))

    def launch(self, **options):
        self.program = next(self.programs)
        if self.slow_disk:
            options["environment"].update(
                LD_PRELOAD=self.slow_disk, SLOW_DISK_FILE=self.data + ".sync_ms",
                ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")
        options.update(program=self.program, as_configured=True, wait=False, env=self.env)
        arguments = ("--config", self.config.path)
        if not self.host:
            return Node(arguments=(*arguments, "--port", str(self.address[1])), **options)
        self.env["cluster.trusted_network"] = "true"
        with self.host.entered():
            return Node(arguments=arguments, **options)

    async def _ctl(self, *words, is_verdict=False, patience=5):
        """What it prints; None when it fails, perhaps because the node is in trouble.
        `is_verdict`: its exit code tells of the cluster, and not of a failure."""
        with open(f"{self.log_path}.ctl", "ab") as errors:  # beside the node's log
            process = await asyncio.create_subprocess_exec(
                self.program, "ctl", "--data", self.data, *words,
                stdin=asyncio.subprocess.DEVNULL, stdout=asyncio.subprocess.PIPE, stderr=errors)
        try:
            out, _ = await asyncio.wait_for(process.communicate(), patience)
        except (asyncio.TimeoutError, asyncio.CancelledError) as error:
            with contextlib.suppress(ProcessLookupError):  # it has ended at the last moment
                process.kill()
            await process.communicate()
            if isinstance(error, asyncio.CancelledError):
                raise
            return None
        return None if process.returncode and not is_verdict else out

    async def ask(self, what, **options):
        """The JSON of `skald ctl WHAT`, or None."""
        out = await self._ctl("--json", what, **options)
        return json.loads(out) if out else None

    async def tell(self, *words, **options):
        """Whether it was done."""
        return await self._ctl(*words, **options) is not None

    @contextlib.asynccontextmanager
    async def failing(self, point):
        """One more fail point for a while, beside those that are planted."""
        planted = self.fail_points
        try:
            await self._set_fail_points([*planted, point])
            yield
        finally:
            await self._set_fail_points(planted)

    async def _set_fail_points(self, points):
        """At once, and for its next start. A node that begins anew does not answer for a moment."""
        self.fail_points = points
        deadline = time.monotonic() + 30
        while self.process.poll() is None and not await self.tell("fail", *points):
            if time.monotonic() > deadline:
                raise RunFailed("`skald ctl fail` has failed for 30 s: is this a test build?")
            await asyncio.sleep(0.1)


def prepare(args, folder, network_hosts=None):
    """The nodes, not started, and the ports on which they hear each other; also fills in the login
    of the second tenant."""
    account = subprocess.run(
        [args.skald, "passwd", TENANT, "--memory", "64", "--passes", "1", "--stdin"],
        input="sesame\n", stdout=subprocess.PIPE, check=True, universal_newlines=True).stdout
    if "W9" in args.workloads.split(","):
        account += '[tenant.default]\npresence = "state"\n'
    if "W10" in args.workloads.split(","):
        account += streams.TABLES
    args.login = TENANT + ":sesame"
    args.checker_option += ["--strict"] if args.nodes == 1 else ["--weak-transients", "--one-copy"]
    peers = free_ports(args.nodes, args.port and args.port + args.nodes)
    hosts = [Links.HOSTS[number] if args.has_links else args.host for number in range(args.nodes)]
    if network_hosts:
        hosts = [host.address for host in network_hosts]
    seeds = ["%s:%d" % one for one in zip(hosts, peers)][:1 if args.growth else None]
    nodes = []
    for index, port in enumerate(args.ports):
        config = NodeConfig(folder, index + 1, port=None, peer_port=peers[index], host=hosts[index],
                            bind=args.host, seeds=seeds if args.nodes > 1 else None,
                            preamble="[mqtt]\nallow_anonymous = true\n%s\n" % account)
        host = network_hosts and network_hosts[index]
        if host:
            config.port, config.bind = port, host.address
        config.write()
        if args.time_scale != 1:
            with open(config.path, "a", encoding="ascii") as file:
                file.write("time_scale = %d\n" % args.time_scale)
        nodes.append(SkaldNode(args.skald, config, (config.bind, port), args.release, host))
        if any(name.startswith(("slowdisks", "problems")) for name in args.faults):
            nodes[-1].slow_disk = slow_disk_beside(args.checker)
        if any(name.startswith("damages") for name in args.faults):
            nodes[-1].env["node.rebuilds_per_day"] = 86_400
    return nodes, peers
