"""Real nodes, and clients for them: the base of every test, benchmark and tool in Python.

    server.py      a server program in a process of its own: a node, Mosquitto, HAProxy
    node.py        a node of Skald, and its configuration file
    configured.py  a node with a file that is given as text; endpoint.py is its HTTP port
    cluster.py     several nodes that are one broker
    commands.py    `skald ctl` and other short commands; fork_server.py makes them cheap
    processes.py   freezes a process
    ports.py       ports that are reserved for them
    links.py       a network between the nodes that can be disturbed; relay.py is one link of it
    network.py     hosts with real TCP over links with delay, loss and a rate; forwarder.py routes
    sites.py       nodes and clusters on such hosts
    packets.py     the codec of MQTT
    client.py      a blocking client
    crowd.py       thousands of impatient devices
    fleet.py       many persistent sessions that are away
    load.py        clients that go on while nodes die, and miss nothing that was acknowledged
    debian.py      a fresh Debian in a folder
    files.py       reads or writes a whole file
    checks.py      expectations, and waits with a deadline

It needs nothing but the standard library. docs/internals/development.md says how its users are run.
"""
from .checks import LONG, PATIENCE, READY, Skip, WireError, check, elapse, equal, until
from .client import Client
from .cluster import Cluster
from .commands import ask, ctl, manage, output, run, skald
from .configured import Configured
from .endpoint import Endpoint
from .files import read_file, write_file
from .node import ROOT, Node, NodeConfig
from .ports import free_ports
from .server import Server

__all__ = ["LONG", "PATIENCE", "READY", "ROOT", "Client", "Cluster", "Configured", "Endpoint",
           "Node", "NodeConfig", "Server", "Skip", "WireError", "ask", "check", "ctl", "elapse",
           "equal", "free_ports", "manage", "output", "read_file", "run", "skald", "until",
           "write_file"]
