"""What publishing by HTTP costs a node, and whether it copes with many backends: ./dev bench api

crowd   256 HTTP clients publish for a minute, while /readyz and /livez are probed. No request and
        no probe may fail.
cost    CPU of the node for each publish of 8 clients, beside the build of --against: at most 0.5
        of it, and 0.05 in batches of 100.

Messages have QoS 1 and 100 bytes, and one subscriber. The exit code is 1 if a target is missed.
"""
import asyncio
import collections
import json
import re
import subprocess
import threading
import time

from tests.bench.options import old_build, option
from tests.wire.admin.served import Served
from tools.testbed import Node

BATCH = 100
TARGETS = {1: 0.5, BATCH: 0.05}


def request_of(broker, number, size):
    message = {"topic": f"orders/{number}", "payload": "x" * 100, "qos": 1}
    body = json.dumps(message if size == 1 else {"messages": [message] * size})
    return (f"POST /api/{'publish' if size == 1 else 'publish-batch'} HTTP/1.1\r\nHost: skald\r\n"
            f"Authorization: Bearer {broker.token}\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}").encode()


async def repeat(port, request, end, results, pause_s=0):
    """Reconnects only when the node closes. Counts the statuses and errors in `results`."""
    writer = None
    while time.monotonic() < end:
        try:
            if writer is None:
                reader, writer = await asyncio.open_connection("127.0.0.1", port)
            writer.write(request)
            head = await reader.readuntil(b"\r\n\r\n")
            body = await reader.readexactly(int(re.search(rb"Content-Length: (\d+)", head)[1]))
            results["failed messages" if b'"reason"' in body else int(head[9:12])] += 1
            closes = b"Connection: close" in head
        except (OSError, asyncio.IncompleteReadError) as error:
            results[type(error).__name__] += 1
            closes = True
        if closes and writer:
            writer.close()
            writer = None
        await asyncio.sleep(pause_s)
    if writer:
        writer.close()


def run(program, clients, size, seconds):
    """The results of the publishes and of the probes, and the node's CPU seconds."""
    published, probed = collections.Counter(), collections.Counter()

    async def load(broker):
        end = time.monotonic() + seconds
        await asyncio.gather(
            *(repeat(broker.admin, request_of(broker, number, size), end, published)
              for number in range(clients)),
            *(repeat(broker.admin, b"GET %s HTTP/1.1\r\n\r\n" % path, end, probed, 0.2)
              for path in (b"/readyz", b"/livez")))

    def discard(link):
        link.settimeout(None)
        try:
            while link.recv(1 << 16):
                pass
        except OSError:
            pass
    with Served(program=program) as broker:
        reader = broker.subscriber("orders/#")
        threading.Thread(target=discard, args=(reader.socket,), daemon=True).start()
        before = broker.cpu_seconds()
        asyncio.run(load(broker))
        return dict(published), dict(probed), broker.cpu_seconds() - before


def crowd(options):
    published, probed, _ = run(Node.program, 256, 1, 60 * options.scale)
    print(f"crowd: publishes by status {published}, probes {probed}")
    return set(published) == set(probed) == {200}


def cost(options):
    def each_us(program, size):
        published, _, cpu_s = run(program, 8, size, 10 * options.scale)
        return 1e6 * cpu_s / (published[200] * size)
    old = options.against and each_us(options.against, 1)
    if old:
        version = subprocess.check_output([options.against, "--version"], text=True).strip()
        print(f"cost: {version} of --against takes {old:.1f} us for each publish")
    is_met = True
    for size, target in TARGETS.items():
        new = each_us(Node.program, size)
        print(f"cost: {new:.1f} us for each publish in requests of {size}"
              + (f", ratio {new / old:.3f} (target {target})" if old else ""))
        is_met &= not old or new / old <= target
    return is_met


PARTS = {"crowd": crowd, "cost": cost}
OPTIONS = [
    old_build(),
    option("--parts", [*PARTS], nargs="+", choices=PARTS),
    option("--scale", 1, "multiplies the durations", type=float),
]
