"""`actors`: replicas, balancers and sessions are actors that an operator can watch."""
import collections
import re
import sys

from tests.wire.admin.devices import away
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.nodes import node
from tests.wire.sessions.helpers import send
from tools.testbed import READY, Cluster, ask, elapse, equal, until

Replica = collections.namedtuple("Replica", "role term applied command handled")


def actors(data, kind):
    return [one for one in ask(data, "actors")["actors"] if one["kind"] == kind]


def replicas(data):
    """By the ids of their ranges."""
    found = {}
    for one in actors(data, "replica"):
        range_, role, term, applied, command = re.fullmatch(
            r"range (\w{16}): ([\w ]+), term (\d+), applied (\d+)(?:, last command: (.*))?",
            one["state"]).groups()
        found[range_] = Replica(role, int(term), int(applied), command, one["handled"])
    return found


@OWN
def test_an_idle_replica_of_a_node_alone_gets_no_messages():
    with node() as (broker, data):
        away(broker, "reader", "a")

        def are_idle():
            before = replicas(data)
            elapse(0.5)  # two ticks of an idle store
            return before == replicas(data)
        until(are_idle, "no replica gets a message", READY)
        before = replicas(data)
        equal([one.role for one in before.values()], ["leader"] * 10, "roles")
        send(broker, "a", 1, "work")
        until(lambda: any(one.applied > before[range_].applied and
                          one.handled > before[range_].handled
                          for range_, one in replicas(data).items()), "a replica gets the command")


@OWN
def test_sessions_are_counted_and_listed_one_by_one():
    with node() as (broker, data):
        for name in "cab":
            broker.client(name)
        until(lambda: sum(int(one["state"].split()[0]) for one in actors(data, "sessions")) == 3,
              "three sessions")

        def page(*arguments):
            answer = ask(data, "sessions", "--limit", "2", *arguments)
            return [one["state"] for one in answer["actors"]], answer["more"]
        equal(page(), (["default/a", "default/b"], True))
        equal(page("--after", "default/b"), (["default/c"], False))


@slow
@OWN
@memory(400)
def test_replicas_and_balancers_of_a_cluster_under_load():
    with Cluster(spread=True) as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        until(cluster.has_spread_leaders, "the balancers are done", READY)
        places = [cluster.data(index) for index in range(3)]

        def commands_at_both_ends():
            """The balancers that have given a command which a replica of their node shows."""
            names = set()
            for data in places:
                here = replicas(data)
                for balancer in actors(data, "balancer"):
                    last = re.fullmatch(r"(\S+), last command: (.*) to range (\w+)",
                                        balancer["state"])
                    if last and here[last[3]].command == last[2]:
                        names.add(last[1])
            return names
        until(lambda: "inbox.range_leader" in commands_at_both_ends(), "a transfer at both ends")

        def roles():
            return collections.Counter(one.role for data in places
                                       for one in replicas(data).values())
        until(lambda: roles() == {"leader": 10, "follower": 20}, "one leader for each range", READY)
        away(cluster.nodes[0], "reader", "a")
        before = [replicas(data) for data in places]
        count = 30
        send(cluster.nodes[1], "a", 1, *map(str, range(count)))

        def grew(data, was):
            return any(one.applied >= was[range_].applied + count and
                       one.handled > was[range_].handled for range_, one in replicas(data).items())
        until(lambda: all(map(grew, places, before)), "the session's replica works on each node")


if __name__ == "__main__":
    sys.exit(main(globals()))
