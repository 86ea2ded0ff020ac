"""Three nodes, each with a small disk, a limit of memory and a clock of its own, and the network
around them."""
import contextlib
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import time
import urllib.request

from tests.wire.auth.guarded import user
from tests.wire.certificates import Authority
from tests.wire.clocks import WallClock, wrong_clock
from tests.wire.harness import MB, Skip
from tests.wire.listeners.transports import TlsClient, tls_listener
from tests.wire.storage.small_disk import SmallDisk
from tools.testbed import Node, WireError, check, until
from tools.testbed.cluster import SPREAD_KEY
from tools.testbed.network import Network
from tools.testbed.sites import HostedCluster

RESERVE = 48 * MB
TENANTS = ("greedy", "modest", "plant")
SMALL_TENANTS = [f"small-{number}" for number in range(1000)]
NODES, WAREHOUSE, CLOUD, FIELDS = range(3), 3, 4, range(5, 9)  # the hosts
TLS_PORT = 8883
# Drops that follow from the soak's own expiries, kills and commands.
ORDERED_DROPS = "expired|no_member|link_full|in_doubt|max_deliveries|rejected|purged|ended"
REFUSALS_COUNTED = re.compile(
    r"^(skald_(?:refused_by_limits|retained_refused|messages_dropped)_total"
    rf'\{{tenant="(?!greedy)[^"]*"(?!,reason="(?:{ORDERED_DROPS})").*) (\S+)$', re.M)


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
    the disk. A process could use the empty part of that disk, too; `peaks` shows whether it did.
    Nodes start with `program`, and log into the folder `logs`."""

    def __init__(self, disks, memory, program, definitions, logs):
        super().__init__()
        self.disk_sizes, self.memory, self.program = disks, memory, program
        self.peaks, self.refusals = [0] * len(disks), []
        self.logs = [logs / f"node{index + 1}.log" for index in NODES]
        with contextlib.ExitStack() as stack:
            self.network = stack.enter_context(Network(FIELDS.stop))
            self.network.all().set(round_trip_ms=2)
            self.network.around(CLOUD).set(round_trip_ms=80, rate_kbit=1000, loss=0.005)
            for host in FIELDS:
                self.network.around(host).set(round_trip_ms=300, rate_kbit=64, loss=0.01)
            self.cluster = HostedCluster(self.network, count=len(NODES), loops=2, tls=True)
            self.nodes, self.folder = self.cluster.nodes, stack.enter_context(self.cluster.folder)
            self.issue_old_certificates()
            self.authority = Authority(self.folder)
            self.write_files(definitions)
            self.groups, self.clocks = [], []
            for config, size in zip(self.cluster.configs, disks):
                group = MemoryGroup(f"skald-soak-{os.getpid()}-{config.name}", memory + size)
                self.groups.append(stack.enter_context(contextlib.closing(group)))
                os.mkdir(place := os.path.join(config.folder, f"clock-{config.number}"))
                self.clocks.append(WallClock(place))
            self.disks = [stack.enter_context(SmallDisk(size, 0)) for size in disks]
            for index in NODES:
                self.logs[index].write_text("")
                self.start(index)
            self.cluster.wait_until_ready()
            until(lambda: self.ctl("streams").count("plant") == 2, "the streams exist")
            self.push(stack.pop_all())

    def issue_old_certificates(self):
        """As those of a cluster that has run for months. A node whose clock precedes them opens no
        links (docs/guides/clocks.md), so a step back would last into the next fault as a second."""
        shutil.rmtree(self.cluster.certificates)
        subprocess.run([self.program, "cert", "--dir", self.cluster.certificates, "--env", "Test",
                        *(config.name for config in self.cluster.configs)],
                       env={**os.environ, **wrong_clock("-90d")}, stdout=subprocess.PIPE,
                       check=True)

    def write_files(self, definitions):
        entry = user("TENANT/u")
        users = "".join(entry.replace("TENANT/", f"{name}/") for name in (*TENANTS, *SMALL_TENANTS))
        listener = (f'[[listener]]\nbind = "0.0.0.0"\nport = {TLS_PORT}\n'
                    + tls_listener(self.authority, file="server"))
        for config in self.cluster.configs:
            config.write(port=None, preamble=listener + users + definitions)

    def start(self, index):
        clock = self.clocks[index]
        # The budget is the default of a node whose cgroup does not have to hold its disk.
        env = {"node.data_dir": self.disks[index].data, "node.disk_reserve_bytes": RESERVE,
               "node.queue_memory_bytes": self.memory // 4, "log.level": "notice",
               "mqtt.allow_anonymous": None, f"store.inbox.balancer.range_leader.{SPREAD_KEY}": 0,
               "node.rebuilds_per_day": 86_400 if self.program == Node.program else None}
        self.cluster.start(
            index, env=env, wrapper=self.groups[index].wrapper, program=self.program,
            log_file=self.logs[index],
            environment={**os.environ, "LD_PRELOAD": clock.library, "WALL_STEP": clock.file})

    def end(self, index):
        """Returns the node, which the caller kills or stops."""
        self.note_refusals(index)
        node, self.nodes[index] = self.nodes[index], None
        return node

    def socket(self, host=None):
        """A connection to any running node, from that node's own host unless `host` is given."""
        hosts, index = self.network.hosts, random.choice(self.cluster.live())
        with hosts[index if host is None else host].entered():
            return TlsClient(TLS_PORT, self.authority, address=hosts[index].address)

    def try_ctl(self, *words, index=NODES[-1]):
        program = node.program if (node := self.nodes[index]) else self.program
        return subprocess.run([program, "ctl", "--data", self.disks[index].data, *words],
                              capture_output=True, text=True, timeout=300, check=False)

    def ctl(self, *words, **options):
        """Retries for a minute, because of elections."""
        end = time.monotonic() + 60
        while (done := self.try_ctl(*words, **options)).returncode != 0:
            text = f"skald ctl {' '.join(words)}: {done.stdout[-300:]}{done.stderr.strip()}"
            if time.monotonic() > end:
                raise RuntimeError(text)
            print("                    repeating", text, flush=True)
            time.sleep(3)
        return done.stdout

    def logged(self, pattern):
        return [f"{log.stem}: {line}" for log in self.logs
                for line in log.read_text(errors="replace").splitlines()
                if re.search(pattern, line)]

    def shares(self, tenant):
        """The tenant's rows of `skald ctl usage`, by budget."""
        answer = json.loads(self.ctl("--json", "usage", "--tenant", tenant))
        return {one["budget"]: one for one in answer["tenants"]}

    def note_refusals(self, index):
        """Counters end with their process, so they are read before each kill, too."""
        url = f"http://127.0.0.1:{self.cluster.configs[index].admin_port}/metrics"
        with self.network.hosts[index].entered(), urllib.request.urlopen(url, timeout=20) as got:
            self.refusals += [f"node{index + 1}: {name} {value}" for name, value
                              in REFUSALS_COUNTED.findall(got.read().decode()) if float(value)]

    def sizes(self):
        return [[measure(index) for index in NODES] for measure in (self.disk, self.heap)]

    def heap(self, index):
        """Resident bytes, without mapped files."""
        return node.status("RssAnon") if (node := self.nodes[index]) else 0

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
