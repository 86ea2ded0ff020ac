"""Bridges to and from brokers that refuse, forget or stray from the standard: scripted ones with
the habits of real ones, and real nodes. tests/mqtt/connectors/bridge/broker_quirks_test.cc has the
variants."""
import contextlib
import shutil
import socket
import threading

from tests.wire.bridges.ends import STATE, Mosquitto, Near, client, deliver, subscriber, take
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import PATIENCE, Client, Node, WireError, ask, check, equal, free_ports, until
from tools.testbed.packets import (PINGREQ, PINGRESP, Packet, disconnect, frame, puback, publish,
                                   read_varint)

CLOSE = object()


class Scripted:
    """A broker without messages of its own. Its habits: `greets(level)` and `answers(packet)` give
    bytes, CLOSE, or None for what the standard says."""

    def __init__(self, greets=lambda _: None, answers=lambda _: None):
        self.greets, self.answers = greets, answers
        self.server = socket.create_server(("127.0.0.1", 0))
        self.port, self.published, self.known = self.server.getsockname()[1], [], False
        threading.Thread(target=self.serve, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown(socket.SHUT_RDWR)

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                peer = Client.of(self.server.accept()[0])
                with contextlib.suppress(WireError), contextlib.closing(peer):
                    while (data := peer.receive(600)) and (out := self.take(peer, data)) != CLOSE:
                        peer.send(out)

    def take(self, peer, data):
        kind, five = data[0] >> 4, b"\0" if peer.version == 5 else b""
        if kind == 1:
            level = data[data.index(b"MQTT") + 4]
            peer.version = level & 0x7F
            if habit := self.greets(level):
                return habit
            known, self.known = self.known, True
            return frame(0x20, bytes([known, 0]) + (b"\0" if level == 5 else b""))
        if kind == 8:
            at = read_varint(data, 1)[1]
            return frame(0x90, data[at:at + 2] + five + b"\1")
        if kind != 3:
            return PINGRESP if kind == 12 else b""
        got = Packet(data, peer.version)
        if habit := self.answers(got):
            return habit
        self.published.append(got.topic)
        return puback(got.packet_id) if got.qos else b""  # also for QoS 2, as RabbitMQ does


def troubles(data):
    return " ".join(ask(data, "status")["bridge_troubles"])


def retained(port, topic):
    with contextlib.closing(subscriber(port, 5, (topic, 0))) as reader:
        return reader.next().payload.decode() if reader.data or reader.readable(0.2) else None


@slow
@OWN
def test_a_message_that_is_refused_by_closing_is_set_aside():
    with folder() as place, Scripted(answers=lambda got: " " in got.topic and CLOSE) as far:
        with Near(place, far.port, ["# out 1"]) as near:
            near.wait_until_up()
            own = client(near.port)
            for topic in ("first", "two words", "last"):
                deliver(own, topic, "x", 1)
            until(lambda: "last" in far.published, "the message behind it", 3 * PATIENCE)
            near.wait_for_log('the message on "two words" is set aside: the other broker has')
            until(lambda: sum(near.samples("skald_bridge_set_aside_total")) == 1, "the metric")


@slow
@OWN
def test_a_message_without_progress_is_reported():
    """Takes the 30 s of the rule."""
    with folder() as place, Scripted(answers=lambda got: puback(got.packet_id, 0x97)) as far:
        with Near(place, far.port, ["# out 1"]) as near:
            near.wait_until_up()
            deliver(client(near.port), "full", "x", 1)
            until(lambda: near.logged('stuck: the message on "full".*quota_exceeded'), "the log",
                  30 + PATIENCE)
            until(lambda: near.samples("skald_bridge_stuck") == [1, 0], "the metric")
            check('far: stuck: the message on "full"' in troubles(f"{place}/near"), "the status")


@OWN
def test_acks_that_the_standard_does_not_have():
    def answers(got):
        return got.topic == "large" and frame(0x50, got.packet_id.to_bytes(2, "big") + b"\x95")
    with folder() as place, Scripted(answers=answers) as far:
        with Near(place, far.port, ["# out 2"]) as near:
            near.wait_until_up()
            own = client(near.port)
            for topic in ("large", *map(str, range(50))):
                deliver(own, topic, "x", 2)
            until(lambda: len(far.published) == 50, "all others")
            near.wait_for_log('refuses the message on "large": packet_too_large')


@slow
@OWN
def test_dialects():
    closes = [CLOSE]
    for greets, spoken in ((lambda level: level != 4 and frame(0x20, b"\0\x82"), "3.1.1"),
                           (lambda _: closes and closes.pop(), "5")):
        with folder() as place, Scripted(greets) as far, Near(place, far.port) as near:
            near.wait_until_up()
            near.wait_for_log(f"connected to .* with MQTT {spoken}")


@OWN
def test_a_bare_prefix_and_overlapping_lines():
    lines = ['# in 1 "" site/', "a/alarm in 2", "a/# in 2", "+/fire in 2"]
    with folder() as place, Mosquitto(place) as far, Near(place, far.port, lines) as near:
        near.wait_until_up()
        here, other = subscriber(near.port, 5, ("#", 0)), client(far.port)
        for topic in ("site/", "site/a/alarm"):
            deliver(other, topic, "x", 1)
        equal(take(here)[0], "a/alarm")
        for topic in ("a/alarm", "a/fire", "a/last"):
            deliver(other, topic, "x", 2)
            equal(take(here)[0], topic)


def retained_messages_agree_again(place, protocol, port, start_far):
    topics = ("zero/here", "one/here", "zero/there")

    def start_near(far=port):
        return Near(place, far, ["zero/# both 0", "one/# both 1"], f'protocol = "{protocol}"')

    def retain(near, value):
        for topic in topics:
            deliver(client(port if "there" in topic else near.port), topic, value, 1, retain=True)

    def agree(near, value):
        until(lambda: all(retained(at, topic) == value for at in (near.port, port)
                          for topic in topics), f"all are {value}")

    with contextlib.ExitStack() as far:
        far.enter_context(start_far())
        with start_near() as near:
            near.wait_until_up()
            retain(near, "old")
            agree(near, "old")
        with start_near(free_ports(1)[0]) as near:  # the link is down
            retain(near, "new")
        with start_near() as near:
            agree(near, "new")
            far.close()
            far.enter_context(start_far())
            agree(near, "new")
            near.wait_for_log("the other broker has lost the earlier session")
        shutil.rmtree(f"{place}/near")
        with start_near() as near:
            agree(near, "new")


@slow
@OWN
def test_retained_messages_with_another_node():
    with folder() as place:
        port = free_ports(1)[0]
        retained_messages_agree_again(place, "5", port,
                                      lambda: Node(arguments=("--port", str(port))))


@OWN
def test_retained_messages_with_mosquitto():
    with folder() as place:
        port, forgets = free_ports(1)[0], "allow_anonymous true\npersistence false"
        retained_messages_agree_again(place, "3.1.1", port, lambda: Mosquitto(place, forgets, port))


@OWN
def test_a_bridge_of_mosquitto_gets_20_messages_at_a_time():
    with folder() as place, Node(arguments=("--port", "0", "--data", place)) as node:
        away = node.subscriber(("t", 2), version=4, name="far", clean=False, level=0x84)
        away.send(disconnect(4))
        own = node.client()
        for _ in range(30):
            deliver(own, "t", "x", 2)
        back = node.client("far", 4, clean=False, level=0x84)
        for _ in range(20):
            equal(back.next().type, 3, "a PUBLISH")
        back.exchange(PINGREQ, PINGRESP)


@OWN
def test_clients_cannot_write_the_state_of_a_bridge():
    with folder() as place, Scripted() as far, Near(place, far.port) as near:
        near.wait_until_up()
        watcher = subscriber(near.port, 5, (STATE, 0))
        equal(take(watcher)[1], "1")
        forger = near.client("far", will=(STATE, b"0", 1, True, b""))
        for topic in (STATE, "$SYS/broker/connection/other/state", "$SYS/broker/connection/far/x"):
            forger.exchange(publish(topic, "0", 1, 1, retain=True), puback(1, 0x87))
        near.client("far")  # ends the forger's connection
        watcher.exchange(PINGREQ, PINGRESP)
        equal(near.state(), b"1")
        # A bridge of another broker tells its own.
        near.client("other").exchange(publish("$SYS/broker/connection/other/state", "1", 1, 1),
                                      puback(1, 0x10))


@OWN
def test_a_folder_of_authorities_and_a_state_topic():
    with folder() as place:
        authority = Authority(place)
        server = authority.sign("localhost")
        authority.run("rehash", place)
        with Mosquitto(place, f"allow_anonymous true\ncertfile {server[0]}\n"
                       f"keyfile {server[1]}") as far:
            more = f'tls = true\nca_dir = "{place}"\nstate_topic = "link"\nclean_start = true'
            with Near(place, far.port, more=more) as near:
                until(lambda: retained(near.port, "link") == "1", "the state")
            with Near(place, far.port, more=f'tls = true\nca_dir = "{place}/none"') as near:
                near.wait_for_log("down: .*ca_dir .*/none: No such file")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
