"""Nodes that differ from the others: with a new disk or a full one,
without inboxes, without seeds, with splits that are only in their logs."""
import contextlib
import itertools
import os
import shutil
import sys

from tests.wire.cluster.helpers import id_of, inbox_ranges, wait_for_inbox_voters
from tests.wire.harness import MB, OWN, folder, main, memory, slow
from tests.wire.messages import leave
from tests.wire.storage.small_disk import SmallDisk
from tools.testbed import READY, Cluster, Node, ask, check, ctl, elapse, equal, manage, until
from tools.testbed.packets import puback, publish


def leave_session(node):
    client = node.subscriber(("orders", 1), version=4, name="away", clean=False)
    leave(client)


def order(node, payload):
    node.client().exchange(publish("orders", payload, 1, 1), puback(1))


def expect_orders(node, *payloads):
    client = node.client("away", 4, clean=False)
    equal(tuple(client.next().payload for _ in payloads), payloads, "the queue")


@slow
@OWN
@memory(400)
def test_one_of_three_nodes_cannot_do_without_inboxes():
    with Cluster(start=False) as cluster:
        for index in range(3):
            cluster.start(index, env={"store.inbox.hold_replicas": str(index != 2).lower()})
        cluster.wait()
        cluster.nodes[2].wait_for_log("hold_replicas = false has no effect")
        wait_for_inbox_voters(cluster, (0, 1, 2))


@slow
@OWN
@memory(400)
def test_the_disk_of_one_node_is_full():
    with SmallDisk(32 * MB, 0) as disk, Cluster(start=False) as cluster:
        os.symlink(disk.path, cluster.data(0))
        cluster.start_all(env={"node.disk_reserve_bytes": 0})
        leave_session(cluster.nodes[1])
        try:
            disk.fill("filler", 32 * MB)
        except OSError:
            pass  # it is full
        payloads = [bytes([number]) * 20_000 for number in range(10)]
        client = cluster.nodes[1].client()

        def is_taken(payload):
            """The tenant has no room from when the others hear of the full disk."""
            client.send(publish("orders", payload, 1, 1))
            answer = client.receive()
            check(answer == puback(1) or b"used up its share" in answer, answer)
            return answer == puback(1)
        taken = len(list(itertools.takewhile(is_taken, payloads)))
        cluster.nodes[0].wait_for_log("No space left")
        disk.make_room()
        until(lambda: not ask(cluster.data(0), "status")["waits"], "it serves again", READY)
        for payload in payloads[taken:]:
            until(lambda payload=payload: is_taken(payload), "the tenant has room again")
        cluster.kill(1)
        expect_orders(cluster.nodes[2], *payloads)


@slow
@OWN
@memory(400)
def test_a_node_that_starts_on_a_full_disk_waits_for_room():
    """As does one that begins anew in the same process, because its disk is full."""
    with SmallDisk(32 * MB, 0) as disk, Cluster(start=False) as cluster:
        os.symlink(disk.path, cluster.data(0))
        env = {"node.disk_reserve_bytes": 0}
        cluster.start_all(env=env)
        leave_session(cluster.nodes[1])
        order(cluster.nodes[1], b"kept")
        cluster.kill(0)
        with contextlib.suppress(OSError):
            disk.fill("filler", 32 * MB)
        cluster.start(0, env=env).wait_for_log("No space left.*trying again")
        check("accepts writes" in ctl(cluster.data(0), "status"), "it says what it waits for")
        disk.make_room()
        cluster.wait()
        cluster.kill(1)
        expect_orders(cluster.nodes[0], b"kept")


@slow
@OWN
@memory(400)
def test_an_epoch_that_has_ended_reads_no_queue():
    """The client's next connection would get these messages again, without DUP. The node's inbox
    store is back before its dist store, which hears of the end."""
    with SmallDisk(32 * MB, 0) as disk, Cluster(start=False) as cluster:
        os.symlink(disk.path, cluster.data(0))
        cluster.start_all(env={"node.disk_reserve_bytes": 0})
        full, other, third = cluster.nodes
        olds = [full.subscriber(("orders", 1), version=4, name=f"kept{number}", clean=False)
                for number in range(8)]
        for client in range(40):  # enough for dist to flush
            other.subscriber(*[f"{client}/{number}/" + "x" * 200 for number in range(10)])
        with contextlib.suppress(OSError):
            disk.fill("filler", 32 * MB)
        order(other, b"x" * 20_000)
        until(lambda: other.logged("its liveness epoch ends")
              or third.logged("its liveness epoch ends"), "its end")
        elapse(0.5)  # messages that are queued before an inbox knows of the end have DUP anyway
        order(other, b"late")
        disk.make_room()
        for number, old in enumerate(olds):
            had = list(iter(old.receive, None))
            new = other.client(f"kept{number}", 4, clean=False)
            for _ in had:
                check(new.next().dup, "a message comes a second time without DUP")


@slow
@OWN
@memory(400)
def test_a_node_finds_its_cluster_by_a_domain_name():
    """All nodes behind a name have the same port, so this one has an address of its own."""
    with Cluster(start=False) as cluster:
        for index in range(2):
            cluster.configure(index, cluster.seeds[:2])
        cluster.configure(2, [])
        cluster.start(2, env={"cluster.domain_name": "localhost", "cluster.port": cluster.ports[0],
                              "cluster.host": "127.0.0.9", "cluster.bind": "127.0.0.9"})
        cluster.start(0)
        cluster.start(1)
        cluster.wait()
        wait_for_inbox_voters(cluster, (0, 1, 2))


def split_every_range(data):
    for count, one in enumerate(inbox_ranges(data), 9):
        manage(data, "split", one["id"])
        until(lambda: len(inbox_ranges(data)) >= count, "its child", READY)


@slow
@OWN
def test_a_node_alone_is_killed_after_splits():
    with folder() as data:
        node = Node(env={"node.data_dir": data})
        leave_session(node)
        split_every_range(data)
        order(node, b"after")
        node.process.kill()
        node.ended()
        with Node(env={"node.data_dir": data}) as again:
            expect_orders(again, b"after")


if __name__ == "__main__":
    sys.exit(main(globals()))
