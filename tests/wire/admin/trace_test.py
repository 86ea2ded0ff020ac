"""Why did my message not arrive? Ten planted causes, each of which `skald ctl trace` names."""
import contextlib
import subprocess
import sys

from tests.wire import nodes
from tests.wire.admin.devices import away
from tests.wire.admin.traces import traced
from tests.wire.auth.guarded import RULES, subscribes, user
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import KEPT, leave
from tests.wire.tenants.helpers import Lasting
from tools.testbed import PATIENCE, READY, Cluster, Node, ask, check, ctl, elapse, equal, run, until
from tools.testbed.packets import (PINGREQ, PINGRESP, PUBACK, connect, prop, puback, publish,
                                   suback, subscribe)

NO_LOCAL = 4
NO_SUBSCRIBER = 0x10


def node(**settings):
    """`settings`: of [mqtt]."""
    return nodes.node({f"mqtt.{name}": value for name, value in settings.items()})


def sends(client, topic, payload=b"x", reason=None, **options):
    """A publish with QoS 1, and its ack."""
    ack = client.ask(publish(topic, payload, 1, 9, client.version, **options))
    equal((ack.type, ack.packet_id, ack.reason), (PUBACK, 9, reason or 0), "the ack")


# -- the ten causes

@OWN
def test_no_right():
    with Lasting(user("bob", rules=RULES) + user("all")) as broker:
        data, topic = broker.data, "home/secret/x"
        connected = broker.user("bob", "connected")
        kept = broker.stays("bob", "kept")
        for one in (connected, kept):
            subscribes(one, "home/#", 0)
        writer = broker.user("all", "writer")
        with traced(data, "topic", "home/#") as trace:
            sends(writer, topic)
            for name in ("connected", "kept"):
                trace.tells("dropped", "no right", client=name, topic=topic)
            connected.exchange(publish(topic, b"", 1, 5), puback(5, 0x87))
            trace.tells("refused", "no right to publish", client="connected", topic=topic)
            subscribes(connected, "home/secret/#", 0x87)
            trace.tells("refused", "no right to subscribe", client="connected")
        ways = {one["client"]: one["way"] for one in ask(data, "route", topic)["receivers"]}
        for name in ("connected", "kept"):
            check("no right" in ways[name], f"route names it, too: {ways}")
        check("no right" not in ctl(data, "route", "home/door"), "a topic that both may read")


@OWN
def test_a_refused_connect():
    with Lasting(user("bob") + user("red/eve")) as broker:
        with traced(broker.data, "client", "door") as trace, \
                traced(broker.data, "client", "door", "--tenant", "red") as red:
            for name, of_tenant in (("red/eve", red), ("bob", trace)):
                broker.socket().send(connect("door", user_name=name, password="wrong"))
                of_tenant.tells("refused", "password", packet="CONNECT")
            equal((len(trace.lines), len(red.lines)), (1, 1), "each tenant sees its own client")


@OWN
def test_full_queue():
    with node(max_queued_messages=2) as (broker, data):
        away(broker, "pager", "alarm")
        writer = broker.client("writer")
        with traced(data, "topic", "alarm") as trace:
            for reason in (None, None, 0x97):
                sends(writer, "alarm", reason=reason)
            trace.tells("dropped", "queue has no room", client="pager")
            equal(len(trace.find("queued", client="pager")), 3, "messages on their way to it")


@OWN
def test_expired():
    with node() as (broker, data):
        away(broker, "pager", "alarm")
        writer = broker.client("writer")
        with traced(data, "client", "pager") as trace:
            sends(writer, "alarm", properties=prop(0x02, 1))
            trace.tells("queued", topic="alarm")
            trace.tells("dropped", "queued messages have expired", client="pager")
            pager = broker.client("pager", clean=False, properties=KEPT + prop(0x21, 1))
            trace.tells("received", packet="CONNECT")
            sends(writer, "alarm")  # fills the window
            sends(writer, "alarm", properties=prop(0x02, 1))
            elapse(1.1)
            pager.send(puback(pager.next().packet_id))
            trace.tells("dropped", "expired", topic="alarm")


@OWN
def test_wrong_filter():
    with node() as (broker, data):
        reader, writer = broker.client("reader"), broker.client("writer")
        with traced(data, "client", "reader") as readers, \
                traced(data, "topic", "sensors/#") as trace:
            reader.subscribe("sensor/kitchen")
            sends(writer, "sensors/kitchen", reason=NO_SUBSCRIBER)
            trace.tells("dropped", "nobody has subscribed", client="writer")
            readers.tells("received", packet="SUBSCRIBE", topic="sensor/kitchen")
        check("Nobody has subscribed" in ctl(data, "route", "sensors/kitchen"), "route")


@OWN
def test_no_local():
    with node() as (broker, data):
        passing = broker.subscriber(("echo", 1 | NO_LOCAL), name="passing")
        kept = broker.client("kept", clean=False, properties=KEPT)
        kept.exchange(subscribe(1, ("echo", 1 | NO_LOCAL)), suback(1, 1))
        with traced(data, "topic", "echo") as trace:
            for client, name in ((passing, "passing"), (kept, "kept")):
                client.send(publish("echo", b"x", 1, 9))
                trace.tells("dropped", "No Local", client=name)


@OWN
def test_dead_member():
    """Nobody else is left in the group, so the message waits for a client that never comes back."""
    with node() as (broker, data):
        away(broker, "dead", "$share/workers/jobs")
        writer = broker.client("writer")
        with traced(data, "topic", "jobs") as trace:
            sends(writer, "jobs")
            trace.tells("queued", "for the queue $share/workers/jobs")
            until(lambda: "while it is offline" in ctl(data, "route", "jobs"), "the member is away")


@slow
@OWN
@memory(400)
def test_minority():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        writer = cluster.nodes[0].client("writer")
        reader = cluster.nodes[2].subscriber(("t", 1), name="reader")
        with traced(cluster.data(0), "topic", "t") as trace:
            sends(writer, "t")
            reader.next()
            nodes = {one["name"]: one["id"] for one in ask(cluster.data(0), "nodes")}
            trace.tells("received", client="writer", packet="PUBLISH", node=nodes["node1"])
            trace.tells("passed on", "1 other node", client="writer")
            trace.tells("sent", client="reader", packet="PUBLISH", node=nodes["node3"])
            cluster.kill(1)
            cluster.kill(2)
            until(lambda: "does not reach" in ctl(cluster.data(0), "status"), "it notices", READY)
            writer.send(publish("t", b"x", 1, 10))
            trace.tells("not read", "has lost contact", client="writer")


@OWN
def test_too_large():
    with node() as (broker, data):
        broker.client("small", properties=prop(0x27, 100)).subscribe("photo")
        with traced(data, "client", "small") as trace:
            sends(broker.client("writer"), "photo", b"x" * 200)
            trace.tells("dropped", "Maximum Packet Size", topic="photo", bytes=200)


@OWN
def test_dropped_as_slow():
    with node(slow_receiver_timeout_ms=100) as (broker, data):
        stuck = broker.socket(5, receive_buffer=4096)
        stuck.ask(connect("stuck"), subscribe(1, "video"))
        stuck.next()
        writer = broker.client("writer")
        with traced(data, "client", "stuck") as trace:
            def has_dropped():
                sends(writer, "video", b"x" * 100_000)
                return trace.find("dropped", "too slowly", topic="video")
            until(has_dropped, "a message is dropped")


@slow
@OWN
def test_quota():
    config = user("red/bob") + "[tenant.red]\nTotalInboundBytesPerSecond = 1000\n"
    with Lasting(config) as broker:
        bob = broker.user("red/bob", "bob")
        with traced(broker.data, "topic", "#", "--tenant", "red") as trace, \
                traced(broker.data, "topic", "#") as others:
            for number in range(5):
                bob.send(publish("t", b"x" * 900, 1, number + 1))
            trace.tells("refused", "has reached its TotalInboundBytesPerSecond", client="bob")
            equal(others.lines, [], "another tenant hears nothing")


# -- the command

@OWN
def test_the_trace_of_a_client_in_words():
    with node() as (broker, data):
        client = broker.client("c")
        process = subprocess.Popen([Node.program, "ctl", "--data", data, "trace", "client", "c",
                                    "--seconds", "2"], stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True)
        check("2 s" in process.stderr.readline(), "it has begun")
        client.exchange(PINGREQ, PINGRESP)
        leave(client)
        out, _ = process.communicate(timeout=PATIENCE)
        equal(process.returncode, 0, "exit code")
        for words in ("TIME (UTC)", "received PINGREQ", "sent PINGRESP", "closed", "BY_CLIENT"):
            check(words in out, f"{words} in {out}")
        check("invalid topic filter" in ctl(data, "trace", "topic", "a/#/b", fails=True), "error")


@slow
@OWN
def test_few_traces_and_what_they_cost_afterwards():
    with node() as (broker, data):
        with contextlib.ExitStack() as stack:
            for number in range(8):
                stack.enter_context(traced(data, "client", f"c{number}"))
            check("too many other traces" in ctl(data, "trace", "client", "c", fails=True), "why")
        broker.client("c")

        def has_room():
            return run("ctl", "--data", data, "trace", "client", "c", "--seconds", "1")[0] == 0
        until(has_room, "they end by themselves")


if __name__ == "__main__":
    sys.exit(main(globals()))
