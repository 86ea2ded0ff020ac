"""`./dev bench drain`: how fast a returning client gets its backlog, with and without an expiry.

  near  one node; Receive Maximum 256
  far   the client is on a follower, with 30 ms between the nodes; Receive Maximum 20

With --against, the two builds take turns. Exits with 1 if the new one is over 5 % slower.
"""

import statistics
import time

from tests.bench.options import old_build, option
from tests.wire.distance.scenes import PERSISTENT, numbered, three_nodes
from tests.wire.messages import leave, store
from tests.wire.sessions.backlog import Site
from tools.testbed import READY, Node, elapse, equal
from tools.testbed.packets import MESSAGE_EXPIRY, RECEIVE_MAXIMUM, Packet, prop, puback

KINDS = {"without an expiry": b"", "with an expiry": prop(MESSAGE_EXPIRY, 3600)}


def fill(node, count, properties):
    leave(node.client("device", **PERSISTENT).subscribe(("backlog", 1)))
    payloads = numbered(count, 200)
    store(node.client(), "backlog", payloads, window=500, patience=READY, properties=properties)
    return payloads


def drain(node, payloads, window):
    """Returns the messages a second, from the CONNECT on."""
    began, got = time.monotonic(), []
    properties = PERSISTENT["properties"] + prop(RECEIVE_MAXIMUM, window)
    device = node.client("device", clean=False, properties=properties)
    while len(got) < len(payloads):
        more = [Packet(one, 5) for one in device.receive_all(READY)]
        device.send(*(puback(one.packet_id) for one in more))
        got += [one.payload for one in more]
    seconds = time.monotonic() - began
    equal(got, payloads, "the messages")
    return len(got) / seconds


def near(scale, properties):
    with Site(1) as site:
        payloads = fill(site.nodes[0], int(150_000 * scale), properties)
        elapse(2)
        return drain(site.nodes[0], payloads, 256)


def far(scale, properties):
    with three_nodes() as cluster:
        payloads = fill(cluster.nodes[1], int(100_000 * scale), properties)
        cluster.network.all().set(round_trip_ms=30)
        elapse(2)
        return drain(cluster.nodes[1], payloads, 20)


def compared(measure):
    def scene(options):
        for kind, properties in KINDS.items():
            rates = {program: [] for program in (options.against, options.skald) if program}
            for _ in range(options.rounds):
                for Node.program, figures in rates.items():
                    figures.append(measure(options.scale, properties))
            new = statistics.median(rates[options.skald])
            if options.against:
                old = statistics.median(rates[options.against])
                text = f"{kind}: {new:,.0f}/s, {new / old:.2f} of the old build's {old:,.0f}/s"
                yield text, new >= 0.95 * old
            else:
                yield f"{kind}: {new:,.0f}/s", None

    return scene


SCENES = {"near": compared(near), "far": compared(far)}
OPTIONS = [old_build("for the ratios"), option("--rounds", 3, "of which the median counts")]
