"""100,000 retained messages: a subscription to # gets them all, and what a one-to-one probe waits
for meanwhile; how long a start with them takes.

    python3 -m tests.bench retained [count]
"""
import subprocess
import tempfile
import time

from tests.bench.options import option
from tools.testbed import Node
from tools.testbed.packets import publish, subscribe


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


OPTIONS = [option("count", 100_000, nargs="?")]


def main(options):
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
