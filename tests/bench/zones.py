"""Six nodes in three zones: the loss of each zone, and a rolling restart with `rebalance`.

    python3 -m tests.bench zones [loss] [rollout]
"""
import concurrent.futures
import json
import time

from tests.bench.brokers import raise_file_limit
from tests.bench.options import option
from tests.wire.cluster.helpers import Zoned
from tests.wire.messages import leave
from tests.wire.sessions.helpers import durable
from tools.testbed import ask, check, ctl, elapse, equal, until
from tools.testbed.packets import puback, publish, suback, subscribe
from tools.testbed.roamers import Roamers

NODES, CLIENTS, SESSIONS = 6, 3000, 64
SILENCE_MAX_S, WILL_GRACE_S = 2, 30


def is_spread(cluster, voters):
    picture = ask(cluster.data(0), "status")
    zones = {node["id"]: node["zone"] for node in picture["nodes"]}
    seats = [[zones[voter] for voter in one["voters"]] for one in picture["ranges"]]
    return not any(one["changing"] for one in picture["ranges"]) and all(
        len(one) == voters and 2 * max(map(one.count, one)) < voters for one in seats)


def longest_wait(client, seconds):
    """For an ack that needs the ranges of all sessions, and that of retained messages."""
    longest, end = 0, time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        client.exchange(publish("all", "x", 1, 1, retain=True), puback(1))
        longest = max(longest, time.monotonic() - began)
        elapse(0.05)
    return longest


def lose_zones(voters):
    env = {f"store.{store}.voter_count": voters for store in ("dist", "inbox", "retain")}
    with Zoned(NODES, 1) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        cluster.start_all(env=env)
        for number in range(SESSIONS):
            client = durable(cluster.nodes[0], f"away{number}")
            client.exchange(subscribe(1, ("all", 1)), suback(1, 1))
            leave(client)
        for zone in range(3):
            cluster.wait_until_ready()
            until(lambda: is_spread(cluster, voters), "voters are spread over the zones")
            lost = range(zone, NODES, 3)
            waits = [pool.submit(longest_wait, node.client(), 6)
                     for index, node in enumerate(cluster.nodes) if index not in lost]
            elapse(2)
            list(pool.map(cluster.kill, lost))
            longest = max(one.result() for one in waits)
            print(f"{voters} voters, zone {'abc'[zone]} killed: acks waited up to {longest:.2f} s")
            check(longest < SILENCE_MAX_S, "acks are back too late")
            for index in lost:
                cluster.start(index, env=env)
            cluster.wait()


def loss():
    lose_zones(5)
    lose_zones(3)


def rollout():
    """The clients ignore Server References, as most do."""
    with Zoned(NODES, 1) as cluster:
        cluster.start_all()
        cluster.wait_until_ready()
        with Roamers(CLIENTS, cluster.public, follow=False) as roamers:
            for index in range(NODES):
                equal(cluster.nodes[index].stop(30), 0, "exit code within the grace")
                cluster.start(index)
                cluster.wait_until_ready()
            roamers.wait()
            print("after the rolling restart:", roamers.counts())
            began = time.monotonic()
            done = json.loads(ctl(cluster.data(0), "--json", "rebalance", "--rate", "500"))
            roamers.wait()
            print(f"after rebalance: {roamers.counts()}; {done['closed']} connections closed in "
                  f"{time.monotonic() - began:.0f} s")
            check(all(abs(count * NODES / CLIENTS - 1) <= 0.1 for count in roamers.counts()),
                  "a node is not within 10 % of the mean")
            elapse(WILL_GRACE_S + 2)
            equal(json.loads(ctl(cluster.data(0), "--json", "retained", "#"))["messages"], [],
                  "wills")
            print("no will was published")


OPTIONS = [option("parts", ["loss", "rollout"], nargs="*", metavar="PART")]


def main(options):
    raise_file_limit()
    for part in options.parts:
        {"loss": loss, "rollout": rollout}[part]()
