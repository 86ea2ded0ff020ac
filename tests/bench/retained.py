"""100,000 retained messages: a subscription to # gets them all, and what a one-to-one probe waits
for meanwhile; how long a start with them takes.

    python3 -m tests.bench retained [count]

With --against, it compares the CPU that two builds need to send them all, for three kinds of
payload. The builds take turns, and every message is checked. Exits with 1 if a gate is missed.
"""
import contextlib
import itertools
import random
import statistics
import subprocess
import tempfile
import time

from tests.bench.large import Publisher, start
from tests.bench.options import BadOptions, old_build, option
from tests.bench.streams import TOPIC, configured, row
from tools.testbed import Node, check, elapse, equal
from tools.testbed.packets import publish, suback, subscribe, take


def fill(node, count):
    client = node.client("filler", 4)
    began, window = time.monotonic(), 1000
    for first in range(0, count, window):
        left = min(window, count - first)
        client.send(*(publish(f"retained/{i % 1000}/{i}", b"x" * 64, 1, 1 + i - first, 4, True)
                      for i in range(first, first + left)))
        while left:
            left -= len(client.receive_all())
    client.close()
    return count / (time.monotonic() - began)


def take_all(node, count):
    """Reads what # gets; returns how many came and how long it took."""
    client = node.client("taker", 4)
    client.send(subscribe(1, "#", version=4))
    began, got = time.monotonic(), 0
    while got < count:
        got += sum(data[0] == 0x31 for data in client.receive_all())  # PUBLISH with RETAIN
    client.close()
    return got, time.monotonic() - began


def readings(size):
    """Text that compresses as that of devices does."""
    return b"".join(b'"sensor_%d":{"value":%.2f,"unit":"C"},' % (at, random.uniform(0, 100))
                    for at in range(size // 30))[:size]


def cpu_to_send(node, packets, buffer):
    """The node's CPU seconds for one subscription to #. It must get exactly `packets`, which
    together are as long as `buffer`."""
    client = node.client(version=4)
    began = node.cpu_seconds()
    client.send(subscribe(1, ("#", 0), version=4))
    rest = memoryview(buffer)
    while rest:
        check(more := client.socket.recv_into(rest), "the connection has ended")
        rest = rest[more:]
    used = node.cpu_seconds() - began
    client.close()
    rest, got = bytearray(buffer), set()
    while packet := take(rest):
        got.add(packet)
    check(got == packets, "the retained messages are not those that were published")
    return used


def measure_builds(options, payloads):
    """For the old build and the new one: the CPU of each run, and the MB of memory afterwards."""
    size, count = len(payloads[0]), options.count
    packets = {publish(TOPIC % at, payload, version=4, retain=True)
               for at, payload in zip(range(count), itertools.cycle(payloads))}
    packets.add(suback(1, 0, version=4))
    buffer, runs = bytearray(sum(map(len, packets))), {}
    with contextlib.ExitStack() as stack:
        for program in (options.against, options.skald):
            node = stack.enter_context(start(stack.enter_context(configured("")), program))
            publisher = Publisher(node, size, topics=count, retain=True)
            publisher.payloads = itertools.cycle(payloads)
            equal(publisher.send(count), 0, "refusals")
            runs[node] = []
        elapse(5)  # the stores flush after 3 s without work
        for run in range(options.runs):
            for node in reversed(runs) if run % 2 else runs:
                runs[node].append(cpu_to_send(node, packets, buffer))
        return [(cpu, node.memory() / 1e6) for node, cpu in runs.items()]


def compare(options):
    if options.count % 100:
        raise BadOptions("with --against, the count must be a multiple of 100")
    missed = False
    for name, make, size, must, aim in (("random bytes", random.randbytes, 2000, 0.4, 0.2),
                                        ("text", readings, 2000, 0.4, 0.2),
                                        ("random bytes", random.randbytes, 100, 1.05, 1)):
        (old, old_mb), (new, new_mb) = measure_builds(options, [make(size) for _ in range(1009)])
        old_s, new_s = statistics.median(old), statistics.median(new)
        figure, holds = row(f"CPU for {size} B of {name}", new_s / old_s, must, aim,
                            f"{old_s:.3f} -> {new_s:.3f} s, in the first run {old[0]:.3f} -> "
                            f"{new[0]:.3f} s; memory {old_mb:.0f} -> {new_mb:.0f} MB")
        print(f"{'ok' if holds else 'MISSED':<7} {figure}", flush=True)
        missed |= not holds
    return int(missed)


OPTIONS = [option("count", 100_000, nargs="?"), old_build("to compare the CPU for reading"),
           option("--runs", 5, "of each build, with --against")]


def main(options):
    return compare(options) if options.against else measure_alone(options)


def measure_alone(options):
    program, count = options.skald, options.count
    with tempfile.TemporaryDirectory() as data:
        started = {"loops": None, "program": program, "arguments": ("--port", "0", "--data", data)}
        node = Node(**started)
        print(f"stored {count} retained messages, QoS 1: {fill(node, count):.0f}/s")
        probe = subprocess.Popen(
            [program, "bench", "pair", "-n", "1", "-q", "1", "-r", "500", "-d", "4", "--quiet",
             "-p", str(node.port), "-t", "probe/%i"], stdout=subprocess.PIPE, text=True)
        time.sleep(1.0)  # the probe measures for 4 s: the first one is without the feed
        got, took = take_all(node, count)
        print(f"# got {got} of {count} in {took:.2f} s")
        for line in probe.communicate()[0].splitlines():
            if line.startswith(("delivery", "checks")):
                print("probe", line)
        node.kill()
        began = time.monotonic()
        node = Node(**started)
        print(f"started again after kill -9 in {time.monotonic() - began:.2f} s")
        got, took = take_all(node, count)
        print(f"# got {got} of {count} in {took:.2f} s")
        print(f"{node.memory() >> 20} MB resident")
        node.stop()
