"""Nodes and clusters on the hosts of a Network (network.py).

Clients are on their node's host, with no link in between, unless they come from `seen_from()`.
"""
import copy
import tempfile

from .cluster import Cluster
from .node import Node, NodeConfig

ANYWHERE = "0.0.0.0"
OPEN = {"mqtt.allow_anonymous": "true"}


class HostedNode(Node):
    def __init__(self, host, loops=1, env=None, **options):
        self.host = self._clients_host = host
        with host.entered():
            super().__init__(loops, {**OPEN, **(env or {})}, **options)

    def wait_until_it_serves(self, *arguments):
        with self.host.entered():
            super().wait_until_it_serves(*arguments)

    def socket(self, version=5, **options):
        with self._clients_host.entered():
            return super().socket(version, address=self.host.address, **options)

    def seen_from(self, host):
        """The same node, for making clients that are on `host`."""
        view = copy.copy(self)
        view._clients_host = host
        return view


class LoneNode(HostedNode):
    """A node without a cluster, with a data directory. `preamble`: TOML for its file."""

    def __init__(self, host, preamble="", **options):
        self.folder = tempfile.TemporaryDirectory(prefix="skald-node-")
        self.config = NodeConfig(self.folder.name, 1, port=1883, bind=ANYWHERE, preamble=preamble)
        self.config.write()
        super().__init__(host, arguments=("--config", self.config.path), **options)

    def __exit__(self, *error):
        with self.folder:
            super().__exit__(*error)


class HostedCluster(Cluster):
    """Has the files for a node on each host, of which the first three are the seeds. No node runs
    before add(). `settings`: for all nodes, as `env` of Node. `zones`: of the nodes, in order.
    `count`: only the first hosts have nodes."""

    def __init__(self, network, settings=None, zones=(), count=None, loops=1, **options):
        self.network, self.zones = network, dict(enumerate(zones))
        super().__init__(count or len(network.hosts), loops, start=False, admin=True,
                         settings=settings, **options,
                         hosts={index: host.address for index, host in enumerate(network.hosts)})

    def configure(self, index, seeds):
        self.configs[index].write(seeds=seeds[:3], bind=ANYWHERE)

    def start(self, index, *arguments, env=None, **options):
        env = {"node.zone": self.zones.get(index),
               "cluster.trusted_network": None if self.certificates else "true",
               **self.settings, **(env or {})}
        self.nodes[index] = HostedNode(self.network.hosts[index], self.loops, env, wait=False,
                                       arguments=("--config", self.config(index), *arguments),
                                       **options)
        return self.nodes[index]

    def add(self, indexes, **options):
        """Starts these nodes, and returns when all are ready."""
        for index in indexes:
            self.start(index, **options)
        self.wait()
        self.wait_until_ready()

    def readyz(self, index):
        with self.network.hosts[index].entered():
            return super().readyz(index)
