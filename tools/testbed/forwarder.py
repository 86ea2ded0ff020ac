"""The router of network.py: it passes IP packets between TUN devices, and delays, drops and paces
them. It runs in a process of its own, so that a busy test does not slow the links.

The arguments are the descriptors of the devices; host N has the address that ends in N + 1. Each
line of input is JSON, [[[from, to], ...], {field: value}], and changes those links. The answer is
the sum of their counters. The process ends with its input.
"""
import collections
import contextlib
import json
import os
import random
import select
import sys
import time

MIN_QUEUE_BYTES = 6000  # four full packets; with fewer, TCP cannot use a thin link
BATCH = 64  # packets from one device before the others have their turn
COUNTERS = ("bytes", "packets", "dropped")


class Link:
    """One direction between two hosts. It never reorders packets."""

    def __init__(self, device):
        self.delay_s, self.loss, self.rate_kbit, self.queue_s, self.down = 0, 0, 0, 0.25, False
        self.bytes = self.packets = self.dropped = 0
        self.device = device  # of the receiver
        self.in_flight = collections.deque()  # (time of arrival, packet)
        self.busy_until = 0

    def is_full(self, now):
        queued_s = self.busy_until - now
        return queued_s > self.queue_s and queued_s * self.rate_kbit * 125 > MIN_QUEUE_BYTES

    def send(self, packet, now):
        if self.down or random.random() < self.loss or self.is_full(now):
            self.dropped += 1
            return
        if self.rate_kbit:
            now = max(now, self.busy_until) + len(packet) / (self.rate_kbit * 125)
        self.busy_until = now
        self.in_flight.append((now + self.delay_s, packet))

    def deliver(self, now):
        while self.in_flight and self.in_flight[0][0] <= now:
            self.bytes += os.write(self.device, self.in_flight.popleft()[1])
            self.packets += 1


class Forwarder:
    def __init__(self, devices):
        self.hosts = {device: host for host, device in enumerate(devices)}
        self.links = {(source, to): Link(device) for source in range(len(devices))
                      for to, device in enumerate(devices)}

    def read(self, device):
        source = self.hosts[device]
        with contextlib.suppress(BlockingIOError):
            for _ in range(BATCH):
                packet = os.read(device, 65536)
                if packet[0] >> 4 == 4 and (link := self.links.get((source, packet[19] - 1))):
                    link.send(packet, time.monotonic())

    def obey(self, line):
        pairs, changes = json.loads(line)
        links = [self.links[source, to] for source, to in pairs]
        for link in links:
            vars(link).update(changes)
        print(json.dumps([sum(getattr(link, name) for link in links) for name in COUNTERS]),
              flush=True)

    def run(self):
        while True:
            now, arrivals = time.monotonic(), []
            for link in self.links.values():
                if link.in_flight:
                    link.deliver(now)
                if link.in_flight:
                    arrivals.append(link.in_flight[0][0])
            wait_s = max(0, min(arrivals) - time.monotonic()) if arrivals else None
            # Unlike poll(), select() can wait for less than a millisecond.
            for ready in select.select([sys.stdin, *self.hosts], [], [], wait_s)[0]:
                if ready is not sys.stdin:
                    self.read(ready)
                elif line := sys.stdin.readline():
                    self.obey(line)
                else:
                    return


if __name__ == "__main__":
    # dup() gives the low numbers that select() needs.
    Forwarder([os.dup(int(word)) for word in sys.argv[1:]]).run()
