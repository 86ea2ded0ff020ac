"""`skald ctl drain`: a node's clients go to other nodes, at a rate, and lose nothing on the way."""
import sys
import time

from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.sessions.helpers import durable, send
from tools.testbed import READY, Cluster, Node, ask, check, ctl, elapse, equal, until
from tools.testbed.packets import PINGREQ, PINGRESP, Packet, connect, puback, publish

VERSIONS = (3, 4, 5)
ELSEWHERE = 0x9C  # use another server


class Drained(Cluster):
    """Three nodes with HTTP endpoints."""

    def __init__(self):
        super().__init__(spread=True, ready=True)
        until(lambda: self.has_voters(3), "three voters", READY)

    def drains(self, index):
        """As each node knows it."""
        return [ask(self.data(asked), "nodes")[index]["drains"]
                for asked, node in enumerate(self.nodes) if node]

    def leads(self, index):
        """How many ranges the node leads, as another one knows it."""
        picture = ask(self.data((index + 1) % 3), "status")
        node = next(one["id"] for one in picture["nodes"] if one["name"] == f"node{index + 1}")
        return sum(one["leader"] == node for one in picture["ranges"])


def refused(node):
    """Whether the node sends new clients of each version elsewhere."""
    codes = []
    for version in VERSIONS:
        client = node.socket(version)
        client.send(connect("new", version))
        codes.append(client.next().reason)
        client.close()
    return codes == [3, 3, ELSEWHERE]


def sent_away(client):
    client.expect_end(ELSEWHERE if client.version == 5 else None)


def check_sessions_go_on(cluster):
    """No message is lost, and no will comes."""
    first, second, third = cluster.nodes
    wills = first.subscriber(("will/#", 1))
    clients = []
    for version in VERSIONS:
        will = (f"will/{version}", "gone", 1, True, b"")
        client = durable(second, f"kept {version}", version, present=0, will=will)
        client.subscribe((f"for/{version}", 1))
        clients += [client, second.client(f"clean {version}", version, will=will)]
    done = ctl(cluster.data(0), "drain", "node2")
    check("node2 takes no new clients, and asks 100" in done, done)
    for client in clients:
        sent_away(client)
    check(refused(second), "it takes new clients")
    for version in VERSIONS:
        send(third, f"for/{version}", 1, "one", "two")
        client = durable(third, f"kept {version}", version, present=1)
        for text in ("one", "two"):
            got = client.next()
            equal((got.type, got.payload), (3, text.encode()), f"MQTT {version}")
            client.send(puback(got.packet_id))
        third.client(f"clean {version}", version)
    send(third, "will/last", 1, "marker")
    equal(wills.next().payload, b"marker", "wills before it")


def check_nothing_is_lost_meanwhile(cluster):
    """A subscriber is sent away from the third node while messages come."""
    first, third = cluster.nodes[0], cluster.nodes[2]
    reader = durable(third, "reader", present=0).subscribe(("stream", 1))
    publisher, got = first.client(), set()

    def take():
        """False: the connection has ended."""
        packet = reader.receive()
        if packet is None or packet[0] >> 4 == 14:
            return False
        message = Packet(packet, 5)
        got.add(int(message.payload))
        reader.send(puback(message.packet_id))
        return True
    publisher.send(*(publish("stream", str(number), 1, number + 1) for number in range(500)))
    check(take(), "the first message")
    ctl(cluster.data(0), "drain", "node3")
    publisher.send(*(publish("stream", str(number), 1, number + 1) for number in range(500, 1000)))
    while take():
        pass
    reader = durable(first, "reader", present=1)
    while len(got) < 1000:
        check(take(), f"only {len(got)} messages have come")
    ctl(cluster.data(0), "drain", "node3", "--off")
    until(lambda: not refused(third), "it takes clients again")


def check_everybody_knows(cluster):
    equal(cluster.drains(1), [True] * 3, "drained, as all nodes know")
    until(lambda: cluster.leads(1) == 0, "other nodes lead its ranges", READY)
    until(lambda: cluster.readyz(1) == (503, "an operator is draining this node\n"), "readyz",
          READY)
    until(lambda: cluster.readyz(0)[0] == 200, "another node is ready", READY)
    check("connected, draining" in ctl(cluster.data(0), "nodes"), "nodes")
    check("an operator is draining this node" in ctl(cluster.data(1), "status"), "status")
    # Operators still publish by way of it.
    reader = cluster.nodes[0].subscriber(("by/operator", 1))
    ctl(cluster.data(1), "publish", "by/operator", "text")
    equal(reader.next().payload, b"text", "published by way of the drained node")


def check_a_restart_does_not_end_it(cluster):
    cluster.kill(1)
    cluster.start(1)
    cluster.wait()
    early = []
    for number in range(20):  # spread over the time until the first tick of its loops
        early.append(cluster.nodes[1].socket(5))
        early[-1].send(connect(f"early {number}", 5))
        elapse(0.005)
    equal({client.next().reason for client in early}, {ELSEWHERE}, "from the first client on")
    check(refused(cluster.nodes[1]), "it takes no clients")
    until(lambda: cluster.readyz(1)[1] == "an operator is draining this node\n", "it drains on",
          READY)


def check_the_last_node_stays(cluster):
    ctl(cluster.data(0), "drain", "node3", "--rate", "0")
    until(lambda: refused(cluster.nodes[2]), "it takes no new clients")
    why = ctl(cluster.data(0), "drain", "node1", fails=True)
    check("no other node could take the clients of node1" in why, why)
    for index in (1, 2):
        ctl(cluster.data(0), "drain", f"node{index + 1}", "--off")
        until(lambda index=index: cluster.readyz(index)[0] == 200, "it is ready again", READY)
        until(lambda index=index: not refused(cluster.nodes[index]), "it takes clients")
    until(lambda: cluster.leads(1) > 0, "it leads ranges again", READY)


def check_drained_nodes_help_out(cluster):
    """When the only other node dies, and until it is back."""
    for index in (1, 2):
        ctl(cluster.data(0), "drain", f"node{index + 1}")
        until(lambda index=index: refused(cluster.nodes[index]), "it takes no new clients")
    cluster.kill(0)
    for index in (1, 2):
        until(lambda index=index: not refused(cluster.nodes[index]), "it takes clients", READY)
    cluster.start(0)
    cluster.wait()
    for index in (1, 2):
        until(lambda index=index: refused(cluster.nodes[index]), "it drains again", READY)
        ctl(cluster.data(0), "drain", f"node{index + 1}", "--off")
        until(lambda index=index: not refused(cluster.nodes[index]), "it takes clients")


def check_clients_leave_at_the_rate(cluster):
    """With 0 they stay."""
    node = cluster.nodes[1]
    clients = [node.client(f"many {number}") for number in range(12)]
    ctl(cluster.data(1), "drain", "node2", "--rate", "0")
    until(lambda: refused(node), "it takes no new clients")
    for client in clients:
        client.exchange(PINGREQ, PINGRESP)
    begin = time.monotonic()
    ctl(cluster.data(1), "drain", "node2", "--rate", "4")
    for client in clients:
        sent_away(client)
    passed = time.monotonic() - begin
    check(passed > 2, f"12 clients have left within {passed:.1f} s")
    ctl(cluster.data(1), "drain", "node2", "--off")


@slow
@OWN
@memory(400)
def test_a_cluster():
    with Drained() as cluster:
        for part in (check_nothing_is_lost_meanwhile, check_sessions_go_on, check_everybody_knows,
                     check_a_restart_does_not_end_it, check_the_last_node_stays,
                     check_drained_nodes_help_out, check_clients_leave_at_the_rate):
            part(cluster)


@OWN
def test_a_node_alone():
    with folder() as place, Node(arguments=("--port", "0", "--data", place)) as broker:
        node = ask(place, "status")["nodes"][0]["id"]
        check("in no cluster" in ctl(place, "drain", node, fails=True), "why it is refused")
        broker.client()


if __name__ == "__main__":
    sys.exit(main(globals()))
