"""A node of Skald in a process of its own, and its configuration file."""
import dataclasses
import json
import os
import re
import signal
import threading

from .checks import PATIENCE, WireError, check, equal, until
from .client import Client
from .packets import connect, suback, subscribe
from .server import Server

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))  # of the tree


@dataclasses.dataclass
class NodeConfig:
    """The file of the node `number` (from 1), in `folder` beside its data. A key that is None is
    left out. [cluster] comes last, so that a test can append keys to it."""

    folder: str
    number: int
    port: int | None = 0  # for MQTT; 0: any
    admin_port: int | None = None
    peer_port: int | None = None
    seeds: list[str] | None = None  # "host:port"; None: a node without a cluster
    host: str | None = None  # where other nodes call it
    bind: str | None = None
    env: str | None = None
    certificates: str | None = None  # a folder of `skald cert`
    preamble: str = ""  # TOML at the start of the file

    @property
    def name(self):
        return f"node{self.number}"

    @property
    def path(self):
        return os.path.join(self.folder, f"{self.name}.toml")

    @property
    def data(self):
        return os.path.join(self.folder, f"data-{self.number}")

    def text(self):
        tables = {"[node]": {"name": self.name, "data_dir": self.data}}
        if self.port is not None:
            tables["[[listener]]"] = {"bind": self.bind, "port": self.port}
        if self.admin_port is not None:
            tables["[admin]"] = {"port": self.admin_port, "public_metrics": True}
        if self.seeds is not None:
            tables["[cluster]"] = {"env": self.env, "host": self.host, "bind": self.bind,
                                   "port": self.peer_port, "seed_endpoints": self.seeds}
            if self.certificates:
                tables["[cluster]"].update(certificate_file=f"{self.certificates}/{self.name}.pem",
                                           key_file=f"{self.certificates}/{self.name}.key",
                                           authority_file=f"{self.certificates}/authority.pem")
        return self.preamble + "\n".join(
            f"{head}\n" + "".join(f"{key} = {json.dumps(value, ensure_ascii=False)}\n"
                                  for key, value in keys.items() if value is not None)
            for head, keys in tables.items())

    def write(self, **changes):
        """Writes the file, after changing these fields."""
        vars(self).update(vars(dataclasses.replace(self, **changes)))
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(self.text())


def _names_data_dir(arguments, environment):
    """Whether the command line, the environment or the file says where the node keeps its data."""
    arguments = [str(word) for word in arguments]
    if "SKALD_NODE__DATA_DIR" in environment or {"--data", "--memory"} & set(arguments):
        return True
    path = (arguments[arguments.index("--config") + 1] if "--config" in arguments
            else environment.get("SKALD_CONFIG", ""))
    if not os.path.isfile(path):  # a file that only the node can see may name one
        return bool(path) and not os.path.exists(path)
    with open(path, "rb") as file:
        return b"data_dir" in file.read()


class Node(Server):
    """Starts `skald node ARGUMENTS`, by default on a free port of loopback.

    `env`: settings by their keys, as {"mqtt.max_inflight": 1}.
    `descriptors`: how many files it may have open.
    `wait`: returns when the node serves.
    `wrapper`: a command that runs it, as taskset.
    `as_configured`: as for an operator, only its file, `env` and `environment` decide.
    Otherwise it has `loops` loops (None: its default) and logs at the level info, and the variables
    SKALD_* of `environment` do not count.
    `options`: those of Server. With a `log_file`, only `port` tells when the node serves.

    Unless it has a `cwd` of its own or is given a data directory, it keeps everything in memory.
    """

    program = os.path.join(ROOT, "build", "skald")  # for nodes that name no other
    started = []  # all nodes, so that a test runner can stop those that a case leaves behind
    sanitizer_reports = []  # log lines of all nodes
    measure = None  # of a test runner: called with each node that serves; see `costs`

    def __init__(self, loops=2, env=None, arguments=(), descriptors=None, wait=True, program=None,
                 wrapper=(), as_configured=False, environment=os.environ, **options):
        self.loops, self.clients, self.program = loops, [], program or Node.program
        self.ports = {}  # by what they speak: "MQTT over TLS"
        self.listening = threading.Event()  # or it has ended
        self.costs = None  # the result of `measure`; its note() is called before the node stops
        environment = dict(environment)
        if not as_configured:
            environment = {k: v for k, v in environment.items() if not k.startswith("SKALD_")}
            env = {"node.loops": loops, "log.level": "info", **(env or {})}
        for key, value in (env or {}).items():
            if value is not None:
                environment["SKALD_" + key.upper().replace(".", "__")] = str(value)
        if not options.get("cwd") and not _names_data_dir(arguments, environment):
            environment["SKALD_NODE__DATA_DIR"] = ""  # unlike --memory, old releases know this
        command = [*wrapper, self.program, "node", *(arguments or ("--port", "0"))]
        if descriptors:
            command = ["sh", "-c", f'ulimit -n {descriptors} && exec "$@"', "sh", *command]
        super().__init__(command, environment=environment, **options)
        Node.started.append(self)
        if wait:
            self.wait_until_it_serves()

    def _on_line(self, line):
        if line and ("runtime error:" in line or "Sanitizer:" in line):
            Node.sanitizer_reports.append(line)
        found = line and re.search(r"listens on (\S+?)(?::(\d+))? for (MQTT[^(]*) \(", line)
        # A test that has seen a listener in `ports` may choose its `port`. So that is written
        # first, and not again for the listener's second address.
        if found and self.ports.get(found.group(3)) != (port := int(found.group(2) or 0)):
            self.port = port or self.port
            self.ports[found.group(3)] = port
        if (found and self.port) or line is None:  # a Unix socket may be named first
            self.listening.set()

    def wait_until_it_serves(self, patience=PATIENCE * 2):
        if self.log_file:
            self.wait_until_it_listens(patience)
        elif not self.listening.wait(patience) or self.port is None:
            self.stop()
            raise WireError("the node does not start: " + "".join(self.log[-5:]))
        self.costs = Node.measure and Node.measure(self)

    def socket(self, version=5, **options):
        client = Client(self.port, version, **options)
        self.clients.append(client)
        return client

    def client(self, name="", version=5, **options):
        """A client whose CONNECT was accepted; its CONNACK is in `connack`."""
        client = self.socket(version)
        client.name = name
        client.send(connect(name, version, **options))
        client.connack = client.next()
        equal((client.connack.type, client.connack.reason), (2, 0), "CONNACK")
        return client

    def subscriber(self, *filters, version=5, name="", properties=b"", **options):
        client = self.client(name, version, **options)
        wanted = suback(1, *[(f[1] & 3 if isinstance(f, tuple) else 0) for f in filters],
                        version=version)
        client.send(subscribe(1, *filters, version=version, properties=properties))
        early = []  # what is live may come before the ack [MQTT-3.8.4]
        while (got := client.receive()) is not None and got[0] >> 4 == 3:
            early.append(got)
        check(got == wanted, f"SUBACK: got {got}")
        client.data = bytearray(b"".join(early)) + client.data
        return client

    def forget_clients(self):
        for client in self.clients:
            client.close()
        self.clients = []

    def hang_up(self, outcome=r"reload: \d+ users"):
        """Sends SIGHUP, and waits for a new log line with this pattern."""
        before = len(self.logged(outcome))
        self.process.send_signal(signal.SIGHUP)
        until(lambda: len(self.logged(outcome)) > before, f"log line {outcome}")

    def accusation(self):
        """What a sanitizer or an assertion said."""
        for at, line in enumerate(self.log):
            if re.search(r"runtime error:|ERROR: \w+Sanitizer|assertion failed", line):
                return "".join(self.log[at:at + 25])
        return ""

    def stop(self, patience=PATIENCE):
        if self.alive() and self.costs:
            self.costs.note()
        self.forget_clients()
        return super().stop(patience)

    def __exit__(self, kind, error, trace):
        code = self.stop()
        if kind is None:
            equal(code, 0, "exit code after SIGTERM")
