"""Hosts in network namespaces, on one bridge with the test, and a DNS server for them."""
import itertools
import socket
import struct
import threading

from .machine import attempt, run, write

BRIDGE, SUBNET = "hosts", "10.244.0.0/24"
GATEWAY = "10.244.0.1"  # the test itself


def make_bridge():
    # Without an address of its own, a bridge takes that of a link, and changes it with that.
    run("ip", "-batch", "-", input=(
        f"link set lo up\nlink add {BRIDGE} address 02:00:00:00:00:01 type bridge\n"
        f"address add {GATEWAY}/24 dev {BRIDGE}\nlink set {BRIDGE} up\n"))


class Host:
    """An address that no earlier host has had."""

    def __init__(self, folder, number):
        self.address, self.link = f"10.244.0.{number}", f"host{number}"
        self.namespace = write(f"{folder}/{self.link}/net", "")
        self.resolver = write(f"{folder}/{self.link}/resolv.conf", f"nameserver {GATEWAY}\n")
        run("unshare", f"--net={self.namespace}", "ip", "-batch", "-", input=(
            f"link add eth0 type veth peer name {self.link} netns 1\nlink set lo up\n"
            f"address add {self.address}/24 dev eth0\nlink set eth0 up\n"))
        run("ip", "link", "set", self.link, "master", BRIDGE, "up")

    def refuses_anonymous_clients(self):
        """Also on loopback, from where a sidecar brings them."""
        return all("not authorised" in attempt("nsenter", f"--net={self.namespace}",
                                               "mosquitto_pub", "-h", to, "-t", "a", "-n").stderr
                   for to in (self.address, "127.0.0.1"))


class Network:
    """`resolve(name)` returns addresses."""

    def __init__(self, folder):
        self.folder, self.numbers, self.resolve = folder, itertools.count(2), lambda name: []
        make_bridge()
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((GATEWAY, 53))
        threading.Thread(target=self._serve, daemon=True).start()

    def host(self):
        return Host(self.folder, next(self.numbers))

    def _serve(self):
        while True:
            query, sender = self.socket.recvfrom(4096)
            labels, at = [], 12
            while query[at]:
                labels.append(query[at + 1:at + 1 + query[at]].decode())
                at += 1 + query[at]
            addresses = self.resolve(".".join(labels).lower())
            records = [struct.pack(">HHHIH", 0xC00C, 1, 1, 5, 4) + socket.inet_aton(address)
                       for address in addresses if query[at + 1:at + 3] == b"\0\1"]
            head = struct.pack(">5H", 0x8580 if addresses else 0x8583, 1, len(records), 0, 0)
            self.socket.sendto(query[:2] + head + query[12:at + 5] + b"".join(records), sender)
