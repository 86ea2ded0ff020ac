"""`./dev bench storm`: 10,000 clients come back at once over TLS. How long until all are served,
and how long a client that was connected before waits for its pings meanwhile: Skald beside
Mosquitto, with the same certificate. All programs share the cores; the clients speak TLS by way of
HAProxy.
"""
import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import threading
import time

from tests.bench import brokers
from tests.bench.tls import MOSQUITTO, SKALD, Bench, configure
from tools.testbed.packets import connect, frame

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
            self.link.sendall(frame(0xC0))
            self.link.recv(2)
            self.waits.append(time.monotonic() - begun)
            time.sleep(0.01)

    def stop(self):
        self.stopping = True
        self.join()
        return statistics.quantiles(self.waits, n=100)[98] * 1000


class Storm(Bench):
    def start(self, command, cpus):  # not pinned
        return subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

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
        figures = []
        for out in outs:
            with open(out, encoding="utf-8") as file:
                figures.append(json.load(file))
        missing = sum(one["not_connected"] for one in figures)
        if missing:
            print(f"{missing} clients were not served", file=sys.stderr)
        return max(one["connect_s"] for one in figures)

    def storm(self, name, clients):
        port = brokers.free_port()
        config = configure(name, self.folder, port, self.authority, "loops = 2\nworkers = 1")
        broker = self.start([self.paths[MOSQUITTO], "-c", config] if name == MOSQUITTO else
                            [self.paths[SKALD], "node", "--config", config], None)
        running = [broker]
        try:
            brokers.wait_until_it_listens(broker, port)
            ports = [brokers.free_port() for _ in range(PROXIES)]
            for plain in ports:
                running.append(self.start(["haproxy", "-db", "-f", self.proxy(plain, port)], None))
                brokers.wait_until_it_listens(running[-1], plain)
            self.come(ports, clients)  # so that the second time they come back
            probe = Probe(self.dial(port))
            probe.start()
            cpu = brokers.cpu_seconds(broker.pid)
            seconds = self.come(ports, clients)
            return {"until all are served, s": seconds, "CPU of the broker, s":
                    brokers.cpu_seconds(broker.pid) - cpu, "p99 of the probe, ms": probe.stop()}
        finally:
            for process in reversed(running):
                brokers.stop(process)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--skald", default="build/skald")
    parser.add_argument("--clients", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    brokers.raise_file_limit()
    rounds = {SKALD: [], MOSQUITTO: []}
    with tempfile.TemporaryDirectory(prefix="skald-bench-") as folder:
        bench = Storm(options, folder)
        for _ in range(options.rounds):
            for name, figures in rounds.items():
                figures.append(bench.storm(name, options.clients))
    print(f"{'':32} {SKALD:>10} {MOSQUITTO:>10}")
    for row in rounds[SKALD][0]:
        ours, theirs = (statistics.median(one[row] for one in rounds[name]) for name in rounds)
        print(f"{row:32} {ours:10.2f} {theirs:10.2f}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
