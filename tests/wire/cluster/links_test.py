"""Three nodes whose links break, one or all: clients of the majority hardly notice it, and a node
without the others lets its clients go."""
import os
import resource
import socket
import sys
import time

from tests.wire import bounds
from tests.wire.cluster.helpers import Nodes
from tests.wire.harness import OWN, main, measured, memory, slow
from tests.wire.messages import KEPT
from tools.testbed import PATIENCE, Cluster, WireError, check, elapse, equal, until
from tools.testbed.packets import PINGREQ, PINGRESP, connect, puback, publish, subscribe


def round_trip(source, to, topic, payload):
    """Seconds from the publish at one node until its ack, and until the message is at the other."""
    began = time.monotonic()
    source.send(publish(topic, payload, 1, 1))
    equal(source.next(PATIENCE).type, 4, "PUBACK")
    acked = time.monotonic() - began
    got = to.next(PATIENCE)
    equal((got.topic, got.payload), (topic, payload.encode()), "the message")
    to.send(puback(got.packet_id))
    return acked, time.monotonic() - began


@slow
@OWN
@memory(400)
@measured
def test_a_broken_link_between_two_nodes():
    """Longer than a liveness epoch and its clients' grace: nobody may lose them."""
    with Nodes() as nodes:
        clients = [node.client(f"c{number}") for number, node in enumerate(nodes.cluster.nodes)]
        for number, client in enumerate(clients):
            equal(client.ask(subscribe(1, (f"to/{number}", 1))).type, 9, "SUBACK")
        for a, b in ((0, 1), (1, 2), (2, 0)):
            nodes.hold([(a, b), (b, a)], True)
            slowest, deadline = 0, time.monotonic() + 9
            while time.monotonic() < deadline:
                for source, to in ((a, b), (b, a)):
                    took = round_trip(clients[source], clients[to], f"to/{to}", str(deadline))
                    slowest = max(slowest, *took)
                clients[a].readable(0.02)  # a moderate load
            bounds.seconds(slowest, 1.5, "the slowest message")
            subscriber = nodes.cluster.nodes[a].subscriber(("new", 1))
            round_trip(clients[b], subscriber, "new", "one")
            nodes.hold([(a, b), (b, a)], False)
        for client in clients:
            client.exchange(PINGREQ, PINGRESP)


@slow
@OWN
@memory(400)
@measured
def test_a_node_without_the_others_sends_its_clients_away():
    with Nodes() as nodes:
        alone, other = nodes.cluster.nodes[1:]
        client = alone.client("moves", clean=False, properties=KEPT)
        subscriber = other.subscriber(("news", 1))
        cut = [link for link in nodes.links.between if 1 in link]
        nodes.hold(cut, True)
        began = time.monotonic()
        client.send(publish("news", "lost", 1, 1))

        def turned_away():
            """A new client gets no CONNACK, and is told by a close."""
            try:
                new = alone.socket()
                new.send(connect("new"))
                return new.receive(1) is None
            except OSError:
                return True
            except WireError:  # no answer yet
                return False
        until(turned_away, "new clients are turned away", PATIENCE)
        bounds.seconds(time.monotonic() - began, 2.5, "the first new client is closed")
        while got := client.receive(PATIENCE):  # DISCONNECT
            check(got[0] >> 4 != 4, f"a PUBACK for a message that never left the node: {got!r}")
        bounds.seconds(time.monotonic() - began, 10, "the old client is closed")
        equal(other.client("moves", clean=False, properties=KEPT).connack.present, 1, "present")
        check(not subscriber.readable(0), "nobody has got the message")
        nodes.hold(cut, False)

        def serves():
            try:
                return alone.client("again").exchange(PINGREQ, PINGRESP) is None
            except (WireError, OSError):
                return False
        until(serves, "it serves again", 3 * PATIENCE)


@slow
@OWN
@memory(400)
def test_a_client_that_leaves_a_node_without_the_others_leaves_its_will():
    """The node reads no client then. It must not take this one for a client that it sent away: the
    wills of those wait for their return."""
    with Nodes() as nodes:
        first, second = nodes.cluster.nodes[:2]
        watcher = first.client("watcher", clean=False, properties=KEPT)
        equal(watcher.ask(subscribe(1, ("gone", 1))).type, 9, "SUBACK")
        stays = second.client("stays")
        leaves = second.client("leaves", will=("gone", "now", 1, False, b""))
        nodes.hold(nodes.links.between, True)
        elapse(1)  # longer than a lease
        leaves.close()
        while stays.receive(2 * PATIENCE):
            pass  # until it is sent away
        nodes.hold(nodes.links.between, False)

        def back(node, name):
            try:
                return node.client(name, clean=False, properties=KEPT)
            except (WireError, OSError):
                return None
        until(lambda: back(second, "leaves"), "it is back", 3 * PATIENCE)
        back_again = []
        until(lambda: back_again.append(back(first, "watcher")) or back_again[-1], "the watcher",
              3 * PATIENCE)
        equal(back_again[-1].next(3 * PATIENCE).topic, "gone", "the will")


@slow
@OWN
@memory(400)
@measured
def test_39_strangers_on_the_port_of_nodes():
    """Silent ones, and bytes that promise much or mean nothing: the nodes do not notice, and a node
    that comes back finds the others."""
    first = [b"", b"\0" * 64, b"\xff" * 4096, b"GET / HTTP/1.1\r\n\r\n", connect("x"),
             b"\x16\x03\x01\x02\0\x01" + b"\0" * 500,
             b"\0\0\0\0" + b"\xff\xff\xff\x0f"]  # a Cap'n Proto message of 2 GiB
    with Cluster() as cluster:
        source, to = cluster.nodes[0].client(), cluster.nodes[1].subscriber(("a", 1))
        before = cluster.nodes[0].memory()
        strangers = []
        try:
            for number in range(700):
                one = socket.create_connection(("127.0.0.1", cluster.ports[0]), PATIENCE)
                strangers.append(one)
                try:
                    one.sendall(first[number % len(first)])
                except OSError:
                    pass  # turned away already
                if number % 50 == 0:
                    took = round_trip(source, to, "a", str(number))
                    bounds.seconds(max(took), 1, "the slowest message")
            bounds.memory(cluster.nodes[0].memory() - before, 40 << 20, "memory for strangers")
            cluster.kill(2)
            cluster.start(2)
            cluster.wait()
            round_trip(source, cluster.nodes[2].subscriber(("b", 1)), "b", "back")
        finally:
            for one in strangers:
                one.close()


@OWN
@memory(400)
def test_a_node_accepts_others_again_after_its_descriptors_have_run_out():
    with Cluster() as cluster:
        pid, address = cluster.nodes[0].pid, ("127.0.0.1", cluster.ports[0])
        limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        used = {int(name) for name in os.listdir(f"/proc/{pid}/fd")}
        lowest_free = min(set(range(len(used) + 1)) - used)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (lowest_free, limits[1]))
        with socket.create_connection(address, PATIENCE):
            until(lambda: len(cluster.nodes[0].logged("Too many open files")) > 1, "two attempts")
        resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
        with socket.create_connection(address, PATIENCE) as stranger:
            stranger.sendall(b"\0\0\0\0\xff\xff\xff\x0f")  # a message that is too large
            try:
                stranger.recv(1)
            except TimeoutError as error:
                raise WireError("the node does not accept the connection") from error


if __name__ == "__main__":
    sys.exit(main(globals()))
