"""A cluster heals a damaged node, and loses nothing (docs/guides/recovery.md). `tools/chaos
--faults damages` does the same at random places."""
import os
import pathlib
import sys

from tests.wire.admin.problem_scenes import Witness, send, with_slow_disk
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import take
from tests.wire.sessions.helpers import session
from tools.testbed import READY, Cluster, check, ctl, elapse, equal, manage, run, until
from tools.testbed.damage import flip, hashes_of, largest, zero_end
from tools.testbed.packets import publish


class Shop(Cluster):
    """Three nodes with a queue of jobs."""

    def __init__(self):
        super().__init__(3, loops=1, admin=True, public=True)
        self.jobs = []
        self.wait_until_whole()
        ctl(self.data(0), "declare", "jobs", "jobs")

    def wait_until_whole(self):
        until(lambda: self.has_voters(3), "three voters", READY)
        self.wait_until_ready(READY)
        self.wait()

    def add_jobs(self, count, index=0):
        writer = self.nodes[index].client()
        for _ in range(count):
            self.jobs.append(os.urandom(400).hex())
            equal(send(writer, "jobs", self.jobs[-1]), [0], "PUBACK")

    def move_jobs_into_tables(self):
        self.stop()
        self.start_all()
        self.wait_until_whole()

    def table(self, index):
        return largest(self.data(index), "stores/inbox/*.ldb")

    def is_rebuilt(self, index):
        return os.path.exists(self.data(index) + "/REBUILT")

    def heals(self, *indexes):
        until(lambda: all(map(self.is_rebuilt, indexes)), "the rebuild", READY)
        self.wait_until_whole()
        equal(ctl(self.data(0), "scrub").count(": sound"), 3, "sound nodes")
        equal(tuple(filter(self.is_rebuilt, range(3))), indexes, "rebuilt nodes")

    def delivers(self, index):
        worker = session(self.nodes[index], "worker", "$queue/jobs")
        left = set(self.jobs)
        while left:
            taken = set(take(worker, len(left)))
            check(taken <= set(self.jobs), "a job is wrong")
            left -= taken

    def lead_inboxes(self, index):
        ctl(self.data(0), "balancer", "inbox.range_leader", "off")
        for line in ctl(self.data(0), "ranges").splitlines():
            if line.startswith("inbox"):
                manage(self.data(0), "transfer", line.split()[1], f"node{index + 1}")


@slow
@OWN
def test_a_log_without_its_end_outvotes_nobody():
    with Shop() as shop:
        shop.kill(2)
        shop.add_jobs(100)
        shop.kill(1)
        shop.kill(0)
        zero_end(largest(shop.data(1), "log/*.log"))
        before = hashes_of(shop.data(1))
        shop.start(1)
        shop.start(2)
        elapse(5)
        is_unchanged = hashes_of(shop.data(1)) == before
        shop.start(0)
        shop.nodes[2].wait_until_it_serves(READY)
        shop.delivers(2)
        check(is_unchanged, "it has changed its directory without a permit")
        shop.heals(1)


@slow
@OWN
@memory(100)
def test_jobs_come_though_their_leader_cannot_read_them():
    with Shop() as shop:
        shop.add_jobs(500)
        shop.move_jobs_into_tables()
        shop.lead_inboxes(0)
        flip(shop.table(0))
        shop.delivers(1)
        shop.heals(0)


@slow
@OWN
@memory(100)
def test_a_blank_node_gets_its_copies_beside_a_damaged_leader():
    with Shop() as shop:
        shop.add_jobs(500)
        shop.move_jobs_into_tables()
        shop.lead_inboxes(0)
        flip(shop.table(0))
        shop.kill(2)
        os.rename(shop.data(2), shop.data(2) + ".lost")
        shop.start(2)
        until(lambda: shop.readyz(2)[0] == 200, "the blank node is ready", READY)
        ctl(shop.data(1), "scrub", "--no-wait")
        shop.heals(0)
        shop.delivers(2)


@OWN
@memory(100)
def test_a_node_that_starts_damaged_rebuilds_itself():
    with Shop() as shop:
        shop.add_jobs(100)
        equal(shop.nodes[0].stop(), 0)
        flip(largest(shop.data(0), "stores/inbox/MANIFEST*"), 0.3)
        shop.start(0)
        shop.heals(0)
        shop.delivers(0)


@slow
@OWN
@memory(100)
def test_two_nodes_with_bits_that_nobody_reads_heal_in_turn():
    with Shop() as shop:
        shop.add_jobs(100)
        shop.move_jobs_into_tables()
        for index in (0, 1):
            flip(shop.table(index))
        equal(run("ctl", "--data", shop.data(2), "scrub")[1].count(": damaged: /"), 2)
        shop.heals(0, 1)
        shop.delivers(0)


@slow
@OWN
def test_two_damaged_nodes_delete_nothing_while_the_sound_one_is_away():
    with Shop() as shop:
        shop.add_jobs(100)
        shop.stop()
        for index, part in ((0, 0.3), (1, 0.6)):
            flip(shop.table(index), part)
            shop.start(index)
        Witness(shop.data(0)).sees(rebuild_waits="node1: ")
        check(not any(map(shop.is_rebuilt, (0, 1))), "a copy was deleted")
        shop.start(2)
        shop.heals(0, 1)
        shop.delivers(1)


@slow
@OWN
def test_two_of_three_killed_nodes_serve_without_an_operator():
    with Shop() as shop:
        shop.add_jobs(100)
        shop.nodes[0].client().send(
            *(publish("more", bytes(50_000), 1, 1 + n, retain=True) for n in range(50)))
        for index in range(3):
            shop.kill(index)
        shop.start(1)
        shop.start(2)
        shop.wait()
        shop.delivers(2)
        check(not any(node.logged("damaged") for node in shop.nodes[1:]), "a kill is no damage")


@slow
@OWN
def test_clients_are_sent_away_while_the_disk_hangs():
    with Shop() as shop:
        delay = pathlib.Path(shop.data(2) + ".ms")
        shop.kill(2)
        shop.start(2, environment=with_slow_disk(delay))
        shop.wait_until_whole()
        client = shop.nodes[2].client()
        delay.write_text("600000")
        try:
            shop.add_jobs(1)
            equal(client.next().reason, 0x9C, "DISCONNECT: use another server")
            equal(shop.readyz(2)[0], 503)
        finally:
            delay.unlink()
        shop.wait_until_whole()
        shop.delivers(2)


if __name__ == "__main__":
    sys.exit(main(globals()))
