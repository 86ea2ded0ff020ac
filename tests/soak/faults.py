"""The faults of the soak, and the work of its operator. They come one at a time."""
import contextlib
import pathlib
import random
import re
import time

from tests.soak import plant
from tests.soak.clients import DAY
from tests.soak.machines import CLOUD, NODES, SMALL_TENANTS, WAREHOUSE
from tests.upgrade.releases import LEVEL
from tools.chaoslib.problems import CLEARED_S, NAMED_S
from tools.testbed import Node, check, equal
from tools.testbed.damage import damage_any


def victim():
    """Never the last node, so that a leak adds up there."""
    return random.choice(NODES[:-1])


class Faults:
    """`named` holds each lasting fault: its problem, and the seconds until that was listed, or
    None if it never was."""

    def __init__(self, machines, monitor):
        self.machines, self.monitor, self.named, self.variant = machines, monitor, [], 0
        self.kinds = [self.kill, self.outage, self.damage, self.clock, self.apply, self.link,
                      self.sink, self.bridge]

    def cause(self, fault):
        with self.monitor.fault(fault.__name__):
            fault()

    def expect(self, what, condition, seconds=300):
        check(self.monitor.wait(seconds, condition), f"not within {seconds} s: {what}")

    def await_ready(self, index):
        self.expect(f"node{index + 1} is ready",
                    lambda: self.machines.cluster.readyz(index)[0] == 200)

    def time_problem(self, problem, is_listed):
        began = time.monotonic()
        found = self.monitor.wait(NAMED_S, is_listed)
        self.named.append((problem, time.monotonic() - began if found else None))

    @contextlib.contextmanager
    def until_listed(self, problem):
        """The body begins a fault. Its problem must not be listed before, and must be after."""
        self.expect(f"{problem} ends", lambda: problem not in self.monitor.listed, CLEARED_S)
        yield
        self.time_problem(problem, lambda: problem in self.monitor.listed)

    def kill(self):
        self.monitor.say(f"node{(index := victim()) + 1} is killed")
        self.machines.end(index).kill()
        self.monitor.wait(random.choice([0, 1, 5]))
        self.machines.start(index)
        self.await_ready(index)

    def outage(self):
        self.monitor.say(f"node{(index := victim()) + 1} is killed, and stays away")
        with self.until_listed(f"node_silent node{index + 1}"):
            self.machines.end(index).kill()
        self.monitor.wait(random.uniform(0, 30))
        self.machines.start(index)
        self.await_ready(index)

    def damage(self):
        """Until a scrub finds it: the node may no longer need a file. The rebuild can end between
        two looks at the list of problems, so the journal is asked."""
        index, machines = victim(), self.machines

        def entries():
            journal = machines.ctl("journal", "--since", "100d")  # clocks differ by up to 60 days
            return set(re.findall(rf".*error disk_damaged .node{index + 1}.*", journal))

        def is_found():
            self.monitor.say(f"node{index + 1}: {damage_any(machines.disks[index].data, random)}")
            return machines.try_ctl("scrub").returncode != 0 or entries() - before
        before = entries()
        self.expect("the damage is found", is_found)
        self.time_problem(f"disk_damaged node{index + 1}", lambda: entries() - before)
        self.expect("the node is rebuilt",
                    lambda: machines.try_ctl("may-stop", f"node{len(NODES)}").returncode == 0)
        self.await_ready(index)
        machines.ctl("scrub")

    def clock(self):
        index, days = random.choice(NODES), random.choice([-30, -2, 0, 2, 30])
        self.monitor.say(f"the clock of node{index + 1} is set to {days:+} days")
        self.machines.clocks[index].step(days * DAY)

    def cut(self, links, problem):
        self.monitor.say(f"a link is down until {problem} is listed")
        with self.until_listed(problem):
            links.set(down=True)
        links.set(down=False)

    def link(self):
        first, second = sorted(random.sample(NODES, 2))
        self.cut(self.machines.network.between(first, second),
                 f"link_broken node{first + 1} and node{second + 1}")

    def sink(self):
        self.cut(self.machines.network.around(WAREHOUSE), "sink_failing warehouse")

    def bridge(self):
        self.cut(self.machines.network.around(CLOUD), "bridge_failing cloud")

    def apply(self):
        self.monitor.say("apply changes every definition")
        self.variant ^= 1
        file = pathlib.Path(self.machines.folder, "set-up.toml")
        file.write_text(plant.definitions(self.variant) + "".join(
            f"[tenant.{name}]\nTotalConnections = {50 + self.variant}\n" for name in SMALL_TENANTS))
        self.machines.ctl("apply", str(file), "--yes")
        self.machines.ctl("diff", str(file))

    def upgrade(self):
        """As docs/guides/upgrades.md says. Then the set-up leaves the files of the nodes."""
        self.machines.program = Node.program
        for index in NODES:
            self.monitor.wait(15)
            self.machines.ctl("may-stop", f"node{index + 1}")
            self.monitor.say(f"node{index + 1} is upgraded")
            equal(self.machines.end(index).stop(60), 0, "exit code after SIGTERM")
            self.machines.start(index)
            self.await_ready(index)
        self.machines.ctl("level", str(LEVEL))
        self.apply()
        self.machines.write_files("")
        for index in NODES:
            self.machines.ctl("reload", "--yes", index=index)
