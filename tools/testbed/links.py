"""A relay before each node of a cluster, so that each link can be disturbed by itself.

    cluster = Cluster(start=False, hosts=Links.HOSTS)
    with Links(cluster) as links, cluster:
        cluster.start_all()
        links.delay(2, 0.2)          # all that node 2 sends or gets comes so much later
        links.between[0, 1].held = True     # nothing comes from node 0 to node 1

RemoteLinks runs them in a process of their own, so that a busy driver does not slow the nodes.
"""
import contextlib
import glob
import os
import re
import subprocess
import sys
import types

from .node import ROOT
from .relay import Direction, Relay


def socket_of(port, to_port):
    """The kernel's name of the connection between these two, as /proc/PID/fd shows it. Connections
    that have ended have their ports for a while, and no name."""
    with open("/proc/net/tcp", "rb") as table:
        rows = table.read()
    # One search, because splitting each row of a large table would hold up the relays' threads.
    found = re.search(rb":%04X \w+:%04X(?: +\S+){6} +([1-9]\d*) " % (port, to_port), rows)
    return found and f"socket:[{found[1].decode()}]"


def has(pid, name):
    for link in glob.glob(f"/proc/{pid}/fd/*"):
        with contextlib.suppress(OSError):  # closed meanwhile
            if os.readlink(link) == name:
                return True
    return False


class Links:
    HOSTS = {index: f"127.0.0.{index + 2}" for index in range(9)}

    def __init__(self, cluster):
        self.cluster = cluster
        count = len(cluster.ports)
        self.between = {(a, b): Direction() for a in range(count) for b in range(count)}
        self.relays = [Relay(port, port, self.HOSTS[to], lambda port, to=to: self.find(to, port))
                       for to, port in enumerate(cluster.ports)]

    def find(self, to, port):
        """The directions of a connection to node `to`, by the process that has made it; None while
        nobody seems to have made it."""
        name = socket_of(port, self.cluster.ports[to])
        for index, node in enumerate(self.cluster.nodes):
            if name and node and has(node.pid, name):
                return self.between[index, to], self.between[to, index]
        return None

    def delay(self, node, seconds):
        for ends, direction in self.between.items():
            if node in ends:
                direction.delay_s = seconds

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for relay in self.relays:
            relay.__exit__()


class RemoteLinks:
    """`ports`: where the nodes listen for each other, on 127.0.0.1."""

    def __init__(self, ports):
        self.process = subprocess.Popen(
            [sys.executable, "-m", __name__, *map(str, ports)], cwd=ROOT,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, universal_newlines=True)
        self.process.stdout.readline()  # they listen

    def tell(self, *words):
        """Returns when it is done."""
        self.process.stdin.write(" ".join(map(str, words)) + "\n")
        self.process.stdin.flush()
        if not self.process.stdout.readline():
            raise OSError("the relays between the nodes have ended")

    def set(self, links, field, value):
        """`links`: pairs (from, to)."""
        for source, to in links:
            self.tell("set", source, to, field, value)

    def runs_as(self, node, pid):
        self.tell("pid", node, pid)

    def end(self):
        self.process.stdin.close()
        self.process.wait()
        self.process.stdout.close()


def main():
    """Its own end of RemoteLinks: ends when that does."""
    ports = [int(port) for port in sys.argv[1:]]
    nodes = [None] * len(ports)
    with Links(types.SimpleNamespace(ports=ports, nodes=nodes)) as links:
        print("ready", flush=True)
        for line in sys.stdin:
            what, *words = line.split()
            if what == "pid":
                nodes[int(words[0])] = types.SimpleNamespace(pid=int(words[1]))
            else:
                source, to, field, value = words
                setattr(links.between[int(source), int(to)], field, float(value))
            print("done", flush=True)


if __name__ == "__main__":
    main()
