"""Another program fills disks to 0 bytes, and its file stays. Skald deletes, and recovers (P9).

Needs the right to mount a tmpfs; it is skipped otherwise.
"""
import sys

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import leave
from tests.wire.storage.small_nodes import FULL, MB, PAYLOAD, RESERVE, SmallNodes, consume, send
from tools.testbed import check, until


def paced(megabytes):
    """The seconds that so much may take to reach a node without room (DiskRoom::delay_us())."""
    return 30 + megabytes


def store_backlog(site):
    absent = site.nodes[0].subscriber(("kept", 1), version=4, name="absent", clean=False)
    leave(absent)
    site.store("kept", 10)
    site.store("jobs", 40)


def delete_backlog(site):
    site.ctl("purge", "jobs", "--yes")
    site.ctl("end", "absent")


def recovers(count, full, restart=False):
    with SmallNodes(*[200] * count) as site:
        store_backlog(site)
        for index in full:
            if restart:
                site.kill(index)
            else:  # otherwise a compaction that is under way would make room
                site.await_rest(index)
            site.disks[index].fill_up()
        if restart:
            site.start(*full)
        for index in full:
            node = site.nodes[index]
            worker = node.subscriber(("$queue/jobs", 1), version=4, name=f"worker{index}")
            consume(worker, 30)
            worker.close()
            client = node.client(f"new{index}", clean=False)
            # The node may have won some room by dropping garbage.
            check(any(send(client, "jobs") == FULL for _ in range(1000)), "no publish is refused")
        site.ctl("tenant", "add", "other")
        delete_backlog(site)
        site.await_empty()
        site.await_service()
        for index in full:
            until(lambda: site.ballast(index) >= 8 * MB, "the ballast is there again")
            check(not site.nodes[index].logged("cannot write"), "a write has failed")


@slow
@OWN
@memory(400)
def test_a_single_node():
    recovers(1, [0])


@slow
@OWN
@memory(400)
def test_a_single_node_restarts():
    recovers(1, [0], restart=True)


@slow
@OWN
@memory(400)
def test_a_replayed_log_is_cut():
    """With the default reserve, much log awaits a flush. A full disk asks for that at once."""
    with SmallNodes(600, reserve=256 * MB) as site:
        site.store("jobs", 20)
        until(lambda: site.ballast(0) >= 40 * MB, "the ballast follows the burst")  # gap 22
        site.kill(0)
        site.disks[0].fill_up()
        site.start(0)
        site.ctl("purge", "jobs", "--yes")
        site.await_empty()


@slow
@OWN
@memory(400)
def test_one_of_three():
    recovers(3, [2])


@slow
@OWN
@memory(400)
def test_all_three():
    recovers(3, [0, 1, 2])


@slow
@OWN
@memory(400)
def test_all_three_restart():
    recovers(3, [0, 1, 2], restart=True)


def misses_more_than_fits(size):
    """The `size` of the other disks decides whether the leader holds the log that was missed."""
    with SmallNodes(size, size, 200) as site:
        store_backlog(site)
        site.kill(2)
        site.disks[2].fill_up()
        missed = RESERVE // MB + 10
        with site.uncounted(2):
            site.store("jobs", missed)
        site.start(2, wait=False)
        until(lambda: site.nodes[2].logged("stays behind|No space left"), "it has no room",
              paced(missed))
        delete_backlog(site)
        site.await_empty(paced(missed))  # the leader holds its log while the follower takes it
        site.cluster.wait()
        site.cluster.wait_until_ready()
        site.await_service()


@slow
@OWN
@memory(400)
def test_a_replica_without_room_for_the_log():
    misses_more_than_fits(1200)


@slow
@OWN
@memory(400)
def test_a_replica_without_room_for_a_snapshot():
    misses_more_than_fits(240)


@slow
@OWN
@memory(400)
def test_a_snapshot_takes_the_room_of_the_data_that_it_replaces():
    """The third disk holds the queue once, but not twice."""
    with SmallNodes(240, 240, 160) as site:
        site.store("jobs", 60)
        site.kill(2)
        with site.uncounted(2):
            site.store("jobs", 20)
        until(lambda: max(site.used(0), site.used(1)) < 95 * MB, "the logs are cut", 60)
        site.start(2, wait=False)
        until(lambda: site.nodes[2].logged("discards its outdated data"), "it makes room", 30)
        until(lambda: site.cluster.readyz(2)[0] == 200, "it has caught up", paced(80))
        site.kill(0)
        consume(site.nodes[2].subscriber(("$queue/jobs", 1), version=4), 80 * MB // PAYLOAD)
        check(not site.nodes[2].logged("cannot write"), "a write has failed")


if __name__ == "__main__":
    sys.exit(main(globals()))
