"""Brokers other than Skald: one that is installed here, a command line, or nodes that run elsewhere
and are steered by commands.

What a broker does not promise is not held against it: an adapter adds to args.not_promised,
args.avoid and args.checker_option what its documentation excludes.
"""

import asyncio
import getpass
import os
import shutil
import subprocess
import time

from .nodes import Broker, RunFailed

# Which command a fault needs of nodes that run elsewhere.
COMMAND_OF = {"kills": "kill_command", "outages": "kill_command", "restarts": "stop_command",
              "standstills": "pause_command"}
SNAPSHOTS = "kept in snapshots, so a crash loses what came after the last one"


def mosquitto(args, folder):
    """With persistence, a snapshot each second, and no limit at which it drops messages."""
    program = shutil.which("mosquitto") or shutil.which("mosquitto", path="/usr/sbin")
    if program is None:
        raise RunFailed("mosquitto is not installed")
    config = os.path.join(folder, "mosquitto.conf")
    with open(config, "w", encoding="ascii") as file:
        file.write("listener %d %s\nallow_anonymous true\nuser %s\npersistence true\n"
                   "persistence_location %s/\nautosave_interval 1\nmax_queued_messages 0\n"
                   "max_inflight_messages 0\n" % (args.ports[0], args.host, getpass.getuser(),
                                                  folder))
    args.avoid += ",receive-maximum,clean-start-wills,takeover-wills,will-delays"
    args.checker_option += ["--promise-at-pubcomp", "--weak-wills", "--weak-groups"]
    if {"kills", "outages"} & set(args.faults):
        for invariant in ("I1", "I2", "I3", "I4", "I5", "I7", "I8", "I13"):
            args.not_promised.setdefault(invariant, SNAPSHOTS)
    return [Broker([program, "-c", config], (args.host, args.ports[0]),
                   os.path.join(folder, "mosquitto.log"))]


ADAPTERS = {"mosquitto": mosquitto}


class DistantNode:
    """A node that runs elsewhere. It is taken to be up before the run begins, unless there is a
    command that starts it."""

    def __init__(self, args, number, endpoint):
        self.address = (endpoint[0], int(endpoint[2]))
        self.commands = {what: getattr(args, what + "_command") for what in
                         ("start", "kill", "stop", "pause", "resume")}
        self.words = {"n": number, "host": endpoint[0], "port": endpoint[2]}
        self.name = ""
        self.is_up = False
        self.restart_times = []

    async def _do(self, what):
        command = self.commands[what]
        if not command:
            return
        process = await asyncio.create_subprocess_shell(
            command.format(**self.words), stdin=subprocess.DEVNULL)
        if await process.wait():
            raise RunFailed("%s has failed" % command.format(**self.words))

    async def start(self, history):
        began = time.monotonic()
        await self._do("start")
        await self.serves(began, 120)
        history.log("up" + self.name)
        self.is_up = True
        self.restart_times.append(time.monotonic() - began)

    async def serves(self, since, patience):
        await Broker.wait_until_served(self.address, since, patience, lambda: None)

    async def kill(self, history):
        self.is_up = False
        history.log("kill" + self.name)
        await self._do("kill")

    async def stop(self, history):
        self.is_up = False
        history.log("stop" + self.name)
        await self._do("stop")

    async def pause(self):
        await self._do("pause")

    async def resume(self):
        await self._do("resume")

    def has_died(self):
        return False

    def terminate(self):
        """Left as it is."""

    end = terminate


def prepare(args, folder):
    """The nodes of the broker that the command line names, not started."""
    if args.broker:
        return ADAPTERS[args.broker](args, folder)
    if args.endpoints:
        return [DistantNode(args, number, endpoint)
                for number, endpoint in enumerate(args.endpoints, 1)]
    return [Broker(args.command, (args.host, args.port), os.path.join(folder, "broker1.log"))]
