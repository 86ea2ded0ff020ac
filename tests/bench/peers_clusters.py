"""The clusters of `./dev bench peers`: three nodes of each broker, on loopback.

A cluster starts in its constructor, and `stack` ends it. `servers` are its processes, each with the
port for MQTT. leader(session) returns the index of the node that leads the messages of a session,
and checks that they have three replicas.
"""
import contextlib
import json
import os
import statistics
import subprocess
import tempfile
import urllib.request

from tests.mqtt.connectors.bridge.real.brokers import START_S, Epmd, Nats, RabbitNode
from tools.testbed import Cluster, ask, check, equal, free_ports, until

NODES = 3


def folder_of(stack):
    return stack.enter_context(tempfile.TemporaryDirectory(prefix="skald-peers-"))


def start_all(stack, nodes):
    """One after the other, so that the first founds the cluster."""
    for node in nodes:
        stack.enter_context(contextlib.closing(node)).start()
    return [node.server for node in nodes]


class Skald:
    """All settings are the defaults."""

    title = "Skald"

    def __init__(self, stack, _brokers):
        self.cluster = stack.enter_context(Cluster(NODES, loops=None, ready=True))
        until(lambda: self.cluster.has_voters(NODES), "three voters", START_S)
        self.servers = list(self.cluster.nodes)
        self.kill = self.cluster.kill

    def leader(self, session):
        """The node that leads the most ranges of the inbox. Below a heavy load it leads all."""
        check(self.cluster.has_voters(NODES), "three voters")
        ids = [ask(self.cluster.data(index), "client", session)["scope"]["asked"]
               for index in range(NODES)]
        ranges = [one for one in ask(self.cluster.data(0), "ranges") if one["store"] == "inbox"]
        return ids.index(statistics.mode(one["leader"] for one in ranges))


class SyncedNats:
    title = "nats-server"
    jetstream = "sync_interval: always"

    def __init__(self, stack, brokers):
        home, folder = Nats.installed(brokers), folder_of(stack)
        ports, self.monitors = free_ports(NODES), free_ports(NODES)
        routes = [f"nats://127.0.0.1:{port}" for port in ports]
        self.servers = start_all(stack, [
            Nats(home, f"{folder}/{index}", f"node{index}",
                 f'http: "127.0.0.1:{self.monitors[index]}"\ncluster {{ name: peers, '
                 f'listen: "127.0.0.1:{ports[index]}", routes: {json.dumps(routes)} }}\n',
                 self.jetstream, f"stream_replicas: {NODES}") for index in range(NODES)])
        until(lambda: all(server.logged("metadata leader") for server in self.servers),
              "a leader of JetStream", START_S)

    def kill(self, index):
        self.servers[index].kill()

    def leader(self, _session):
        """One stream has the messages of all sessions."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.monitors[0]}/jsz?streams=1") as got:
            (group,) = [stream["cluster"] for account in json.load(got)["account_details"]
                        for stream in account.get("stream_detail", [])
                        if stream["name"] == "$MQTT_msgs"]
        equal(len(group["replicas"]), NODES - 1, "followers")
        return int(group["leader"].removeprefix("node"))


class UnsyncedNats(SyncedNats):
    """Its default: it syncs every two minutes."""

    title = "nats-server, not synced"
    jetstream = ""


class Rabbit:
    title = "RabbitMQ"

    def __init__(self, stack, brokers):
        self.home, folder = RabbitNode.installed(brokers), folder_of(stack)
        epmd = stack.enter_context(contextlib.closing(Epmd(self.home, f"{folder}/epmd")))
        self.names = [f"node{index}@localhost" for index in range(NODES)]
        # Its default prefetch of 10 would hold it back. 256 is Skald's `max_inflight`.
        settings = ("mqtt.durable_queue_type = quorum\nmqtt.prefetch = 256\n"
                    "cluster_formation.peer_discovery_backend = classic_config\n"
                    f"cluster_formation.classic_config.nodes.1 = {self.names[0]}\n")
        self.nodes = [RabbitNode(self.home, f"{folder}/{name}", name, epmd, settings)
                      for name in self.names]
        self.servers = start_all(stack, self.nodes)

    def kill(self, index):
        self.servers[index].kill()

    def leader(self, session):
        """Each session has a queue of its own."""
        queues = json.loads(subprocess.check_output(
            [f"{self.home}/lib/rabbitmq/sbin/rabbitmqctl", "list_queues", "name", "leader",
             "members", "--formatter", "json"], env=os.environ | self.nodes[0].variables))
        (queue,) = [one for one in queues if one["name"] == f"mqtt-subscription-{session}qos1"]
        equal(len(queue["members"]), NODES, "replicas")
        return self.names.index(queue["leader"])


CLUSTERS = {"skald": Skald, "nats": SyncedNats, "rabbitmq": Rabbit, "nats-unsynced": UnsyncedNats}
