"""`skald ctl limits` and `limit`: operators see the limits of tenants, and change them."""
import sys

from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, main
from tests.wire.tenants.helpers import Lasting
from tools.testbed import ask, check, ctl, equal, until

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


if __name__ == "__main__":
    sys.exit(main(globals()))
