"""What expired messages cost: ./dev bench expired

disk     A million messages expire in 2,000 offline sessions. Three minutes later, the node must
         hold at most 0.2 of their disk space.
return   500 clients return to 1,000 messages each, at the moment when all have expired.

In both, a bystander must wait less than 250 ms. The exit code is 1 if a target is missed.
"""
import itertools
import math
import os
import threading
import time

from tests.bench.options import option
from tests.wire.messages import KEPT
from tests.wire.sessions.backlog import Site, disk_bytes
from tools.testbed import LONG, check, elapse, equal
from tools.testbed.packets import connect, prop, puback, publish

MOST_WAIT_S, MOST_SHARE, WITHIN_S = 0.25, 0.2, 180
ACKS = [puback(n + 1) for n in range(100)]


class Bystander(threading.Thread):
    """Sends messages through its own persistent session, so the store is never quiet."""

    def __init__(self, site):
        super().__init__(daemon=True)
        site.away("bystander", "own")
        self.client = site.back("bystander")
        self.longest, self.done = 0, threading.Event()
        self.start()

    def run(self):
        while not self.done.wait(0.02):
            began = time.monotonic()
            self.client.send(publish("own", "x", 1, 1))
            for got in (self.client.next(LONG), self.client.next(LONG)):
                if got.type == 3:
                    self.client.send(puback(got.packet_id))
            self.longest = max(self.longest, time.monotonic() - began)

    def verdict(self):
        check(self.is_alive(), "the bystander has failed")
        self.done.set()
        self.join()
        print(f"  the bystander waited at most {self.longest * 1000:.0f} ms")
        return self.longest < MOST_WAIT_S


def fill(site, sessions, each, seconds):
    """Gives each session messages of its own. All expire in the second after the returned time."""
    for number in range(sessions):
        site.away(f"s{number}", f"to/{number}")
    writers = [site.nodes[0].client() for _ in range(5)]
    numbers = itertools.cycle(range(sessions))
    expiry = time.monotonic() + seconds
    for _ in range(sessions * each // 500):
        left = math.ceil(expiry - time.monotonic())
        check(left > 5, "the messages expire too soon for this machine: raise --expiry")
        properties = prop(0x02, left)
        for writer in writers:
            writer.send(*[publish(f"to/{next(numbers)}", os.urandom(64), 1, n + 1,
                                  properties=properties) for n in range(100)])
        for writer in writers:
            writer.expect(*ACKS)
    return expiry


def disk(site, options):
    def used():
        return max(disk_bytes(site.data(index)) for index in range(options.nodes))

    empty, sessions = used(), round(2000 * options.scale)
    expiry = fill(site, sessions, 500, options.expiry)
    elapse(max(0, expiry - 1 - time.monotonic()))
    full = used() - empty
    print(f"disk: {sessions * 500:,} messages hold {full / 1e6:.1f} MB")
    bystander = Bystander(site)
    for seconds in (options.watch / 18, options.watch / 3, options.watch):
        elapse(max(0, expiry + seconds - time.monotonic()))
        left = used() - empty
        print(f"  {seconds:.0f} s after their expiry: {left / 1e6:.1f} MB, {left / full:.2f}")
    return bystander.verdict() and left <= MOST_SHARE * full


def come_back(site, options):
    sessions = round(500 * options.scale)
    expiry = fill(site, sessions, 1000, options.expiry)
    writer = site.nodes[0].client()
    for number in range(sessions):
        writer.exchange(publish(f"to/{number}", "live", 1, 1), puback(1))
    bystander = Bystander(site)
    elapse(max(0, expiry + 1.1 - time.monotonic()))
    began = time.monotonic()
    clients = [site.nodes[number % options.nodes].socket() for number in range(sessions)]
    for number, client in enumerate(clients):
        client.send(connect(f"s{number}", clean=False, properties=KEPT))
    for client in clients:
        equal((client.next(LONG).present, client.next(LONG).payload), (1, b"live"))
    print(f"return: {sessions} clients have their live message in {time.monotonic() - began:.1f} s")
    elapse(10)  # the rest of the sweep
    return bystander.verdict()


PARTS = {"disk": disk, "return": come_back}
OPTIONS = [
    option("--only", choices=PARTS),
    option("--nodes", 1),
    option("--scale", 1, "factor for the number of sessions", type=float),
    option("--expiry", 120, "seconds to fill the sessions"),
    option("--watch", WITHIN_S, "seconds to watch the disk"),
]


def main(options):
    missed = []
    for name in [options.only] if options.only else PARTS:
        with Site(options.nodes) as site:
            if not PARTS[name](site, options):
                missed.append(name)
    print("missed: " + ", ".join(missed) if missed else "all targets are met")
    return bool(missed)
