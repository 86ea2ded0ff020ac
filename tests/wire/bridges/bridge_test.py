"""Bridges to Mosquitto and to another node: what passes, what waits, and what they tell."""
import os
import shutil
import signal
import subprocess

from tests.wire.bridges.ends import TOPICS, Mosquitto, Near, client, deliver, subscriber, take
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, have, main, memory, slow
from tools.testbed import PATIENCE, Client, Cluster, Node, check, elapse, equal, free_ports, until
from tools.testbed.packets import connect, disconnect, prop, pubcomp, publish, pubrec, pubrel
from tools.testbed.relay import Relay


def take_all(receiver, count):
    """The payloads of so many messages, in their order."""
    payloads, open_flows = [], 0
    while len(payloads) < count or open_flows:
        got = receiver.next()
        if got.type == 6:
            receiver.send(pubcomp(got.packet_id))
            open_flows -= 1
            continue
        payloads.append(got.payload.decode())
        equal(got.qos, 2)
        receiver.send(pubrec(got.packet_id))
        open_flows += 1
    return payloads


def passes_both_ways(near, far, version):
    there = subscriber(far, version, ("sensors/#", 2), ("both/#", 2))
    here = subscriber(near.port, 5, ("here/#", 2), ("both/#", 2))
    own, other = client(near.port), client(far, version)
    for qos in (0, 1, 2):
        deliver(own, f"sensors/{qos}", f"out {qos}", qos)
        equal(take(there), (f"sensors/{qos}", f"out {qos}", qos, 0))
        deliver(other, f"there/commands/{qos}", f"in {qos}", qos)
        equal(take(here), (f"here/commands/{qos}", f"in {qos}", qos, 0))
    # Nothing comes back to the broker that it came from: the next one would be a copy.
    for number in range(3):
        for sender in (own, other):
            deliver(sender, "both/x", str(number), 1)
            equal(take(there), ("both/x", str(number), 1, 0))
            equal(take(here), ("both/x", str(number), 1, 0))
    deliver(own, "sensors/kept", "kept", 1, retain=True)
    equal(take(there)[1], "kept")
    late = subscriber(far, version, ("sensors/kept", 1))
    equal(take(late), ("sensors/kept", "kept", 1, 1))
    deliver(own, "sensors/kept", "", 1, retain=True)
    for one in (there, here, own, other, late):
        one.close()


@OWN
def test_both_ways_with_mosquitto():
    for protocol, version in (("5", 5), ("3.1.1", 4)):
        with folder() as place, Mosquitto(place) as far:
            with Near(place, far.port, more=f'protocol = "{protocol}"') as near:
                near.wait_until_up()
                near.wait_for_log(f"with MQTT {protocol}")
                passes_both_ways(near, far.port, version)
                equal(near.state(), b"1", "the state topic")
                until(lambda: near.samples("skald_bridge_up") == [1], "the metric")
                until(lambda: sum(near.samples("skald_bridge_messages_total")) >= 6, "the counter")


@OWN
def test_both_ways_with_another_node():
    with folder() as place, Node() as far, Near(place, far.port) as near:
        near.wait_until_up()
        passes_both_ways(near, far.port, 5)


@OWN
def test_a_message_in_its_last_moment_still_expires_at_the_other_broker():
    with folder() as place, Node() as far, Near(place, far.port) as near:
        near.wait_until_up()
        receiver = subscriber(far.port, 5, ("sensors/#", 0))
        deliver(client(near.port), "sensors/a", "x", 0, properties=prop(0x02, 0))
        equal(receiver.next().properties[0x02], 1, "Message Expiry Interval")


@OWN
def test_messages_wait_while_the_other_broker_is_down():
    with folder() as place, Mosquitto(place) as far, Near(place, far.port) as near:
        near.wait_until_up()
        keeper = client(far.port, 4, "keeper", clean=False).subscribe(("sensors/#", 2))
        keeper.send(disconnect(4))
        far.stop()
        near.wait_for_log("Bridge far: down: the other broker")
        until(lambda: near.state() == b"0", "the state topic")
        own = client(near.port)
        for number in range(50):
            deliver(own, "sensors/x", str(number), 2)
        far.start()
        near.wait_until_up(2)
        keeper = client(far.port, 4, "keeper", clean=False)
        equal(take_all(keeper, 50), [str(number) for number in range(50)])


@OWN
def test_messages_wait_while_the_node_is_down():
    with folder() as place, Mosquitto(place) as far:
        with Near(place, far.port) as near:
            near.wait_until_up()
            keeper = client(near.port, 5, "keeper", properties=bytes.fromhex("1100000e10"))
            keeper.subscribe(("here/#", 2))
        other = client(far.port)
        for number in range(50):
            deliver(other, "there/commands/x", str(number), 2)
        with Near(place, far.port) as near:
            keeper = client(near.port, 5, "keeper", clean=False)
            equal(take_all(keeper, 50), [str(number) for number in range(50)])


@OWN
def test_one_side_forgets_its_session():
    """It numbers its messages from 1 again: none may be taken for an earlier one."""
    with folder() as place, Mosquitto(place, "allow_anonymous true\npersistence false") as far:
        for number in range(3):
            with Near(place, far.port) as near:
                near.wait_until_up()
                passes_both_ways(near, far.port, 5)
            if number == 0:  # the node forgets
                shutil.rmtree(os.path.join(place, "near"))
            else:
                far.stop()
                far.start()


@OWN
def test_tls_and_users():
    with folder() as place:
        authority = Authority(place)
        server, own = authority.sign("localhost"), authority.sign("workshop")
        done = subprocess.run([have("mosquitto_passwd"), "-c", "-b", f"{place}/users", "workshop",
                               "geheim"], check=False)
        equal(done.returncode, 0)
        with Mosquitto(place, f"password_file {place}/users\ncafile {authority.file}\n"
                       f"certfile {server[0]}\nkeyfile {server[1]}\n"
                       "require_certificate true") as far:
            trust = f'tls = true\nca_file = "{place}/authority.pem"\n'
            shows = f'certificate_file = "{own[0]}"\nkey_file = "{own[1]}"\nuser = "workshop"\n'
            with Near(place, far.port, more=trust + shows + 'password = "wrong"') as near:
                near.wait_for_log("down: the other broker refuses the bridge: ")
                check(not near.logged("wrong"), "a password in the log")
                near.configure(TOPICS, trust + shows + 'password = "geheim"')
                near.process.send_signal(signal.SIGHUP)
                near.wait_until_up()
                near.configure(TOPICS, "tls = true\n" + shows + 'password = "geheim"')
                near.process.send_signal(signal.SIGHUP)
                near.wait_for_log("down: the other broker: TLS: ")


@OWN
@memory(100)
def test_over_websocket():
    with folder() as place:
        authority = Authority(place)
        (certificate, key), (plain, secure) = authority.sign("localhost"), free_ports(2)
        with Mosquitto(place, f"allow_anonymous true\nlistener {plain} 127.0.0.1\n"
                       f"protocol websockets\nlistener {secure} 127.0.0.1\nprotocol websockets\n"
                       f"certfile {certificate}\nkeyfile {key}") as far:
            for address, more in ((f"ws://127.0.0.1:{plain}", ""),
                                  (f"wss://localhost:{secure}/mqtt",
                                   f'tls = true\nca_file = "{authority.file}"')):
                with Near(place, address, more=more) as near:
                    near.wait_until_up()
                    # Mosquitto 2.0.11 stalls when it sends large messages by WebSocket.
                    for source, sink, sent, got, large in (
                            (near, far, "sensors/a", "sensors/a", 3_000_000),
                            (far, near, "there/commands/a", "here/commands/a", 20_000)):
                        receiver = subscriber(sink.port, 5, (got, 2))
                        payloads = ["", "x" * 125, "y" * 5000, "z" * large]
                        sender = client(source.port)
                        for payload in payloads:
                            deliver(sender, sent, payload.encode(), 2)
                        check(take_all(receiver, 4) == payloads, f"{sent} by {address}")
                        receiver.close()
        with Near(place, "", topics=None) as near:
            near.far = f"ws://127.0.0.1:{near.admin}/none"
            near.configure(TOPICS)
            near.process.send_signal(signal.SIGHUP)
            near.wait_for_log("down: the other broker: answers 404 to the request for a WebSocket")


@OWN
def test_a_reload_starts_and_ends_bridges():
    with folder() as place, Mosquitto(place) as far, Near(place, far.port, topics=None) as near:
        equal(near.samples("skald_bridge_up{"), [])
        near.configure(["a/# out 1"])
        near.process.send_signal(signal.SIGHUP)
        near.wait_until_up()
        there = subscriber(far.port, 5, ("#", 1))
        deliver(client(near.port), "a/x", "1", 1)
        equal(take(there)[:2], ("a/x", "1"))
        near.configure(["b/# out 1"])
        near.process.send_signal(signal.SIGHUP)
        writer = near.client()

        def has_no_subscriber():
            writer.send(publish("a/x", "2", 1, 1))
            return writer.next().reason == 0x10
        until(has_no_subscriber, "the subscription of the removed line has ended")
        near.configure(None)
        near.process.send_signal(signal.SIGHUP)
        until(lambda: near.samples("skald_bridge_up{") == [], "the bridge is gone")
        until(lambda: near.state() == b"0", "the state topic")


@OWN
def test_a_restart_ends_the_subscriptions_of_removed_lines():
    def has_subscriber(node, topic):
        return node.client().ask(publish(topic, "", 1, 1)).reason == 0

    limits = "[tenant.default]\nMaxTopicFiltersPerInbox = 2\nMaxTopicLevels = 5"  # not for notes
    with folder() as place, Node() as far:
        with Near(place, far.port, ["kept/# both 1", "gone/a/b/+/# both 1"], limits) as near:
            near.wait_until_up()
            check(all(has_subscriber(node, "gone/a/b/c") for node in (near, far)), "subscribed")
        with Near(place, far.port, ["kept/# both 1"]) as near:
            for node in (far, near):
                until(lambda: not has_subscriber(node, "gone/a/b/c"), "the subscription has ended")
                check(has_subscriber(node, "kept/x"), "the other line")


@slow
@OWN
def test_stale_packet_ids_are_released_although_the_node_restarts_before_the_link_returns():
    with folder() as place, Node() as far:
        before = client(far.port, 5, "far", False, properties=prop(0x11, 3600))
        for packet_id in (1, 2):
            equal(before.ask(publish("old", "", 2, packet_id)).type, 5, "PUBREC")
        before.close()
        with Near(place, free_ports(1)[0], ["a out 2"]) as near:
            until(lambda: near.state() == b"0", "the bridge is down")
            deliver(near.client(), "a", "new", 2)
        there = subscriber(far.port, 5, ("a", 2))
        with Near(place, far.port, ["a out 2"]):
            equal(take(there)[:2], ("a", "new"))


@OWN
def test_its_session_is_its_own():
    """Another client cannot take the messages that wait for a bridge."""
    with folder() as place, Mosquitto(place) as far, Near(place, far.port) as near:
        near.wait_until_up()
        for clean in (True, False):
            thief = Client(near.port)
            equal(thief.ask(connect("$bridge/far", 5, clean)).reason, 0x85, "CONNACK")


def publish_all(sender, topic, numbers, after=None):
    """With QoS 2; `after` (a count, a function) is called when so many are done."""
    window = 20  # Mosquitto drops what a 3.1.1 client has in flight beyond that
    packets = [publish(topic, str(number), 2, number + 1, sender.version) for number in numbers]
    sender.send(*packets[:window])
    done = 0
    while done < len(numbers):
        got = sender.next(3 * PATIENCE)
        if got.type == 5:
            sender.send(pubrel(got.packet_id))
            continue
        equal(got.type, 7, "PUBCOMP")
        sender.send(*packets[done + window:done + window + 1])
        done += 1
        if after and done == after[0]:
            after[1]()


@OWN
@memory(400)
def test_another_node_takes_over():
    """The node that runs the bridge dies while messages pass in both directions."""
    with folder() as place, Mosquitto(place) as far, Cluster(start=False) as cluster:
        for index in range(3):
            with open(cluster.config(index), "a", encoding="ascii") as file:
                file.write(f'[[bridge]]\nname = "far"\naddresses = ["localhost:{far.port}"]\n'
                           f"retry_max_s = 1\ntopics = {TOPICS}\n")
        cluster.start_all()
        until(lambda: cluster.has_voters(3), "three voters", 3 * PATIENCE)

        def runner():
            """The last one that has connected: leaders move while a cluster starts."""
            lines = [(line, index) for index, node in enumerate(cluster.nodes) if node
                     for line in node.logged("Bridge far: connected to")]
            return max(lines)[1] if lines else None
        until(lambda: runner() is not None, "the bridge is up")
        elapse(3)
        first = runner()
        near = cluster.nodes[(first + 1) % 3]
        there = subscriber(far.port, 4, ("sensors/#", 2))
        here = subscriber(near.port, 5, ("here/#", 2))
        publish_all(client(far.port, 4), "there/commands/x", range(100))
        publish_all(client(near.port), "sensors/x", range(300), (50, lambda: cluster.kill(first)))
        until(lambda: runner() is not None, "another node has taken over", 3 * PATIENCE)
        publish_all(client(far.port, 4), "there/commands/x", range(100, 200))
        equal(take_all(there, 300), [str(number) for number in range(300)], "out")
        equal(take_all(here, 200), [str(number) for number in range(200)], "in")
        for one in (there, here):
            equal(one.ask(b"\xc0\0").type, 13, "nothing comes twice")


@slow
@OWN
def test_a_reconnect_does_not_repeat_a_retained_reading():
    with folder() as place, Mosquitto(place) as far, Relay(far.port) as link, \
            Near(place, link.port, ["meter/# in 0"]) as near:
        near.wait_until_up()
        reader, meter = subscriber(near.port, 5, ("meter/#", 0)), client(far.port)
        deliver(meter, "meter/1", b"21", 1, retain=True)
        equal(reader.next().payload, b"21")
        for times in range(2, 6):
            link.closed = True
            link.cut()
            until(lambda: near.state() == b"0", "the bridge is down")
            deliver(meter, "meter/2", b"changed %d" % times, 1, retain=True)
            link.closed = False
            equal(reader.next().payload, b"changed %d" % times)
        for _ in range(2):
            deliver(meter, "meter/1", b"21", 1, retain=True)
        deliver(meter, "meter/1", b"end", 1)
        equal([reader.next().payload for _ in range(3)], [b"21", b"21", b"end"], "live repeats")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
