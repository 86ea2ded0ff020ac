"""Three nodes, each with a small disk, a limit of memory and a clock of its own."""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import time
import urllib.request

from tests.wire.attacks.state_and_clock_attack_test import WallClock
from tests.wire.auth.auth_test import user
from tests.wire.harness import MB, Skip
from tests.wire.storage.disk_test import SmallDisk
from tools.testbed import Cluster, Node, WireError, check

RESERVE = 48 * MB
TENANTS = ("greedy", "modest")


class MemoryGroup:
    """A new cgroup without swap. With version 1 it is below the caller's. Version 2 allows limits
    only below a cgroup without processes, so there it is beside the caller's."""

    def __init__(self, name, limit):
        own = dict(line.split(":", 2)[1:]
                   for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
        if "memory" in own:
            parent, self.events = "/memory" + own["memory"], "memory.oom_control"
            limit_file, swap_file = "memory.limit_in_bytes", "memory.swappiness"
        else:
            parent, self.events = os.path.dirname(own[""]), "memory.events"
            limit_file, swap_file = "memory.max", "memory.swap.max"
        self.path = pathlib.Path("/sys/fs/cgroup" + parent, name)
        try:
            self.path.mkdir()
            (self.path / limit_file).write_text(str(limit))
            if (self.path / swap_file).exists():
                (self.path / swap_file).write_text("0")
        except OSError as error:
            self.close()
            raise Skip(f"memory cannot be limited here (that takes root): {error}") from None
        self.wrapper = ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(self.path / "cgroup.procs")]

    def kills(self):
        return int(re.search(r"^oom_kill (\d+)", (self.path / self.events).read_text(), re.M)[1])

    def close(self):
        if self.path.exists():
            self.path.rmdir()


class Machines(contextlib.ExitStack):
    """The pages of a tmpfs count in the cgroup of their writer, so each cgroup allows `memory` plus
    the disk. A process could use the empty part of that disk, too; `peaks` shows whether it did."""

    def __init__(self, disks, memory):
        super().__init__()
        self.memory, self.peaks = memory, [0] * len(disks)
        self.runs = []  # (index, Node) of every start
        self.cluster = Cluster(len(disks), start=False, admin=True, spread=True)
        self.nodes = self.cluster.nodes
        with contextlib.ExitStack() as stack:
            stack.enter_context(self.cluster.folder)
            self.groups, self.clocks = [], []
            for config, size in zip(self.cluster.configs, disks):
                group = MemoryGroup(f"skald-soak-{os.getpid()}-{config.name}", memory + size)
                self.groups.append(stack.enter_context(contextlib.closing(group)))
                config.write(preamble="".join(user(f"{tenant}/u") for tenant in TENANTS))
                os.mkdir(place := os.path.join(config.folder, f"clock-{config.number}"))
                self.clocks.append(WallClock(place))
            self.disks = [stack.enter_context(SmallDisk(size, 0)) for size in disks]
            for index in range(len(disks)):
                self.start(index)
            self.cluster.wait()
            self.cluster.wait_until_ready()
            self.push(stack.pop_all())

    def start(self, index):
        clock = self.clocks[index]
        # The budget is the default of a node whose cgroup does not have to hold its disk.
        env = {"node.data_dir": self.disks[index].data, "node.disk_reserve_bytes": RESERVE,
               "node.queue_memory_bytes": self.memory // 4, "log.level": "notice"}
        self.runs.append((index, self.cluster.start(
            index, env=env, wrapper=self.groups[index].wrapper,
            environment={**os.environ, "LD_PRELOAD": clock.library, "WALL_STEP": clock.file})))

    def ctl(self, *words):
        """Asks the last node, which is never killed. Retries for a minute, because of elections."""
        end = time.monotonic() + 60
        while True:
            done = subprocess.run([Node.program, "ctl", "--data", self.disks[-1].data, *words],
                                  capture_output=True, text=True, timeout=300, check=False)
            if done.returncode == 0:
                return done.stdout
            if time.monotonic() > end:
                raise RuntimeError(f"skald ctl {' '.join(words)}: {done.stderr}")
            time.sleep(1)

    def shares(self, tenant):
        """The tenant's rows of `skald ctl usage`, by budget."""
        answer = json.loads(self.ctl("--json", "usage", "--tenant", tenant))
        return {one["budget"]: one for one in answer["tenants"]}

    def metrics(self, index):
        url = f"http://127.0.0.1:{self.cluster.configs[index].admin_port}/metrics"
        with urllib.request.urlopen(url, timeout=20) as got:
            return got.read().decode()

    def heap(self, index):
        """Resident bytes, without mapped files."""
        return self.nodes[index].status("RssAnon")

    def disk(self, index):
        """Bytes of the data directory, without the ballast, which is a part of the reserve."""
        total = 0
        for path in pathlib.Path(self.disks[index].data).rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                total += path.stat().st_blocks * 512 * (path.name != "BALLAST")
        return total

    def watch(self):
        """Notes the memory of the nodes. Fails if one has ended by itself."""
        for index, node in enumerate(self.nodes):
            check(self.groups[index].kills() == 0, f"node{index + 1} was killed for memory")
            if node and not node.alive():
                raise WireError(f"node{index + 1} has ended with {node.ended()}: "
                                + (node.accusation() or "".join(node.log[-5:])))
            if node:
                self.peaks[index] = max(self.peaks[index], self.heap(index))
