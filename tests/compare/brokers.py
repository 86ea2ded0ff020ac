"""The brokers that a script runs on. Each has three places for clients, which are its nodes if it
is a cluster. Processes are started on the main thread, because they end with their thread."""
import asyncio
import getpass
import json
import math
import os
import shutil
import tempfile

from tools.testbed import PATIENCE, Cluster, Node, NodeConfig, Server, equal, free_ports, until

NODES = 3


def find_mosquitto():
    return shutil.which("mosquitto", path=os.environ.get("PATH", "") + ":/usr/sbin")


class Broker:
    """With a `mount_point`, each node has a second listener with it."""

    mount_point = ""
    mounts_unsubscribe = True
    longest_wait_s = math.inf

    def mounted_listener(self, port):
        """For Skald's file."""
        return (f'[[listener]]\nbind = "127.0.0.1"\nport = {port}\n'
                f"mount_point = {json.dumps(self.mount_point)}\n") if self.mount_point else ""


class SingleBroker(Broker):
    """One process with its data in a folder. A subclass has `launch()`."""

    cluster = False

    def __init__(self):
        self.folder = self.server = None
        self.own_port, self.mounted_port = free_ports(2)

    def port(self, _node, mounted):
        return self.mounted_port if mounted else self.own_port

    async def open(self):
        self.folder = tempfile.TemporaryDirectory(prefix="skald-compare-")
        await self.start(0)

    async def start(self, _node):
        self.server = await self.launch()

    async def stop(self, _node, _connections):
        equal(await asyncio.to_thread(self.server.stop, 3 * PATIENCE), 0, "the exit code")

    def log(self):
        return self.server.log

    def close(self):
        if self.server:
            self.server.kill()
        if self.folder:
            self.folder.cleanup()


class Mosquitto(SingleBroker):
    """With its defaults, but with persistence, and without its limit of 1,000 queued messages.
    `cluster`: it stands for a cluster, so the restart of a node ends only that node's connections.
    """

    longest_wait_s = 0.2  # no script starts a timer of Mosquitto
    mounts_unsubscribe = False

    def __init__(self, cluster):
        super().__init__()
        self.cluster = cluster

    async def launch(self):
        path = os.path.join(self.folder.name, "mosquitto.conf")
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"user {getpass.getuser()}\nlistener {self.own_port} 127.0.0.1\n"
                       "allow_anonymous true\nset_tcp_nodelay true\nmax_queued_messages 0\n"
                       f"persistence true\npersistence_location {self.folder.name}/\n")
            if self.mount_point:
                file.write(f"listener {self.mounted_port} 127.0.0.1\n"
                           f"mount_point {self.mount_point}\n")
        self.server = Server([find_mosquitto(), "-c", path], self.own_port)
        await asyncio.to_thread(self.server.wait_for_log, "mosquitto version .* running")
        return self.server

    async def start(self, node):
        if not (self.cluster and self.server and self.server.alive()):
            await super().start(node)

    async def stop(self, node, connections):
        if self.cluster:
            await asyncio.gather(*(connection.end() for connection in connections))
        else:
            await super().stop(node, connections)


class SkaldNode(SingleBroker):
    def __init__(self, loops):
        super().__init__()
        self.loops = loops

    async def launch(self):
        config = NodeConfig(self.folder.name, 1, port=self.own_port, bind="127.0.0.1",
                            preamble=self.mounted_listener(self.mounted_port))
        config.write()
        self.server = Node(self.loops, arguments=("--config", config.path), wait=False)
        await asyncio.to_thread(self.server.wait_until_it_serves, 3 * PATIENCE)
        return self.server


class SkaldCluster(Broker):
    cluster = True

    def __init__(self):
        self.nodes, self.mounted_ports = None, free_ports(NODES)

    def port(self, node, mounted):
        return (self.mounted_ports if mounted else self.nodes.public)[node]

    async def open(self):
        self.nodes = Cluster(NODES, loops=1, start=False, admin=True, public=True,
                             preamble=[self.mounted_listener(one) for one in self.mounted_ports])
        await self.start(*range(NODES))

    async def start(self, *nodes):
        for node in nodes:
            self.nodes.start(node)
        await asyncio.to_thread(self._wait_until_whole)

    def _wait_until_whole(self):
        self.nodes.wait()
        self.nodes.wait_until_ready()
        until(lambda: self.nodes.has_voters(NODES), "all ranges have three voters", 6 * PATIENCE)

    async def stop(self, node, _connections):
        equal(await asyncio.to_thread(self.nodes.nodes[node].stop, 3 * PATIENCE), 0,
              "the exit code")

    def log(self):
        return [f"node={index} {line}" for index, node in enumerate(self.nodes.nodes) if node
                for line in node.log]

    def close(self):
        if self.nodes:
            for node in self.nodes.live():
                self.nodes.kill(node)
            self.nodes.folder.cleanup()


# What `--on` chooses from. Mosquitto against itself shows whether the comparison depends on timing.
TARGETS = {"one-loop": lambda: SkaldNode(1), "three-loops": lambda: SkaldNode(3),
           "three-nodes": SkaldCluster, "mosquitto": lambda: Mosquitto(cluster=False)}
