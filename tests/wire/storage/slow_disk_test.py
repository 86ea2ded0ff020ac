"""A data directory on a disk that needs 15 ms for each sync: clean sessions do not touch it."""
import contextlib
import os
import statistics
import sys
import time

from tests.wire import bounds
from tests.wire.harness import OWN, folder, main, measured, preloaded, slow
from tests.wire.messages import leave
from tools.testbed import Node, check, until
from tools.testbed.packets import connect, subscribe

SYNC_S = 0.015
FAST_S = 0.002


def slow_node(place):
    library = os.path.join(os.path.dirname(Node.program), "tests", "wire", "slow_disk.so")
    with preloaded(library):
        return Node(2, {"node.data_dir": place + "/data"})


def timed(client, packet, kind):
    """Seconds until the answer."""
    started = time.perf_counter()
    client.send(packet)
    got = client.next()
    took = time.perf_counter() - started
    check(got.type == kind and not any(code >= 0x80 for code in got.codes), f"got {got.data.hex()}")
    return took


def median_of(broker, what, rounds=10):
    """The best of several medians: other programs use this machine, too."""
    return min(statistics.median(what(broker) for _ in range(21)) for _ in range(rounds))


def connected(broker, **options):
    return timed(broker.socket(4), connect(f"c{len(broker.clients)}", 4, **options), 2)


def subscribed(broker):
    name = f"s{len(broker.clients)}"
    return timed(broker.client(name, 4), subscribe(1, name + "/+", version=4), 9)


@OWN
@measured
def test_clean_sessions_do_not_wait_for_the_disk():
    with folder() as place, slow_node(place) as broker:
        for what in (connected, subscribed):
            bounds.seconds(median_of(broker, what), FAST_S, f"{what.__name__}, at the median")
        kept = median_of(broker, lambda one: connected(one, clean=False), 1)
        check(kept > SYNC_S, f"a persistent session is on the disk after {1000 * kept:.1f} ms")


class Files:
    """Size and time of every file of a folder: what changes with each write."""

    def __init__(self, place):
        self.place, self.since = place, time.monotonic()
        self.seen = self.now()

    def now(self):
        found = {}
        for root, _, names in os.walk(self.place):
            for name in names:
                with contextlib.suppress(FileNotFoundError):
                    info = os.stat(os.path.join(root, name))
                    found[root, name] = (info.st_size, info.st_mtime_ns)
        return found

    def have_changed(self):
        before, self.seen = self.seen, self.now()
        if before != self.seen:
            self.since = time.monotonic()
        return before != self.seen

    def are_at_rest(self, seconds=5):
        return not self.have_changed() and time.monotonic() - self.since > seconds


@slow
@OWN
def test_a_thousand_connects_write_nothing():
    """The journal writes once a minute, so that can spoil a try."""
    with folder() as place, slow_node(place) as broker:
        files = Files(place)

        def writes(attempt):
            until(files.are_at_rest, "earlier writes are tidied up", 60)
            for number in range(1000):
                client = broker.socket(4)
                client.exchange(connect(f"c{attempt}-{number}", 4), b"\x20\x02\0\0")
                leave(client)
            return files.have_changed()
        check(not all(map(writes, range(3))), "something was written")


if __name__ == "__main__":
    sys.exit(main(globals()))
