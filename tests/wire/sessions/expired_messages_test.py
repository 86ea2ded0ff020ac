"""Expired messages give their room back, although no receiver asks for them."""
import sys

from tests.wire.harness import brokers, main, memory, on_one_and_three, slow
from tests.wire.messages import gets
from tests.wire.sessions.backlog import Site, disk_bytes
from tools.testbed import LONG, check, ctl, elapse, equal, until
from tools.testbed.packets import QUOTA, prop

LIVE = [b"%100d" % n for n in range(10)]


@slow
@on_one_and_three
def test_a_session(count):
    with Site(count, {"mqtt.max_queued_messages": 20}) as site:
        site.away("reader", "a")
        site.put(b"first")
        site.fill(19, 2)
        until(lambda: site.queued() == 1, "the expired messages have left")
        site.put(*LIVE)
        gets(site.back("reader"), b"first", *LIVE)


@slow
@on_one_and_three
def test_a_group(count):
    with Site(count, {"mqtt.max_group_bytes": 4096}) as site:
        site.away("reader", "$share/g/a")
        site.put(b"first")
        site.fill(50, 2)
        until(lambda: site.waiting() == 1, "the expired messages have left")
        site.put(*LIVE)
        gets(site.back("reader"), b"first", *LIVE)


@slow
@on_one_and_three
def test_a_declared_queue(count):
    with Site(count) as site:
        ctl(site.data(0), "declare", "jobs", "a", "--max-bytes", "4096")
        site.put(b"first")
        equal(site.fill(50, 3), {0, QUOTA}, "acks")
        site.stop()
        site.start_all()
        until(lambda: site.waiting() == 1, "the expired messages have left")
        site.put(*LIVE)
        gets(site.nodes[-1].subscriber(("$queue/jobs", 1)), b"first", *LIVE)


@slow
@on_one_and_three
def test_clients_that_return_do_not_read_their_expired_messages(count):
    """Such reads would delay others; tests/bench/expired.py measures that. Here the windows are
    full, so the messages can leave only without being read."""
    with Site(count) as site:
        names = [f"reader{n}" for n in range(20)]
        for name in names:
            site.away(name, "a")
        site.put(b"first")
        site.fill(50, 2)
        elapse(2)
        for name in names:
            equal(site.back(name, prop(0x21, 1)).next().payload, b"first")
        until(lambda: site.queued() == len(names), "the expired messages have left")


@slow
@brokers(None)
@memory(160)  # 16 MB arrive at once
def test_a_busy_node_gets_the_disk_of_a_few_large_messages_back():
    with Site(1) as site:
        store = site.data(0) + "/stores/inbox"
        site.away("reader", "a")
        site.fill(40, 6, 400_000)
        site.stop()
        check(disk_bytes(store) > 8e6, "the messages are on disk")
        site.start_all()
        until(lambda: site.put(b"busy") or disk_bytes(store) < 5e6, "the disk is free", LONG)


if __name__ == "__main__":
    sys.exit(main(globals()))
