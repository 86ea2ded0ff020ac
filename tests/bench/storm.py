"""`./dev bench storm`: 10,000 clients come back at once over TLS. How long until all are served,
and how long a client that was connected before waits for its pings meanwhile: Skald beside
Mosquitto, with the same certificate. All programs share the cores; the clients speak TLS by way of
HAProxy.
"""
import contextlib
import json
import os
import statistics
import subprocess
import sys
import tempfile
import threading
import time

from tests.bench import brokers
from tests.bench.options import option
from tests.bench.tls import MOSQUITTO, SKALD, Bench
from tools.testbed.packets import PINGREQ, connect

PROXIES = 2  # each has two descriptors a client


class Probe(threading.Thread):
    """Pings on a connection of its own, 100 times a second."""

    def __init__(self, link):
        super().__init__(daemon=True)
        self.link, self.waits, self.stopping = link, [], False
        link.sendall(connect("probe", 4))
        link.recv(4)

    def run(self):
        while not self.stopping:
            begun = time.monotonic()
            self.link.sendall(PINGREQ)
            self.link.recv(2)
            self.waits.append(time.monotonic() - begun)
            time.sleep(0.01)

    def stop(self):
        self.stopping = True
        self.join()
        return statistics.quantiles(self.waits, n=100)[98] * 1000


class Storm(Bench):
    def __init__(self, options, folder):
        super().__init__(options, folder)
        self.cpus = (None, None)  # not pinned

    def proxy(self, plain, port):
        config = super().proxy(plain, port)
        with open(config, encoding="ascii") as file:
            text = file.read().replace("nbthread 1\n", "nbthread 1\n  maxconn 9000\n")
            text = text.replace("listen it\n", "listen it\n  maxconn 9000\n")
            # A handshake may wait for all others.
            text = text.replace("timeout connect 5s", "timeout connect 60s")
        config = f"{config}.{plain}"
        with open(config, "w", encoding="ascii") as file:
            file.write(text.replace("ssl verify none", "ssl verify none no-ssl-reuse"))
        return config

    def come(self, ports, clients):
        """All clients at once; seconds until the last one has its CONNACK."""
        outs = [os.path.join(self.folder, f"storm{port}.json") for port in ports]
        share = str(clients // len(ports))
        runs = [subprocess.Popen(
            [self.paths[SKALD], "bench", "conn", "-m", share, "--port", str(port), "--quiet",
             "--prefix", f"storm{port}", "--connect-burst", share, "-d", "1",
             "--connect-timeout", "60", "--json", out], stdout=subprocess.DEVNULL)
            for port, out in zip(ports, outs)]
        for run in runs:
            run.wait(300)
        stats = []
        for out in outs:
            with open(out, encoding="utf-8") as file:
                stats.append(json.load(file))
        missing = sum(one["not_connected"] for one in stats)
        if missing:
            print(f"{missing} clients were not served", file=sys.stderr)
        return max(one["connect_s"] for one in stats)

    def storm(self, name, clients):
        with contextlib.ExitStack() as running:
            broker = running.enter_context(self.start(name, "loops = 2\nworkers = 1"))
            ports = [running.enter_context(self.start_proxy(broker)).port for _ in range(PROXIES)]
            self.come(ports, clients)  # so that the second time they come back
            probe = Probe(self.dial(broker.port))
            probe.start()
            cpu = broker.cpu_seconds()
            seconds = self.come(ports, clients)
            return {"until all are served, s": seconds,
                    "CPU of the broker, s": broker.cpu_seconds() - cpu,
                    "p99 of the probe, ms": probe.stop()}


OPTIONS = [option("--clients", 10_000), option("--rounds", 3)]


def main(options):
    brokers.raise_file_limit()
    rounds = {SKALD: [], MOSQUITTO: []}
    with tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        bench = Storm(options, folder)
        for _ in range(options.rounds):
            for name, stats in rounds.items():
                stats.append(bench.storm(name, options.clients))
    print(f"{'':32} {SKALD:>10} {MOSQUITTO:>10}")
    for row in rounds[SKALD][0]:
        ours, theirs = (statistics.median(one[row] for one in rounds[name]) for name in rounds)
        print(f"{row:32} {ours:10.2f} {theirs:10.2f}")
    return 0
