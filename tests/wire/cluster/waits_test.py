"""No client waits for ever (docs/reference/waits.md): the quorum is cut under each wait, in each
version. tests/scripts/cluster/waits*.txt cut that of the other stores."""
import sys
import time

from tests.wire import bounds
from tests.wire.harness import OWN, main, measured, memory, slow
from tools.testbed import LONG, PATIENCE, Cluster, check, equal
from tools.testbed.packets import (DISCONNECT, PUBACK, PUBREC, Packet, connect, prop, publish,
                                   pubrec, pubrel, subscribe, unsubscribe)

LONGEST = 20 + PATIENCE / 2  # seconds: the longest deadline, on a machine with other work


def prepare_waits(node, version):
    """By name: a client with a persistent session, and a packet whose answer needs ranges."""
    def client(name, *filters):
        options = {"version": version, "name": f"{name}-{version}", "clean": False}
        if version == 5:
            options["properties"] = prop(0x11, 600)
        one = node.client(**options)
        if filters:
            equal(one.ask(subscribe(1, *filters, version=version)).type, 9, "SUBACK")
        return one

    client("away", ("queued", 2)).close()
    releases, receives = client("releases"), client("receives", (f"to/{version}", 2))
    first = publish(f"to/{version}", "x", 2, 7, version)
    equal(releases.ask(first).type, PUBREC, "PUBREC")
    return {
        "SUBSCRIBE": (client("adds"), subscribe(2, ("new", 1), version=version)),
        "UNSUBSCRIBE": (client("removes", ("old", 1)), unsubscribe(2, "old", version=version)),
        "QoS 1": (client("one"), publish("queued", "x", 1, 2, version)),
        "QoS 2": (client("two"), publish("queued", "x", 2, 2, version)),
        "retained": (client("retains"), publish("queued", "x", 1, 2, version, retain=True)),
        "PUBREL": (releases, pubrel(7)),
        "PUBREC": (receives, pubrec(receives.next().packet_id)),
        "takeover": (node.socket(version), connect(client("taken").name, version, clean=False)),
        "CONNECT": (node.socket(version), connect(f"new-{version}", version))}


def every_wait_ends(settings, victims):
    with Cluster(start=False) as cluster:
        cluster.start_all(env=settings)
        waits = [(name, *wait) for version in (3, 4, 5)
                 for name, wait in prepare_waits(cluster.nodes[2], version).items()]
        for victim in victims:
            cluster.kill(victim)
        began = time.monotonic()
        for _, client, packet in waits:
            client.send(packet)
        for name, client, _ in waits:
            what = f"{name} in version {client.version}"
            check(client.readable(LONG), f"{what} still waits")
            bounds.seconds(time.monotonic() - began, LONGEST, "the longest wait")
            got = client.receive()
            if got is None:
                continue
            answer = Packet(got, client.version)
            check(client.version == 5 and answer.type in (PUBACK, DISCONNECT) and
                  answer.reason >= 0x80, f"{what} is answered without a quorum: {got.hex()}")


@slow
@OWN
@memory(400)
@measured
def test_only_the_inboxes_have_no_quorum():
    """Their one voter is the founder. The other nodes keep their liveness epochs and leases."""
    every_wait_ends({"store.inbox.voter_count": 1,
                     "store.inbox.balancer.replica_cnt.max_difference": 1000}, victims=(0,))


@slow
@OWN
@memory(400)
def test_a_node_without_a_quorum_stops():
    with Cluster() as cluster:
        last = cluster.nodes[2]
        last.client("stays", 4, clean=False)
        cluster.kill(0)
        cluster.kill(1)
        last.process.terminate()
        equal(last.ended(2 * PATIENCE), 0, "exit code")


if __name__ == "__main__":
    sys.exit(main(globals()))
