"""Clusters whose nodes are far apart, or behind a link that is thin or fails for a moment."""
import os
import time
from concurrent import futures

from tests.wire import bounds
from tests.wire.cluster.capacity import EDGE
from tests.wire.distance.scenes import (PERSISTENT, alarm_delays, closed_links, is_served,
                                        leaders, numbered, three_nodes, viewing)
from tests.wire.harness import OWN, main, measured, memory, slow
from tests.wire.messages import take_one
from tools.testbed import READY, check, elapse, equal, run, until
from tools.testbed.packets import PUBACK, publish, suback, subscribe


def interrupt(links, seconds):
    links.set(down=True)
    elapse(seconds)
    links.set(down=False)


def wait_until_it_may_stop(cluster, index):
    name = cluster.configs[index].name
    until(lambda: run("ctl", "--data", cluster.data(index), "may-stop", name)[0] == 0,
          f"{name} may stop", READY)


@slow
@OWN
def test_a_long_link_stays_open_after_an_outage():
    """Messages cross the link, so that relayed ones are still in flight when it is back."""
    with three_nodes() as cluster, futures.ThreadPoolExecutor() as threads:
        cluster.network.all().set(round_trip_ms=100)
        traffic = threads.submit(alarm_delays, *cluster.nodes[1:], 20, seconds=20)
        elapse(2)  # TCP and the nodes measure the round trip
        interrupt(cluster.network.between(1, 2), 1)
        elapse(5)
        before = closed_links(cluster)
        traffic.result()
        closed = closed_links(cluster) - before
        check(closed <= 4, f"long after the outage, nodes lost each other {closed} times in 12 s")
        for index in range(3):
            wait_until_it_may_stop(cluster, index)


@slow
@OWN
@memory(200)
@measured
def test_a_dashboard_that_overloads_the_link_of_an_edge_node_harms_nobody():
    """It subscribes to 15 Mbit/s, and the link carries 10."""
    with three_nodes(hosts=4) as cluster:
        cluster.add([3], env=EDGE)
        cluster.network.around(3).set(round_trip_ms=30, rate_kbit=10_000)
        neighbour = cluster.nodes[3].client("neighbour")
        with viewing(cluster.nodes[3]) as seen:
            began = time.monotonic()
            late_s = max(alarm_delays(cluster.nodes[0], cluster.nodes[1], 1880, seconds=20))
        mbit = sum(size for at, size in seen if 5 < at - began < 20) * 8 / 15e6
        check(is_served(neighbour), "the edge has closed its other client")
        check(seen, "the dashboard got nothing")
        bounds.above(mbit, 5, "Mbit/s", "the dashboard gets")
        bounds.seconds(late_s, 3, "the slowest delivery within the core")


@slow
@OWN
def test_leaders_are_in_their_zone_after_a_rolling_restart():
    """The far node has founded the cluster, so it leads all ranges at first."""
    with three_nodes(zones=("far", "near", "near"),
                     settings={"cluster.leader_zone": "near"}) as cluster:
        cluster.network.around(0).set(round_trip_ms=40)
        for index in (1, 2):
            wait_until_it_may_stop(cluster, index)
            equal(cluster.nodes[index].stop(), 0, "exit code")
            cluster.add([index])
        until(lambda: set(leaders(cluster, 1)) <= {1, 2}, "all leaders have left the far node", 30)


@slow
@OWN
def test_an_outage_of_two_seconds_publishes_no_will():
    """Three times, because the outcome depends on the moments at which TCP retries."""
    with three_nodes() as cluster:
        watcher = cluster.nodes[0].subscriber("wills")
        devices = [cluster.nodes[2].client(name, will=("wills", name, 0, False, b""))
                   for name in "abc"]
        for _ in range(3):
            interrupt(cluster.network.around(2), 2)
            elapse(5)
        watcher.send(publish("wills", "end"))
        equal(list(iter(lambda: take_one(watcher), b"end")), [], "wills")
        check(all(map(is_served, devices)), "the node has closed its clients")


@slow
@OWN
def test_an_outage_does_not_count_as_a_crowded_link():
    with three_nodes() as cluster, futures.ThreadPoolExecutor() as threads:
        reader, writer = cluster.nodes[2].subscriber("readings"), cluster.nodes[0].client()
        threads.submit(interrupt, cluster.network.around(2), 1.5)
        for payload in numbered(20, 20_000):
            writer.send(publish("readings", payload))
            elapse(0.1)
        equal([int(take_one(reader)[-9:]) for _ in range(20)], list(range(20)), "the messages")


@slow
@OWN
@memory(100)
def test_acks_wait_for_a_crowded_link():
    """Each way, the message takes longer than any ack may otherwise."""
    with three_nodes() as cluster:
        near, _, far = cluster.nodes
        readers = [far.subscriber(("out", 1)), near.client("in", **PERSISTENT)]
        readers[1].exchange(subscribe(1, ("in", 1)), suback(1, 1))
        writers, payload = {"out": near.client(), "in": far.client()}, os.urandom(2_200_000)
        wait_until_it_may_stop(cluster, 1)
        cluster.network.around(2).set(round_trip_ms=30, rate_kbit=1000, queue_s=2)
        for topic, writer in writers.items():
            writer.send(publish(topic, payload, 1, 1))
        until(lambda: run("ctl", "--data", cluster.data(1), "may-stop", "node2")[0] != 0,
              "the node behind that link cannot stand in for another")
        for writer in writers.values():
            ack = writer.next(2 * READY)
            equal((ack.type, ack.reason), (PUBACK, 0), "the answer")
        check(all(take_one(reader) == payload for reader in readers), "the payloads")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
