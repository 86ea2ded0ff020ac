"""A start waits for an address or a name that comes late (P17). Each node has a network namespace,
and its own /etc/hosts and /etc/resolv.conf."""
import contextlib
import os
import re
import socket
import subprocess
import sys

from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import READY, Node, check, equal, until
from tools.testbed.network import Network

LATE, LATE_6, NAME = "10.81.0.1", "fd00:81::1", "late.example"
LISTENER = "[[listener]]\nport = 1883\n"


def cluster(keys, seed="127.0.0.1"):
    return (f'{LISTENER}[cluster]\nport = 7880\ntrusted_network = true\n'
            f'seed_endpoints = ["{seed}"]\n{keys}\n')


# All that a start binds or resolves, and the words with which it says that it waits.
AWAITED = {
    "a listener": (f'{LISTENER}[[listener]]\nbind = "{LATE}"\nport = 1884\n',
                   rf"an address: \[\[listener\]\] .*{LATE}:1884"),
    "a listener of IPv6": (f'[[listener]]\nbind = "{LATE_6}"\nport = 1884\n',
                           rf"an address: \[\[listener\]\] .*{LATE_6}:1884"),
    "the admin port": (f'{LISTENER}[admin]\nbind = "{LATE}"\nport = 8080\n',
                       rf"an address: \[admin\] .*{LATE}:8080"),
    "a host that is an address": (cluster(f'host = "{LATE}"', LATE),
                                  rf"an address: \[cluster\] .*{LATE}"),
    "a host that is a name": (cluster(f'host = "{NAME}"', NAME),
                              rf"an address: \[cluster\] .*{NAME}"),
    "a bind that is an address": (cluster(f'host = "{NAME}"\nbind = "{LATE}"', NAME),
                                  rf"an address: \[cluster\] .*{LATE}"),
    "a bind that is a name": (cluster(f'host = "{LATE}"\nbind = "{NAME}"', LATE),
                              rf"an address: \[cluster\] .*{NAME}"),
    "a seed": (cluster(f'host = "{LATE}"\nbind = "0.0.0.0"', NAME), NAME),
}
# What a start does not wait for.
OUTSIDE = f"""{LISTENER}
[auth]
http_url = "https://{NAME}/login"
[[bridge]]
name = "cloud"
addresses = ["{NAME}:1883"]
topics = ["a/# out 1"]
[[sink]]
name = "pager"
filter = "b/#"
type = "http"
url = "https://{NAME}/"
"""


class Machine:
    """A host with one node, and a socket that stands for systemd."""

    def __init__(self, host, place, config):
        self.host, self.place = host, place
        self.write("hosts", "127.0.0.1 localhost\n")
        self.write("resolv.conf", "nameserver 127.0.0.1\noptions timeout:30\n")
        self.write("skald.toml", f'[node]\nname = "one"\ndata_dir = "data"\n{config}')
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.manager.bind(os.path.join(place, "notify"))
        self.manager.settimeout(READY)
        mounts = "mount --bind hosts /etc/hosts && mount --bind resolv.conf /etc/resolv.conf"
        with host.entered():
            self.node = Node(1, arguments=("--config", "skald.toml"), wait=False, cwd=place,
                             wrapper=("unshare", "-m", "sh", "-c", mounts + ' && exec "$@"', "sh"),
                             environment={**os.environ, "NOTIFY_SOCKET": f"{place}/notify"})

    def write(self, name, text):
        with open(os.path.join(self.place, name), "a", encoding="utf-8") as file:
            file.write(text)

    def ip(self, *words):
        with self.host.entered():
            subprocess.run(["ip", *words], check=True,
                           env={"PATH": os.environ["PATH"] + ":/usr/sbin:/sbin"})

    def get_network(self):
        self.ip("address", "add", LATE + "/32", "dev", "lo")
        self.ip("address", "add", LATE_6 + "/128", "dev", "lo")
        self.write("hosts", f"{LATE} {NAME}\n")

    def waits(self, what, words):
        pattern = "waiting for " + words
        until(lambda: self.node.logged(pattern) or not self.node.alive(), f"{what}: it says so")
        check(self.node.alive(), f"{what}: exit {self.node.process.poll()}: {self.node.log[-1:]}")
        self.told("^STATUS=.*" + pattern)

    def told(self, pattern):
        while not re.search(pattern, self.manager.recv(999).decode()):
            pass


@contextlib.contextmanager
def machines(*configs):
    with Network(len(configs)) as network, contextlib.ExitStack() as stack:
        made = [Machine(host, stack.enter_context(folder()), config)
                for host, config in zip(network.hosts, configs)]
        for one in made:
            stack.enter_context(one.manager)
            stack.callback(one.node.kill)
        yield made


@slow
@OWN
def test_a_start_waits_for_each_address_and_name():
    with machines(*(config for config, _ in AWAITED.values())) as all_of_them:
        for machine, (what, (_, words)) in zip(all_of_them, AWAITED.items()):
            machine.waits(what, words)
        for machine in all_of_them:
            machine.get_network()
        for machine, what in zip(all_of_them, AWAITED):
            machine.node.wait_until_it_serves(READY)
            machine.told("READY=1")
            check(len(machine.node.logged("waiting for an address")) <= 2, f"{what}: few lines")
            equal(machine.node.stop(), 0, f"{what}: exit code")


@slow
@OWN
def test_a_signal_ends_each_wait():
    with machines(*(config for config, _ in AWAITED.values())) as all_of_them:
        for machine, (what, (_, words)) in zip(all_of_them, AWAITED.items()):
            machine.waits(what, words)
            equal(machine.node.stop(), 0, f"{what}: exit code")


@slow
@OWN
def test_a_listener_loses_its_address_while_the_node_waits_for_its_cluster():
    """The ports are bound again before each liveness epoch."""
    listener = f'[[listener]]\nbind = "{LATE}"\nport = 1884\n'
    with machines(listener + cluster("", NAME)) as (machine,):
        machine.waits("at first", "an address")
        machine.ip("address", "add", LATE + "/32", "dev", "lo")
        machine.waits("the seed", NAME)
        machine.ip("address", "delete", LATE + "/32", "dev", "lo")
        machine.write("hosts", f"127.0.0.1 {NAME}\n")
        machine.waits("again", "an address")
        machine.ip("address", "add", LATE + "/32", "dev", "lo")
        machine.node.wait_until_it_serves(READY)


@OWN
def test_a_signal_ends_the_wait_for_a_silent_name_server():
    config, words = AWAITED["a host that is a name"]
    with machines(config) as (machine,):
        machine.waits("the name", words)
        with machine.host.entered(), socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
            server.bind(("127.0.0.1", 53))
            server.settimeout(READY)
            server.recv(999)
            equal(machine.node.stop(), 0, "exit code")


@OWN
def test_outside_services_delay_no_start_and_a_taken_port_ends_it():
    with machines(OUTSIDE, AWAITED["a listener"][0]) as (free, taken):
        free.node.wait_until_it_serves()
        taken.waits("a listener", "an address")
        with taken.host.entered(), socket.create_server(("0.0.0.0", 1884)):
            taken.get_network()
            equal(taken.node.ended(), 1, "exit code")
        check(taken.node.logged("1884: Address already in use"), "the reason")


if __name__ == "__main__":
    sys.exit(main(globals()))
