"""`./dev bench distance`: Skald over links with delay and little bandwidth, under real TCP.

The parts, of which the first five are the default:

  backlog    a session on a follower reads its backlog: Receive Maximum 20, 30 ms between nodes
  bridge     a bridge with its defaults sends a backlog to Skald: 600 ms, 1 Mbit/s
  copy       a new node copies 40 MB at 100 ms
  subscribe  round trips of an unchanged SUBSCRIBE on a follower
  idle       IP bytes between three idle nodes
  viewer     how late alarms are while a viewer reads 1.6 Mbit/s over a link of 1
  quiet      closed links and elections at 150 ms, with 20 messages a second (--minutes)
  costs      round trips of each step of a client, and PUBACK beside a far node
  sites      acknowledged messages that are lost with the first of two sites
"""
import collections
import itertools
import os
import re
import statistics
import time
import urllib.request

from tests.bench.options import BadOptions, old_build, option
from tests.wire.distance import scenes
from tests.wire.distance.scenes import PERSISTENT, leaders, recover, store, three_nodes
from tests.wire.messages import leave
from tests.wire.messages import take_one as take
from tools.testbed import READY, Node, WireError, ask, check, elapse, equal, fleet, until
from tools.testbed.network import Network
from tools.testbed.packets import PUBACK, RECEIVE_MAXIMUM, prop, puback, publish, suback, subscribe
from tools.testbed.sites import HostedCluster

# Round trips are counted at this distance, where the time of the CPU and the disk is small.
COUNTING_MS = 200
# Timeouts must not end a link while its round trips are counted.
COUNTING_SETTINGS = {"cluster.time_scale": 5}
LINE = "{:<58} {:>9} {:>9} {:>9}  {}"


def seconds_of(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began


def round_trips(action):
    """Of action(0), action(1) and action(2): the least, because disturbances only add time."""
    def once(number):
        elapse(2 * COUNTING_MS / 1000)  # for the rest of the previous step's work
        return seconds_of(lambda: action(number))
    return min(map(once, range(3))) * 1000 / COUNTING_MS


def subscribed(client, topic):
    client.exchange(subscribe(1, (topic, 1)), suback(1, 1))
    return client


def check_first_node_leads(cluster):
    equal(set(leaders(cluster)), {0}, "the nodes that lead")


def kill_all(cluster):
    """With a large time_scale, an orderly stop takes as long as the measurement."""
    for index in cluster.live():
        cluster.kill(index)


# -- the rows of the table

def backlog():
    with three_nodes() as cluster:
        leave(subscribed(cluster.nodes[1].client("device", **PERSISTENT), "backlog"))
        payloads = scenes.numbered(20_000, 200)
        store(cluster.nodes[0].client(), "backlog", payloads)
        cluster.network.all().set(round_trip_ms=30)
        elapse(2)
        device = cluster.nodes[1].client(
            "device", clean=False, properties=PERSISTENT["properties"] + prop(RECEIVE_MAXIMUM, 20))
        got, began = [], time.monotonic()
        while len(got) < len(payloads) and time.monotonic() - began < 8:
            got.append(take(device))
        seconds = time.monotonic() - began
        check(got == payloads[:len(got)], "the messages came once and in order")
        check_first_node_leads(cluster)
        return len(got) / seconds * 0.03


def copy():
    """From the start of a fourth node until it has the retained messages, which are one range."""
    with three_nodes(hosts=4, settings={"cluster.time_scale": 3}) as cluster:
        writer = cluster.nodes[0].client()
        for first in range(0, 800, 20):
            writer.send(*(publish(f"state/{number}", os.urandom(50_000), 1, number + 1, retain=True)
                          for number in range(first, first + 20)))
            equal([writer.next().type for _ in range(20)], [PUBACK] * 20, "the acks")
        cluster.network.around(3).set(round_trip_ms=100)
        began = time.monotonic()
        cluster.start(3).wait_until_it_serves(3 * READY)
        equal(len(take(cluster.nodes[3].subscriber("state/799"), READY)), 50_000, "the last one")
        seconds = time.monotonic() - began
        check(cluster.network.around(3).counters().bytes > 40e6, "the new node has a copy")
        kill_all(cluster)
        return seconds


def unchanged_subscribe():
    """As a device sends it: first thing after each reconnect."""
    with three_nodes(settings=COUNTING_SETTINGS) as cluster:
        leave(subscribed(cluster.nodes[1].client("device", **PERSISTENT), "commands"))
        cluster.network.all().set(round_trip_ms=COUNTING_MS)
        times = []
        for _ in range(3):
            elapse(1)
            device = cluster.nodes[1].client("device", **PERSISTENT)
            times.append(seconds_of(lambda: subscribed(device, "commands")))
            leave(device)
        check_first_node_leads(cluster)
        kill_all(cluster)
        return min(times) * 1000 / COUNTING_MS


def idle():
    with three_nodes() as cluster:
        links = cluster.network.all()
        links.set(round_trip_ms=2)
        elapse(8)
        before, began = links.counters().bytes, time.monotonic()
        elapse(60)  # the journal writes once a minute
        return (links.counters().bytes - before) / (time.monotonic() - began) * 86_400 / 1e9


Row = collections.namedtuple("Row", "measure title target")
ROWS = {
    "backlog": Row(backlog, "backlog on a follower, messages in a round trip", "10 times; 50"),
    "bridge": Row(lambda: scenes.bridge_backlog_per_s(20),
                  "backlog of a bridge, messages a second", "8 times; the link's rate"),
    "copy": Row(copy, "a new node copies 40 MB, seconds", "0.33 times; 0.17"),
    "subscribe": Row(unchanged_subscribe, "unchanged SUBSCRIBE on a follower, round trips",
                     "2 round trips; 0"),
    "idle": Row(idle, "between three idle nodes, GB a day", "0.5 times; 0.2"),
}


# -- the other parts

def viewer(options):
    delays, viewed = scenes.beside_a_slow_viewer(200, options.seconds, grace_s=30)
    step = 5 * scenes.ALARMS_PER_S
    print("longest delay of an alarm in each 5 s (target: 1.5 s once, then 0.2):",
          *(f"{max(delays[at:at + step]):.2f}" for at in range(0, len(delays), step)))
    print(f"the viewer got {viewed / 1e6:.1f} MB")


def elections(cluster):
    count = 0
    for host, config in zip(cluster.network.hosts, cluster.configs):
        url = f"http://127.0.0.1:{config.admin_port}/metrics"
        with host.entered(), urllib.request.urlopen(url, timeout=READY) as answer:
            count += sum(map(int, re.findall(rb"(?m)^skald_store_elections_total\S* (\d+)",
                                             answer.read())))
    return count


def quiet(options):
    with Network(3) as network, HostedCluster(network) as cluster:
        network.all().set(round_trip_ms=150)
        cluster.add(range(3))
        closed, elected = scenes.closed_links(cluster), elections(cluster)
        scenes.alarm_delays(*cluster.nodes[1:], 0, round(options.minutes * 60))
        print(f"{options.minutes:g} minutes at 150 ms: nodes lost each other "
              f"{scenes.closed_links(cluster) - closed} times ({closed} more during the start); "
              f"{elections(cluster) - elected} elections")


def steps_of_a_client(node, name):
    """Yields each step's title and round trips."""
    def connects(kind, **session):
        return round_trips(lambda n: clients.append(node.client(f"{name}-{kind}{n}", **session)))

    def publishes(topic, **flags):
        return round_trips(lambda n: clients[0].ask(publish(topic, str(n), 1, 1, **flags)))

    clients = []
    yield "CONNECT, clean", connects("clean")
    yield "CONNECT, persistent, new", connects("kept", **PERSISTENT)
    yield "SUBSCRIBE, clean", round_trips(lambda n: subscribed(clients[n], f"{name}/a{n}"))
    yield "SUBSCRIBE, persistent", round_trips(lambda n: subscribed(clients[3 + n], f"{name}/{n}"))
    while clients[3:]:
        leave(clients.pop(3))
    yield "CONNECT, persistent, resumed", connects("kept", **PERSISTENT)
    yield "SUBSCRIBE, unchanged", round_trips(lambda n: subscribed(clients[3 + n], f"{name}/{n}"))
    yield "CONNECT, persistent, takeover on the same node", connects("kept", **PERSISTENT)
    yield "PUBACK, to a clean session of another node", publishes("clean")
    yield "PUBACK, to a persistent session", publishes("kept")
    yield "PUBACK, retained", publishes("kept", retain=True)


def beside_a_far_node(settings):
    """The far node has founded the cluster, so it leads unless `settings` say otherwise."""
    with three_nodes(zones=("far", "near", "near"),
                     settings={"cluster.time_scale": 3, **settings}) as cluster:
        leave(subscribed(cluster.nodes[1].client("device", **PERSISTENT), "kept"))
        cluster.network.all().set(round_trip_ms=2)
        cluster.network.around(0).set(round_trip_ms=100)
        until(lambda: not settings or set(leaders(cluster)) <= {1, 2}, "near leaders", READY)
        client = cluster.nodes[1].client()
        medians = [1000 * statistics.median(
            seconds_of(lambda: client.ask(publish("kept", str(n), 1, 1, retain=retain)))
            for n in range(15)) for retain in (False, True)]
        print(f"one node is 100 ms away, {'with' if settings else 'without'} leader_zone: PUBACK "
              f"after {medians[0]:.0f} ms, retained {medians[1]:.0f} ms")


def costs(_):
    with three_nodes(settings=COUNTING_SETTINGS) as cluster:
        subscribed(cluster.nodes[2].client("clean"), "clean")
        subscribed(cluster.nodes[2].client("kept", **PERSISTENT), "kept")
        cluster.network.all().set(round_trip_ms=COUNTING_MS)
        print(LINE.format("round trips of a client on", "leader", "follower", "", ""))
        for (title, near), (_, far) in zip(steps_of_a_client(cluster.nodes[0], "leader"),
                                           steps_of_a_client(cluster.nodes[1], "follower")):
            print(LINE.format(title, f"{near:.1f}", f"{far:.1f}", "", ""), flush=True)
        check_first_node_leads(cluster)
    beside_a_far_node({})
    beside_a_far_node({"cluster.leader_zone": "near"})


def lose_first_site(count, rate_kbit):
    """`count` nodes in the first site, and one in the second. A client of the first publishes up to
    200 messages of 1 KB a second to a session that is away."""
    def write():
        began = time.monotonic()
        for first in itertools.count(0, 10):
            elapse(max(0, began + first / 200 - time.monotonic()))
            payloads = [b"%01000d" % number for number in range(first, first + 10)]
            writer.send(*(publish(fleet.TOPIC, one, 1, at) for at, one in enumerate(payloads, 1)))
            for at, payload in enumerate(payloads, 1):
                writer.expect(puback(at))
                acked.append(payload)

    zones = ["first"] * count + ["second"]
    with (Network(count + 1) as network,
          HostedCluster(network, {"cluster.leader_zone": "first"}, zones) as cluster):
        cluster.add(range(count + 1))
        until(lambda: all(one["here"] for one in ask(cluster.data(count), "ranges")),
              "the second site has a copy of each range")
        with network.hosts[0].entered():
            fleet.enrol([cluster.nodes[0].port], [0])
        network.around(count).set(round_trip_ms=30, rate_kbit=rate_kbit)
        writer, acked = cluster.nodes[0].client(), []
        with scenes.in_background(writer, write):
            elapse(5)
            network.all().set(down=True)
        seconds = seconds_of(lambda: recover(cluster, range(count), count))
        lost = set(acked) - set(fleet.queued(cluster.nodes[count], 0))
        return f"{len(lost)} of {len(acked)} acknowledged messages lost; back after {seconds:.0f} s"


def sites(_):
    for count, rate_kbit in itertools.product((2, 1), (0, 1000)):
        try:
            result = lose_first_site(count, rate_kbit)
        except WireError as error:
            result = f"failed: {error}"
        print(f"{count} + 1 nodes, 30 ms{', 1 Mbit/s' if rate_kbit else ''}: {result}", flush=True)


REPORTS = {"viewer": viewer, "quiet": quiet, "costs": costs, "sites": sites}


def print_table(rows, programs):
    print(LINE.format("", "old", "new", "new/old", "must; aim"))
    for row in rows:
        values = {}
        for name, program in programs.items():
            Node.program = program
            values[name] = row.measure()
        if "old" in values:
            values["ratio"] = values["new"] / values["old"]
        cells = (f"{values[key]:.2f}" if key in values else "" for key in ("old", "new", "ratio"))
        print(LINE.format(row.title, *cells, row.target), flush=True)


OPTIONS = [
    option("parts", list(ROWS), nargs="*", metavar="PART"),
    old_build("measure this one, too"),
    option("--minutes", 10, "of `quiet` (default: 10)", type=float),
    option("--seconds", 60, "of `viewer` (default: 60)"),
]


def main(options):
    if unknown := set(options.parts) - {*ROWS, *REPORTS}:
        raise BadOptions(f"no such part: {', '.join(sorted(unknown))}")
    programs = {name: path for name, path in (("old", options.against), ("new", options.skald))
                if path}
    if rows := [ROWS[part] for part in options.parts if part in ROWS]:
        print_table(rows, programs)
    for part, program in itertools.product(options.parts, programs.values()):
        if part in REPORTS:
            Node.program = program
            print(f"\n{part}: {program}", flush=True)
            REPORTS[part](options)
