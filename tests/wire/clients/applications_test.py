"""Real programs that rely on the order of a single-threaded broker (P16). `./dev clients` installs
those that apt lacks.

Each program runs with one node, with three, and with Mosquitto, which shows that the case asks for
nothing more than the program gets there. With three nodes, each party uses another one.
"""
import contextlib
import os
import subprocess
import threading

from tests.wire.bridges.ends import Mosquitto
from tests.wire.clients.stock import BUILT, installed
from tests.wire.harness import (OWN, folder, from_registries, have, main, memory, on_one_and_three,
                                slow)
from tests.wire.messages import leave
from tests.wire.retained.helpers import expect_whole_feed
from tools.testbed import (LONG, PATIENCE, Client, Cluster, Server, WireError, equal, free_ports,
                           until)
from tools.testbed.packets import connect, puback, publish, suback, subscribe

SOURCES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "applications")


# -- the brokers. Each yields a port for each of three parties, and a function that restarts the
# server of the first port in order.

@contextlib.contextmanager
def skald(count):
    ports = free_ports(count)
    with Cluster(count, start=False) as cluster:
        def restart():
            equal(cluster.nodes[0].stop(), 0, "exit code")
            cluster.start(0)
            cluster.wait()

        for config, port in zip(cluster.configs, ports):
            config.write(port=port, seeds=cluster.seeds if count > 1 else None)
        cluster.start_all()
        if count > 1:
            until(lambda: cluster.has_voters(count), "all nodes vote", LONG)
        yield (ports * 3)[:3], restart


@contextlib.contextmanager
def mosquitto():
    with folder() as place, Mosquitto(place) as server:
        def restart():
            equal(server.stop(), 0, "exit code")
            server.start()
            server.wait_until_it_listens()

        server.wait_until_it_listens()
        yield [server.port] * 3, restart


def connected(port, name="", **options):
    client = Client(port, 4)
    equal(client.ask(connect(name, 4, **options)).reason, 0, "CONNACK")
    return client


# -- Homie4: an old will must not outlast the next birth

DEVICES = [f"thermometer{number}" for number in range(5)]
STATES = "homie/+/$state"


def read_states(client, is_complete):
    """Reads until is_complete() holds for the states of each device; returns the lists of them."""
    states = {device: [] for device in DEVICES}
    while not all(one and is_complete(one) for one in states.values()):
        try:
            message = client.next(3 * PATIENCE)  # the node may delay a will by 30 s
        except WireError as error:
            raise WireError(f"{error}, after {states}") from None
        if message.qos:
            client.send(puback(message.packet_id))
        states[message.topic.split("/")[1]].append(message.payload.decode())
    return states


def homie_devices_end_as_ready(broker):
    """The controller has a persistent session, so it also gets the wills of a broker that stops."""
    python = installed(BUILT, "homie", "bin", "python")
    with broker as (ports, restart):
        controller = connected(ports[1], "controller", clean=False).subscribe((STATES, 1))
        with Server([python, os.path.join(SOURCES, "homie_devices.py"), str(ports[0]), *DEVICES]):
            read_states(controller, lambda states: states[-1] == "ready")
            leave(controller)
            restart()
            read_states(connected(ports[1], "controller", clean=False),
                        lambda states: "lost" in states and states[-1] == "ready")
            newcomer = connected(ports[2])
            newcomer.exchange(subscribe(1, STATES, version=4), suback(1, 0, version=4))
            equal(read_states(newcomer, any), {device: ["ready"] for device in DEVICES}, "retained")


@slow
@on_one_and_three
@from_registries
def test_homie_with_skald(count):
    homie_devices_end_as_ready(skald(count))


@slow
@OWN
@from_registries
def test_homie_with_mosquitto():
    homie_devices_end_as_ready(mosquitto())


# -- Moleculer: a burst of QoS 0 must arrive whole

def moleculer_stream_arrives(broker):
    """As JSON, the 5 MiB become 18 MiB. Moleculer waits for ever for a piece that was dropped."""
    command = [have("node"), os.path.join(SOURCES, "moleculer_stream.js")]
    variables = {**os.environ, "NODE_PATH": installed(BUILT, "moleculer", "node_modules")}
    with folder() as place, broker as (ports, _), Server(
            [*command, *map(str, ports[:2])], log_file=os.path.join(place, "printed"),
            environment=variables) as nodes:
        try:
            nodes.wait_for_log(r"^result: \w+\n", 3 * PATIENCE)
        except WireError:
            raise WireError(f"the stream stops after {nodes.log[-1:]}") from None
        equal(nodes.logged("^result"), ["result: equal\n"])


@slow
@memory(64)
@on_one_and_three
@from_registries
def test_moleculer_with_skald(count):
    moleculer_stream_arrives(skald(count))


@slow
@OWN
@from_registries
def test_moleculer_with_mosquitto():
    moleculer_stream_arrives(mosquitto())


# -- mosquitto_sub: retained messages must come before live ones

@contextlib.contextmanager
def live_traffic(port):
    """Publishes up to 500 messages a second in the tree."""
    client, ended = connected(port), threading.Event()

    def run():
        while not ended.wait(0.002):
            client.send(publish("tree/live", "now", version=4))

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def retained_only_prints_the_tree(broker):
    """With --retained-only, mosquitto_sub ends at the first live message."""
    command = [have("mosquitto_sub"), "-h", "127.0.0.1", "-t", "tree/#", "--retained-only", "-F",
               "%t"]
    topics, runs = sorted(f"tree/{number}" for number in range(300)), 20
    with broker as (ports, _):
        writer = connected(ports[0])
        writer.send(*(publish(topic, "kept", 1, number, version=4, retain=True)
                      for number, topic in enumerate(topics, 1)))
        writer.expect(*(puback(number) for number in range(1, len(topics) + 1)))

        def count_topics():
            printed = subprocess.check_output([*command, "-p", str(ports[2])], text=True,
                                              timeout=PATIENCE).split()
            return len(printed), len(set(printed) & set(topics))
        with live_traffic(ports[1]):
            for _ in range(runs):
                expect_whole_feed(count_topics, (len(topics),) * 2, "lines, and topics among them")


@slow
@on_one_and_three
def test_retained_only_with_skald(count):
    retained_only_prints_the_tree(skald(count))


@slow
@OWN
def test_retained_only_with_mosquitto():
    retained_only_prints_the_tree(mosquitto())


if __name__ == "__main__":
    raise SystemExit(main(globals()))
