"""Several nodes that are one broker, each a process of its own on loopback."""
import json
import os
import subprocess
import tempfile

import harness
from harness import PATIENCE, Broker, WireError, free_ports

CONFIG = """
[node]
name = "node{number}"
data_dir = "{data}"

[[listener]]
bind = "127.0.0.1"
port = 0

[cluster]
env = "{env}"
host = "{host}"
bind = "127.0.0.1"
port = {port}
seed_endpoints = {seeds}
"""
CERTIFICATES = """
certificate_file = "{place}/node{number}.pem"
key_file = "{place}/node{number}.key"
authority_file = "{place}/authority.pem"
"""


class Cluster:
    """`nodes[i]` is a Broker, or None while it is stopped. `hosts`: where other nodes call a node,
    by index; something has to listen there, and to pass on to its port on 127.0.0.1. `tls`: nodes
    talk TLS, with certificates of `skald cert`; SKALD_WIRE_TLS=1 makes that the default."""

    def __init__(self, count=3, loops=2, env="Test", start=True, hosts=None,
                 tls="SKALD_WIRE_TLS" in os.environ):
        self.folder = tempfile.TemporaryDirectory(prefix="skald-cluster-")
        self.ports = free_ports(count)
        self.nodes = [None] * count
        self.loops = loops
        self.env = env
        self.certificates = tls and os.path.join(self.folder.name, "certificates")
        if tls:
            subprocess.run([harness.NODE, "cert", "--dir", self.certificates, "--env", env,
                            *(f"node{number + 1}" for number in range(count))],
                           check=True, stdout=subprocess.DEVNULL)
        self.hosts = [(hosts or {}).get(index, "127.0.0.1") for index in range(count)]
        self.seeds = [f"{host}:{port}" for host, port in zip(self.hosts, self.ports)]
        for index in range(count):
            self.configure(index, self.seeds)
        if start:
            self.start_all()

    def configure(self, index, seeds):
        with open(self.config(index), "w", encoding="ascii") as file:
            file.write(CONFIG.format(number=index + 1, data=self.data(index), env=self.env,
                                     host=self.hosts[index], port=self.ports[index],
                                     seeds=str(seeds).replace("'", '"')))
            if self.certificates:
                file.write(CERTIFICATES.format(place=self.certificates, number=index + 1))

    def start_all(self, **options):
        for index in range(len(self.nodes)):
            self.start(index, **options)
        self.wait()

    def config(self, index):
        return os.path.join(self.folder.name, f"node{index + 1}.toml")

    def data(self, index):
        return os.path.join(self.folder.name, f"data-{index + 1}")

    def start(self, index, **options):
        self.nodes[index] = Broker(loops=self.loops, arguments=("--config", self.config(index)),
                                   wait=False, **options)
        return self.nodes[index]

    def wait(self, patience=3 * PATIENCE):
        for node in self.nodes:
            if node and node.port is None:
                node.wait_until_it_serves(patience)

    def has_voters(self, count):
        """Each of the ten ranges has so many, as the log of its leader says. Before that the node
        that founded the cluster has everything alone."""
        lines = [line for node in self.nodes if node
                 for line in node.logged(rf"range \w+ has {count} voters")]
        return len({line.split(" range ")[1].split()[0] for line in lines}) == 10

    def has_spread_leaders(self):
        """No node leads two more ranges of the inbox than another: the balancers are done."""
        ranges = json.loads(subprocess.check_output(
            [harness.NODE, "ctl", "--data", self.data(0), "--json", "ranges"]))
        leaders = [one["leader"] for one in ranges if one["store"] == "inbox"]
        counts = [leaders.count(node) for node in {*leaders}]
        return len(counts) == len(self.nodes) and max(counts) - min(counts) <= 1

    def kill(self, index):
        """As a power cut would end the process; the data stays."""
        node, self.nodes[index] = self.nodes[index], None
        node.process.kill()
        node.ended()

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        codes = []
        for node in self.nodes:  # all at once: no node waits for another that has gone
            if node:
                node.forget_clients()
                node.process.terminate()
        for node in self.nodes:
            codes.append(node.ended(2 * PATIENCE) if node else 0)
            Broker.started[:] = [one for one in Broker.started if one is not node]
        self.folder.cleanup()
        if kind is None and any(codes):
            raise WireError(f"exit codes after SIGTERM: {codes}")
