"""Several nodes that are one broker, each a process of its own on loopback."""
import json
import os
import tempfile

from .checks import PATIENCE, WireError, equal, until
from .commands import ask, output, run
from .endpoint import Endpoint
from .node import Node, NodeConfig
from .ports import free_ports

SPREAD_KEY = "spread_mib_per_second"


class Cluster:
    """`nodes[i]` is a Node, or None while it is stopped. `hosts`: where other nodes call a node,
    by index; something has to listen there, and to pass on to its port on 127.0.0.1. `tls`: nodes
    talk TLS, with certificates of `skald cert`; SKALD_WIRE_TLS=1 makes that the default. `admin`:
    nodes have HTTP endpoints. `spread`: the inbox leaders spread even without load.

    `preamble`: TOML at the start of each node's file, or a list with that of each node.
    `settings`: for each start of each node, as `env` of Node.
    `public`: clients find the nodes at the ports `self.public`, also after a restart.
    `ready`: returns when all nodes are ready. It implies `admin`, and a single node has no cluster.
    `options`: those of Node, for the first start.
    """

    def __init__(self, count=3, loops=2, env="Test", start=True, hosts=None,
                 tls="SKALD_WIRE_TLS" in os.environ, admin=False, spread=False, preamble="",
                 settings=None, public=False, ready=False, **options):
        self.folder = tempfile.TemporaryDirectory(prefix="skald-cluster-")
        self.ports = free_ports(count)
        self.nodes = [None] * count
        self.loops, self.spread, self.settings = loops, spread, settings or {}
        self.public = free_ports(count) if public else [0] * count
        preambles = [preamble] * count if isinstance(preamble, str) else preamble
        self.certificates = os.path.join(self.folder.name, "certificates") if tls else None
        if tls:
            output("cert", "--dir", self.certificates, "--env", env,
                   *(f"node{number + 1}" for number in range(count)))
        addresses = [(hosts or {}).get(index, "127.0.0.1") for index in range(count)]
        self.seeds = [f"{host}:{port}" for host, port in zip(addresses, self.ports)]
        self.configs = [NodeConfig(self.folder.name, index + 1, peer_port=self.ports[index],
                                   seeds=self.seeds, host=addresses[index], bind="127.0.0.1",
                                   env=env, certificates=self.certificates,
                                   port=self.public[index], preamble=preambles[index],
                                   admin_port=free_ports(1)[0] if admin or ready else None)
                        for index in range(count)]
        for index in range(count):
            self.configure(index, None if ready and count == 1 else self.seeds)
        if start:
            self.start_all(**options)
        if ready:
            self.wait_until_ready()

    def configure(self, index, seeds):
        """Writes the file of a node. A subclass may write another."""
        self.configs[index].write(seeds=seeds)

    def start_all(self, **options):
        for index in range(len(self.nodes)):
            self.start(index, **options)
        self.wait()

    def live(self):
        return [index for index, node in enumerate(self.nodes) if node]

    def config(self, index):
        return self.configs[index].path

    def data(self, index):
        return self.configs[index].data

    def start(self, index, *arguments, env=None, **options):
        """Does not wait for the node, which may need the others before it serves."""
        env = {f"store.inbox.balancer.range_leader.{SPREAD_KEY}": 0 if self.spread else None,
               **self.settings, **(env or {})}
        self.nodes[index] = Node(self.loops, env, ("--config", self.config(index), *arguments),
                                 wait=False, **options)
        return self.nodes[index]

    def wait(self, patience=3 * PATIENCE):
        for node in self.nodes:
            if node and node.port is None:
                node.wait_until_it_serves(patience)

    def endpoint(self, index, timeout=PATIENCE):
        return Endpoint(self.configs[index].admin_port, timeout)

    def readyz(self, index):
        """(status, text); (0, "") when nobody answers."""
        try:
            return self.endpoint(index, 5).http("/readyz")
        except OSError:
            return 0, ""

    def wait_until_ready(self, patience=3 * PATIENCE):
        for index, node in enumerate(self.nodes):
            until(lambda: not node or self.readyz(index)[0] == 200, f"node{index + 1} is ready",
                  patience)

    def has_voters(self, count):
        """Each range has so many, as far as each running node knows. Before that the node that
        founded the cluster has everything alone."""
        def knows(index):
            ranges = json.loads(run("ctl", "--data", self.data(index), "--json", "ranges",
                                    program=self.nodes[index].program)[1] or "[]")
            return len(ranges) >= 10 and all(
                len(one["voters"]) == count and not one["changing"] for one in ranges)
        return all(map(knows, self.live()))

    def has_spread_leaders(self, program=None):
        """No node leads two more ranges of the inbox than another: the balancers are done."""
        ranges = ask(self.data(0), "ranges", program=program)
        leaders = [one["leader"] for one in ranges if one["store"] == "inbox"]
        counts = [leaders.count(node) for node in {*leaders}]
        return len(counts) == len(self.nodes) and max(counts) - min(counts) <= 1

    def has_placed_leaders(self, program=None):
        """The leaders of a new, idle cluster will not move. They stay on the founder, unless the
        build is too old to gather them."""
        keys = output("node", "--print-config", program=program)
        return (SPREAD_KEY in keys and not self.spread) or self.has_spread_leaders(program)

    def kill(self, index):
        """As a power cut would end the process; the data stays."""
        node, self.nodes[index] = self.nodes[index], None
        node.kill()

    def stop(self):
        """One node after the other; each has to end well. The data stays."""
        for index, node in enumerate(self.nodes):
            self.nodes[index] = None
            if node:
                equal(node.stop(), 0, f"exit code of node{index + 1}")

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        codes = []
        for node in self.nodes:  # all at once: no node waits for another that has gone
            if node:
                node.forget_clients()
                node.process.terminate()
        for number, node in enumerate(self.nodes, 1):
            codes.append(node.ended(2 * PATIENCE) if node else 0)
            if node and (kind is WireError or codes[-1]):
                print(f"node{number} ended with {codes[-1]}:")
                print(node.accusation() or "".join(node.log[-15:]))
            Node.started[:] = [one for one in Node.started if one is not node]
        self.folder.cleanup()
        if kind is None and any(codes):
            raise WireError(f"exit codes after SIGTERM: {codes}")
