"""`skald ctl recover` after nodes are lost for good, while copies that do not vote survive."""
from tests.wire.cluster.capacity import EDGE, Growing
from tests.wire.distance.scenes import leaders, recover, three_nodes, until_answered
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import take_one
from tools.testbed import READY, ask, equal, fleet, until
from tools.testbed.packets import puback, publish

SESSIONS = range(24)


def fill(cluster):
    """Stores sessions, a message for each and a retained one, and waits for all copies."""
    def applied(index):
        return {one["id"]: one["applied"] for one in ask(cluster.data(index), "ranges")
                if one["here"]}

    fleet.enrol([cluster.nodes[0].port], SESSIONS)
    cluster.nodes[0].client().exchange(publish(fleet.TOPIC, "before", 1, 1, retain=True), puback(1))
    wanted = [pair for index in cluster.live() for pair in applied(index).items()]
    until(lambda: all(copies.get(name, entry) >= entry for copies in map(applied, cluster.live())
                      for name, entry in wanted), "all copies have caught up")


def check_intact(cluster):
    nodes = [cluster.nodes[index] for index in cluster.live()]
    for node in nodes:
        equal(take_one(node.subscriber(fleet.TOPIC)), b"before", "the retained message")
    nodes[-1].client().exchange(publish(fleet.TOPIC, "after", 1, 1), puback(1))
    for number in SESSIONS:
        equal(fleet.queued(nodes[0], number), [b"before", b"after"], f"session {number}")


def two_voters_of_four_nodes_die(settings):
    with Growing(4) as cluster:
        cluster.add(range(3))
        until(lambda: cluster.has_voters(3), "three voters", READY)
        cluster.add([3], env=settings)
        if settings != EDGE:
            until(cluster.is_even, "replicas are even", READY)
        fill(cluster)
        leader = leaders(cluster)[0]  # of dist
        second, survivor = {0, 1, 2} - {leader}
        recover(cluster, [leader, second], survivor)
        check_intact(cluster)


@slow
@OWN
@memory(100)
def test_recover_beside_a_fourth_core_node():
    two_voters_of_four_nodes_die({})


@slow
@OWN
@memory(100)
def test_recover_beside_an_edge_node():
    two_voters_of_four_nodes_die(EDGE)


@slow
@OWN
@memory(100)
def test_an_edge_node_with_the_best_copy_passes_its_vote_on():
    with three_nodes(hosts=4) as cluster:
        cluster.add([3], env=EDGE)
        cluster.network.around(2).set(down=True)
        cluster.nodes[2].wait_for_log("lost node4")
        cluster.nodes[0].client().ask(publish("late", "kept", 1, 1, retain=True))
        cluster.network.all().set(down=True)
        cluster.network.between(2, 3).set(down=False)
        until(lambda: len(cluster.nodes[2].logged("connected to node4")) > 1, "the survivors meet")
        recover(cluster, [0, 1], 2)
        until_answered(lambda: set(leaders(cluster, 2)) == {2}, "the core node leads")
        cluster.wait_until_ready()
        cluster.kill(3)
        equal(take_one(cluster.nodes[2].subscriber("late")), b"kept", "the last retained message")


@slow
@OWN
@memory(100)
def test_the_second_of_two_nodes_recovers_everything():
    with Growing(2) as cluster:
        cluster.add(range(2))
        until(lambda: all(one["here"] for one in ask(cluster.data(1), "ranges")),
              "the second node has a copy of each range")
        fill(cluster)
        recover(cluster, [0], 1)
        check_intact(cluster)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
