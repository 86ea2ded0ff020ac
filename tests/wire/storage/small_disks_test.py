"""Clients fill small disks. Full is a state (P9), and garbage never takes the room that is left.

Needs the right to mount a tmpfs; it is skipped otherwise.
"""
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import leave
from tests.wire.storage.small_nodes import FULL, MB, PAYLOAD, SmallNodes, consume, send
from tools.testbed import check, elapse, equal, until
from tools.testbed.packets import connect, publish


@slow
@OWN
@memory(400)
def test_a_publisher_on_the_largest_disk_fills_no_other():
    with SmallNodes(600, 100, 100) as site:
        free = site.watch(lambda index: site.disks[index].free())
        writer, reason = site.nodes[0].client(), 0
        while reason == 0:
            check(min(free, default=MB) >= MB, "a disk has reached 0 bytes")
            reason = send(writer, "jobs")
        equal(reason, FULL, "reason code")
        for number, node in enumerate(site.nodes):
            node.client(f"new{number}", 4, clean=False)
        site.ctl("purge", "jobs", "--yes")
        site.await_empty()
        site.await_service()
        check(min(free) > 0, "a disk has reached 0 bytes")


@slow
@OWN
@memory(400)
def test_nodes_stay_ready_when_groups_fill_their_disks():
    with SmallNodes(100, 100, 100) as site:
        groups = [(f"$share/group{number}/news", 1) for number in range(100)]
        device = site.nodes[0].subscriber(*groups, version=4, name="device", clean=False)
        leave(device)
        writer = site.nodes[0].client()
        until(lambda: send(writer, "news", 8000) == FULL, "a publish is refused", 120)
        for index, node in enumerate(site.nodes):
            status, why = site.cluster.readyz(index)
            equal(status, 200, f"readiness of node{index + 1} ({why.strip()})")
            worker = node.subscriber(groups[index], version=4, name=f"worker{index}")
            consume(worker, 5)
            worker.close()
        site.ctl("end", "device")
        site.await_empty()
        site.await_service()


@slow
@OWN
@memory(400)
def test_a_burst_of_wills_fills_no_disk():
    with SmallNodes(120, 120, 600) as site:
        for number in range(100):
            site.nodes[0].subscriber(("a", 1), version=4, name=f"away{number}", clean=False).close()
        dying = []

        def enters():
            """Large wills are paced, so a fast machine sees some refusals."""
            client = site.nodes[0].socket()
            will = ("a", os.urandom(60_000), 1, False, b"")
            reason = client.ask(connect("", 5, will=will)).reason
            check(reason in (0, FULL), f"reason code {reason}")
            if reason == 0:
                dying.append(client)
            return reason == 0
        while len(dying) < 100:
            until(enters, f"a client with a will is admitted beside {len(dying)} others", 30)
        free = site.watch(lambda index: site.disks[index].free() + site.ballast(index))
        for client in dying:
            client.close()
        elapse(3)  # replicas apply and flush
        site.ctl("tenant", "purge", "default", "--yes")
        site.await_service()
        check(min(free) > MB, "a disk has reached 0 bytes")


@slow
@OWN
@memory(600)
def test_large_publishes_on_all_loops_at_once_stay_within_the_share():
    with SmallNodes(120, 120, 600) as site:
        packet = publish("jobs", os.urandom(15_000_000), 1, 1)
        writers = [node.client() for node in site.nodes * 2]
        for part in (packet[:-1], packet[-1:]):
            for writer in writers:
                writer.send(part)
        check([writer.next().reason for writer in writers].count(0) <= 3, "too many were taken")
        equal(send(writers[0], "jobs"), 0, "reason code of a small publish")


@slow
@OWN
@memory(600)
def test_a_flood_that_a_full_queue_drops_fills_no_disk():
    """Even dropped messages go through the log, faster than a busy machine can compact it."""
    with SmallNodes(120, 120, 120) as site:
        packet, end = publish("jobs", os.urandom(200_000)), time.monotonic() + 15

        def flood(writer):
            while time.monotonic() < end and writer.send(packet):
                pass
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(flood, [node.client() for node in site.nodes * 2]))
        site.ctl("purge", "jobs", "--yes")
        site.await_service()
        check(not any(node.logged("cannot write") for node in site.nodes), "a write has failed")


def passes_beside_a_backlog(site, backlog):
    """`backlog` MB stay, half of the budget. More than the rest passes through another queue."""
    site.ctl("declare", "stream", "stream")
    writer = site.nodes[0].client()
    for _ in range(backlog * MB // PAYLOAD):  # until a flush, its log counts against the share
        until(lambda: send(writer, "jobs") == 0, "the backlog is stored", 30)
    site.await_rest(0)
    for _ in range(40):
        site.store("stream", 2)
        worker = site.nodes[-1].subscriber(("$queue/stream", 1), version=4)
        consume(worker, 2 * MB // PAYLOAD)
        leave(worker)
    site.ctl("purge", "jobs", "--yes")
    site.await_empty()


@slow
@OWN
@memory(400)
def test_garbage_leaves_room_on_a_single_node():
    with SmallNodes(320, reserve=256 * MB) as site:
        passes_beside_a_backlog(site, 32)


@slow
@OWN
@memory(400)
def test_garbage_leaves_room_in_a_cluster():
    with SmallNodes(200, 200, 200) as site:
        passes_beside_a_backlog(site, 76)


if __name__ == "__main__":
    sys.exit(main(globals()))
