"""`./dev bench tls`: what TLS costs Skald (one loop) and Mosquitto, with the same certificate.

The load generator speaks plain TCP to HAProxy, which speaks TLS to the broker: only the broker's
own CPU time is counted. Runs of the brokers take turns; stats are medians. Exits with 1 when a
gate does not hold.
"""
import json
import os
import socket
import statistics
import subprocess
import tempfile

from tests.bench import brokers
from tests.bench.options import option
from tests.wire.certificates import Authority
from tools.testbed import Node, Server
from tools.testbed.packets import PINGREQ, connect

# Defaults of OpenSSL for all programs here. A machine's own configuration may prefer P-384, with
# which a handshake takes twenty times as long.
os.environ["OPENSSL_CONF"] = os.devnull
import ssl  # noqa: E402

SKALD, MOSQUITTO = "skald", "mosquitto"
HANDSHAKES, IDLE = 1000, 1000
# What Skald may need of what Mosquitto needs.
GATES = {"handshake, us CPU": 1.1, "idle connection, bytes": 1.1,
         "message at full speed, us CPU": 0.25, "message at 5,000/s, us CPU": 1.0}


def configure(name, folder, port, authority, threads=""):
    """The path of the broker's configuration."""
    certificate, key = authority.server
    config = os.path.join(folder, f"{name}.conf")
    here = os.path.dirname(os.path.abspath(__file__))
    if name == MOSQUITTO:
        with open(os.path.join(here, "mosquitto.conf"), encoding="utf-8") as source:
            text = source.read().replace("listener 18830", f"listener {port}")
        text += f"certfile {certificate}\nkeyfile {key}\n"
    else:
        with open(os.path.join(here, "skald.toml"), encoding="utf-8") as source:
            text = source.read()
        if threads:
            text = text.replace("loops = 1\nworkers = 1", threads)
        text += (f'[[listener]]\nbind = "127.0.0.1"\nport = {port}\nprotocol = "tls"\n'
                 f'certificate_file = "{certificate}"\nkey_file = "{key}"\n')
    with open(config, "w", encoding="utf-8") as target:
        target.write(text)
    return config


class Bench:
    def __init__(self, options, folder):
        self.options, self.folder = options, folder
        self.paths = brokers.find_paths(options.skald)
        self.authority = Authority(folder)
        self.authority.server = self.authority.sign("localhost")
        for name in os.listdir(folder):
            os.chmod(os.path.join(folder, name), 0o644)  # Mosquitto leaves root behind
        os.chmod(folder, 0o755)
        self.client = ssl.create_default_context(cafile=self.authority.file)
        cpus = sorted(os.sched_getaffinity(0))
        self.cpus = (cpus[:1], cpus[1:2]) if len(cpus) > 1 else (cpus, cpus)

    def start(self, name, threads=""):
        """The broker, as a Server that listens."""
        port = brokers.free_port()
        config = configure(name, self.folder, port, self.authority, threads)
        wrapper, options = brokers.pinned(self.cpus[0]), {"port": port, "log_file": os.devnull}
        if name == MOSQUITTO:
            broker = Server([*wrapper, self.paths[MOSQUITTO], "-c", config], **options)
        else:
            broker = Node(arguments=("--config", config), program=self.paths[SKALD],
                          wrapper=wrapper, as_configured=True, wait=False, **options)
        broker.wait_until_it_listens()
        return broker

    def start_proxy(self, broker):
        """It takes plain TCP, and speaks TLS to the broker."""
        plain = brokers.free_port()
        proxy = Server([*brokers.pinned(self.cpus[1]), "haproxy", "-db", "-f",
                        self.proxy(plain, broker.port)], plain, os.devnull)
        proxy.wait_until_it_listens()
        return proxy

    def run(self, name):
        with self.start(name) as broker:
            stats = {"handshake, us CPU": self.handshakes(broker),
                       "idle connection, bytes": self.idle(broker)}
            with self.start_proxy(broker) as proxy:
                for speed, rate in (("full speed", "0"), ("5,000/s", "5000")):
                    stats[f"message at {speed}, us CPU"] = self.messages(broker.pid, proxy.port,
                                                                           rate)
            return stats

    def proxy(self, plain, port):
        config = os.path.join(self.folder, "haproxy.cfg")
        with open(config, "w", encoding="ascii") as file:
            file.write("global\n  nbthread 1\ndefaults\n  mode tcp\n  timeout connect 5s\n"
                       "  timeout client 60s\n  timeout server 60s\n"
                       f"listen it\n  bind 127.0.0.1:{plain}\n"
                       f"  server broker 127.0.0.1:{port} ssl verify none\n")
        return config

    def dial(self, port):
        return self.client.wrap_socket(socket.create_connection(("127.0.0.1", port), 30),
                                       server_hostname="localhost")

    def handshakes(self, broker):
        self.dial(broker.port).close()
        before = broker.cpu_seconds()
        for _ in range(HANDSHAKES):
            self.dial(broker.port).close()
        return (broker.cpu_seconds() - before) / HANDSHAKES * 1e6

    def idle(self, broker):
        """Of connections that have said CONNECT and one PINGREQ."""
        held = []

        def add(count):
            for _ in range(count):
                link = self.dial(broker.port)
                link.sendall(connect(f"idle{len(held)}", 4, keep_alive=600))
                link.recv(4)
                link.sendall(PINGREQ)
                link.recv(2)
                held.append(link)
        add(200)  # what any first connections need
        before = broker.memory()
        add(IDLE)
        grown = broker.memory() - before
        for link in held:
            link.close()
        return grown / IDLE

    def messages(self, pid, port, rate):
        """CPU time for a message that comes from one client and goes to another, QoS 0."""
        with tempfile.NamedTemporaryFile(prefix="skald-bench-", suffix=".json") as out:
            command = [*brokers.pinned(self.cpus[1]), self.paths[SKALD],
                       "bench", "pair", "-n", "10", "-q", "0", "-s", "64", "-r", rate, "-d", "4",
                       "--port", str(port), "--broker-pid", str(pid), "--quiet",
                       "--json", out.name]
            done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
            text = out.read()
        if not text:
            raise brokers.BrokerFailed(done.stderr)
        stats = json.loads(text)
        return stats["broker_cpu_s_per_100k"] * 10


OPTIONS = [option("--rounds", 3)]


def main(options):
    brokers.raise_file_limit()
    rounds = {SKALD: [], MOSQUITTO: []}
    with tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        bench = Bench(options, folder)
        for _ in range(options.rounds):
            for name, stats in rounds.items():
                stats.append(bench.run(name))
    failed = False
    print(f"{'':32} {SKALD:>10} {MOSQUITTO:>10} {'ratio':>7} {'gate':>6}")
    for row, gate in GATES.items():
        ours, theirs = (statistics.median(one[row] for one in rounds[name]) for name in rounds)
        failed |= ours > gate * theirs
        print(f"{row:32} {ours:10.1f} {theirs:10.1f} {ours / theirs:7.2f} {gate:6.2f}"
              f"{'' if ours <= gate * theirs else '  FAILED'}")
    return 1 if failed else 0
