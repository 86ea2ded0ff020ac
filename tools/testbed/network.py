"""Hosts with the kernel's own TCP, joined by links with delay, loss, a rate and outages.

    with Network(3) as network:
        network.all().set(round_trip_ms=30, loss=0.01)
        network.between(0, 1).set(rate_kbit=1000)
        network.around(2).set(down=True)
        with network.hosts[0].entered():
            ...     # sockets, threads and processes that are created here belong to host 0

Each host is a network namespace with a TUN device, and forwarder.py is the router between them.
The machine's own network is not touched, and nothing outlives the process. sites.py runs nodes on
such hosts.

Without root, the first Network moves the process into a user namespace, as `unshare -Urn` does.
The process must have no other thread at that moment, and has only loopback afterwards.
"""
import collections
import contextlib
import ctypes
import fcntl
import functools
import itertools
import json
import os
import shutil
import struct
import subprocess
import sys
import threading

from .checks import Skip, check
from .node import ROOT

CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
NAMESPACE = "/proc/thread-self/ns/net"
SUBNET = "10.80.0"

# IP bytes and packets that arrived, and packets that did not.
Counters = collections.namedtuple("Counters", "bytes packets dropped")


_LIBC = ctypes.CDLL(None, use_errno=True)


def _call(function, *arguments):
    if function(*arguments):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), function.__name__)


def _ip(*commands):
    program = shutil.which("ip", path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin")
    if not program:
        raise Skip("ip (iproute2) is not installed")
    subprocess.run([program, "-batch", "-"], input="\n".join(commands), text=True, check=True)


@contextlib.contextmanager
def _returning():
    """Afterwards, the thread is in its present network namespace again."""
    with open(NAMESPACE, "rb") as home:
        try:
            yield
        finally:
            _call(_LIBC.setns, home.fileno(), CLONE_NEWNET)


@functools.cache
def _gain_privileges():
    with contextlib.suppress(PermissionError), _returning():
        return  # unless setns() is refused
    maps = {"setgroups": "deny", "uid_map": f"0 {os.geteuid()} 1", "gid_map": f"0 {os.getegid()} 1"}
    # A child tries first, because a refusal halfway would leave this process without loopback.
    subprocess.run(["unshare", "-Urn", "true"], check=True)
    _ip()
    _call(_LIBC.unshare, CLONE_NEWUSER | CLONE_NEWNET)
    for name, text in maps.items():
        with open(f"/proc/self/{name}", "w", encoding="ascii") as file:
            file.write(text)
    _ip("link set lo up")


def address_of(index):
    return f"{SUBNET}.{index + 1}"


class Host:
    def __init__(self, index, mtu):
        self.address = address_of(index)
        with _returning():
            _call(_LIBC.unshare, CLONE_NEWNET)
            self.device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
            self.namespace = os.open(NAMESPACE, os.O_RDONLY)
            fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", b"net", IFF_TUN | IFF_NO_PI))
            # The long queue prevents losses while the forwarder waits for a core. The route names
            # the congestion control, because the default differs between machines.
            _ip("link set lo up", f"link set net mtu {mtu} txqueuelen 20000 up",
                f"address add {self.address}/32 dev net",
                f"route add {SUBNET}.0/24 dev net congctl cubic")

    @contextlib.contextmanager
    def entered(self):
        """The calling thread is on this host meanwhile."""
        with _returning():
            _call(_LIBC.setns, self.namespace, CLONE_NEWNET)
            yield


class LinkSet:
    """Some links of a network. `pairs`: (from, to), by the indexes of hosts."""

    def __init__(self, network, pairs):
        self._network, self._pairs = network, list(pairs)

    def set(self, *, round_trip_ms=None, loss=None, rate_kbit=None, queue_s=None, down=None):
        """Changes the given conditions, for each direction by itself.

        `round_trip_ms`: a packet takes half of this.
        `loss`: the share of packets that is dropped at random.
        `rate_kbit`: of IP bytes; 0 is no limit.
        `queue_s`: a packet that would wait longer for its turn is dropped; 0.25 at first.
        `down`: all packets are dropped, and no sender is told.
        """
        changes = {"delay_s": round_trip_ms and round_trip_ms / 2000, "loss": loss,
                   "rate_kbit": rate_kbit, "queue_s": queue_s, "down": down}
        self._network.tell(self._pairs, {k: v for k, v in changes.items() if v is not None})

    def counters(self):
        return Counters(*self._network.tell(self._pairs, {}))


class Network:
    """`count` hosts, with perfect links at first. Raises Skip where the machine forbids them."""

    def __init__(self, count, mtu=1500):
        try:
            _gain_privileges()
            self.hosts = [Host(index, mtu) for index in range(count)]
        except (OSError, subprocess.CalledProcessError) as error:
            raise Skip(f"network namespaces with TUN devices are not available: {error}") from None
        devices = [host.device for host in self.hosts]
        self._telling = threading.Lock()
        self._forwarder = subprocess.Popen(
            [sys.executable, "-B", "-m", "tools.testbed.forwarder", *map(str, devices)], cwd=ROOT,
            pass_fds=devices, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            start_new_session=True)
        self.all().counters()  # it runs

    def tell(self, pairs, changes):
        with self._telling:
            print(json.dumps([pairs, changes]), file=self._forwarder.stdin, flush=True)
            answer = self._forwarder.stdout.readline()
        check(answer, "the forwarder has ended")
        return json.loads(answer)

    def between(self, *indexes):
        return LinkSet(self, itertools.permutations(indexes, 2))

    def all(self):
        return self.between(*range(len(self.hosts)))

    def around(self, index):
        pairs = itertools.permutations(range(len(self.hosts)), 2)
        return LinkSet(self, (pair for pair in pairs if index in pair))

    def one_way(self, source, to):
        return LinkSet(self, [(source, to)])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._forwarder.communicate()
        for host in self.hosts:
            os.close(host.device)
            os.close(host.namespace)
