"""Expired messages give their disk back, although no receiver asks for them."""
import sys

from tests.wire.harness import brokers, main, memory, slow
from tests.wire.sessions.backlog import Site, disk_bytes
from tools.testbed import LONG, check, until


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
