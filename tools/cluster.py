"""Several nodes of one cluster on this machine: ./dev cluster N.

Node I serves MQTT on port 1882 + I, HTTP on 8080 + I and other nodes on 7880 + I; its state is in
data-I. Ctrl-C stops all. From another terminal, --stop I and --start I act on a running cluster.
"""

import argparse
import os
import pathlib
import signal
import sys
import threading
import time

from tools.testbed import ROOT, Node, NodeConfig

STOP_SECONDS = 30
ENDS = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}  # Ctrl-C, or the terminal closes


class Config(NodeConfig):
    @property
    def path(self):
        return self.data + ".toml"


class Member:
    """A node that another call of this program may have started."""

    def __init__(self, number, count, offset):
        self.number = number
        self.offset = offset
        self.config = Config(ROOT, number, port=self.port(1882), admin_port=self.port(8080),
                             peer_port=self.port(7880),
                             seeds=[f"127.0.0.1:{7880 + offset + i}" for i in range(1, count + 1)])
        self.log = self.config.data + ".log"
        self.pid_file = pathlib.Path(self.config.data + ".pid")

    def port(self, first):
        return first + self.offset + self.number

    def pid(self):
        """Of the running process; None if there is none."""
        try:
            pid = int(self.pid_file.read_text())
            command = pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()
        except (OSError, ValueError):
            return None
        return pid if self.config.path.encode() in command else None

    def start(self):
        if self.pid():
            sys.exit(f"node{self.number} runs already (pid {self.pid()}): --stop {self.number} "
                     "ends it")
        # A session of its own: Ctrl-C in the terminal is for the parent alone.
        node = Node(arguments=("--config", self.config.path), as_configured=True, wait=False,
                    log_file=self.log, own_session=True, outlives=True)
        self.pid_file.write_text(str(node.pid))
        threading.Thread(target=node.process.wait, daemon=True).start()

    def stop(self):
        pid = self.pid()
        if pid:
            os.kill(pid, signal.SIGTERM)
        return pid

    def wait(self):
        deadline = time.monotonic() + STOP_SECONDS
        while pid := self.pid():
            if time.monotonic() > deadline:
                print(f"node{self.number} did not stop in time: killed")
                os.kill(pid, signal.SIGKILL)
                return
            time.sleep(0.05)


class Logs:
    """Prints what the nodes log from now on, whoever starts them, in order of time."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.follow)
        self.files = []
        for node in nodes:
            self.files.append(open(node.log, "a+", errors="replace"))
            self.files[-1].seek(0, os.SEEK_END)
        self.silent = {node.number for node in nodes}  # did not serve yet
        self.thread.start()

    def follow(self):
        last = False
        while not last:
            last = self.ended.wait(0.1)
            lines = []
            for node, file in zip(self.nodes, self.files):
                new = file.readlines()
                # A line that is no log line stays behind the one before it.
                time_of = ""
                for line in new:
                    time_of = line[:24] if line[:2] == "20" else time_of
                    lines.append((time_of, node.number, line))
            lines.sort(key=lambda one: one[0])
            for _, number, line in lines:
                print(f"node{number} | {line}", end="", flush=True)
            served = {number for _, number, line in lines if " listens on " in line}
            if self.silent and self.silent <= served:
                tell_what_to_try(self.nodes)
            self.silent -= served

    def end(self):
        self.ended.set()
        self.thread.join()


def tell_what_to_try(nodes):
    first, last, count = nodes[0].port(1882), nodes[-1].port(1882), len(nodes)
    offset = f" --offset {nodes[0].offset}" if nodes[0].offset else ""
    print(f"""
All {count} nodes serve, as one broker: MQTT on ports {first} to {last}. In other terminals:
  mosquitto_sub -p {first} -t 'a/#' -v
  mosquitto_pub -p {last} -t a/b -m hello
  ./dev cluster {count}{offset} --stop 2       ./dev cluster {count}{offset} --start 2
Ctrl-C stops all.
""", flush=True)


def run(nodes):
    running = [node for node in nodes if node.pid()]
    if running:
        numbers = ", ".join(str(node.number) for node in running)
        sys.exit(f"still running: node {numbers}, of another ./dev cluster; Ctrl-C there, or "
                 "--stop here, ends them")
    for node in nodes:
        node.config.write()
    logs = Logs(nodes)
    for node in nodes:
        node.start()
    signal.sigwait(ENDS)
    print("stopping", flush=True)
    for node in nodes:
        node.stop()
    for node in nodes:
        node.wait()
    logs.end()


def main():
    parser = argparse.ArgumentParser(prog="./dev cluster", description=__doc__)
    parser.add_argument("count", type=int, nargs="?", default=3, help="how many nodes")
    parser.add_argument("--stop", type=int, metavar="I", help="stops node I of a running cluster")
    parser.add_argument("--start", type=int, metavar="I", help="starts it again")
    parser.add_argument("--offset", type=int, default=0, help="added to all ports")
    arguments = parser.parse_args()
    nodes = [Member(i, arguments.count, arguments.offset) for i in range(1, arguments.count + 1)]
    chosen = arguments.stop or arguments.start
    if chosen is None:
        signal.pthread_sigmask(signal.SIG_BLOCK, ENDS)
        run(nodes)
        return
    if not 1 <= chosen <= arguments.count:
        parser.error(f"there is no node {chosen}")
    node = nodes[chosen - 1]
    if arguments.start:
        node.start()
        print(f"node{chosen} started")
    elif node.stop():
        node.wait()
        print(f"node{chosen} stopped")
    else:
        sys.exit(f"node{chosen} does not run")


if __name__ == "__main__":
    main()
