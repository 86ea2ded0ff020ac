"""`skald ctl limits` and `limit`: operators see the limits of tenants, and change them on all
nodes at once."""
import sys

from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.tenants.helpers import Lasting, comes_in
from tools.testbed import READY, Cluster, ask, check, ctl, equal, until
from tools.testbed.packets import puback, publish

MAXIMUM_QOS = 0x24  # property of CONNACK; absent: 2
TABLE = "[tenant.red]\nTotalConnections = 500\nMaximumQoS = 1\n"


def limits(data, *tenant):
    """By name, of a tenant."""
    found = ask(data, "limits", *tenant)
    return {one["name"]: one for one in found["limits"]}


def qos_of(client):
    return client.connack.properties.get(MAXIMUM_QOS, 2)


@OWN
def test_a_node_alone():
    """Changes hold for new clients, also after a reload; then the configuration holds again."""
    with Lasting(user("red/bob") + user("blue/bob") + TABLE) as broker:
        data = broker.data
        equal(set(limits(data)), {"TotalConnections", "MaximumQoS"}, "what is set")
        client = broker.login("red/bob")
        equal(qos_of(client), 1, "as configured")
        until(lambda: limits(data, "red")["TotalConnections"]["used"] == 1, "a connection counts")
        done = ctl(data, "limit", "red", "MaximumQoS", "0")
        check("MaximumQoS of the tenant red is 0 on all nodes" in done, done)
        until(lambda: qos_of(broker.login("red/bob")) == 0, "it holds")
        equal(qos_of(broker.login("blue/bob")), 2, "another tenant")
        ctl(data, "limit", "blue", "RetainEnabled", "false")
        until(lambda: broker.login("blue/bob").connack.properties.get(0x25) == 0, "no table needed")
        broker.reload(user("red/bob") + user("blue/bob") + TABLE.replace("QoS = 1", "QoS = 2"))
        equal(qos_of(broker.login("red/bob")), 0, "after a reload")
        seen = limits(data, "red")["MaximumQoS"]
        equal((seen["value"], seen["configured"], seen["changed"]), (0, 2, True), "as it is shown")
        line = next(line for line in ctl(data, "limits").splitlines() if "MaximumQoS" in line)
        equal(line.split(), ["red", "MaximumQoS", "0", "-", "from", "2"], "in words")
        ctl(data, "limit", "red", "MaximumQoS", "--reset")
        until(lambda: qos_of(broker.login("red/bob")) == 2, "the configuration again")
        check(not limits(data, "red")["MaximumQoS"]["changed"], "it is not marked any more")


@OWN
def test_mistakes_are_explained():
    with Lasting(user("red/bob") + TABLE) as broker:
        data = broker.data
        for arguments, wanted in (
                (("red", "Connections", "1"), "there are: MQTT3Enabled, "),
                (("red", "MaximumQoS", "3"), "MaximumQoS must be an integer from 0 to 2"),
                (("red", "TotalConnections", "many"), "must be an integer from 0 to "),
                (("red", "TotalConnections", ""), "to reset the limit, say --reset"),
                (("green", "MaximumQoS", "1"), "`tenants` lists them")):
            why = ctl(data, "limit", *arguments, fails=True)
            check(wanted in why, f"{arguments}: {why}")
        check("no tenant \"green\"" in ctl(data, "limits", "green", fails=True), "of a question")
        equal(limits(data, "red")["MaximumQoS"]["value"], 1, "nothing has changed")


@slow
@OWN
@memory(400)
def test_a_cluster():
    """One change holds on all nodes, also on one that starts again."""
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        for node in cluster.nodes:
            node.client()
        ctl(cluster.data(0), "limit", "default", "TotalConnections", "3")
        ctl(cluster.data(1), "limit", "default", "MaximumQoS", "1")
        for index in range(3):
            until(lambda index=index: limits(cluster.data(index))["TotalConnections"]["used"] == 3,
                  "the clients of all nodes", READY)
            equal(limits(cluster.data(index))["MaximumQoS"]["value"], 1, "as each node says")
        for node in cluster.nodes:
            check(not comes_in(node), "one too many")
        cluster.kill(2)
        cluster.start(2)
        cluster.wait()
        until(lambda: limits(cluster.data(2)).keys() >= {"TotalConnections", "MaximumQoS"},
              "it has learnt them again", READY)
        ctl(cluster.data(2), "limit", "default", "TotalConnections", "--reset")
        for node in cluster.nodes:
            until(lambda node=node: comes_in(node), "no limit any more", READY)
        until(lambda: qos_of(cluster.nodes[2].client()) == 1, "the other one holds there", READY)
        cluster.nodes[0].client().exchange(publish("a", "text", 1, 1, retain=True),
                                           puback(1, 0x10))
        until(lambda: limits(cluster.data(1), "default")["TotalRetainTopics"]["used"] == 1,
              "a retained message", READY)


if __name__ == "__main__":
    sys.exit(main(globals()))
