"""The two ends of a bridge, and clients for either."""
import os

from tests.wire.harness import have
from tools.testbed import Client, Endpoint, Node, Server, WireError, equal, free_ports, until
from tools.testbed.packets import (connect, puback, pubcomp, publish, pubrec, pubrel, suback,
                                   subscribe)

STATE = "$SYS/broker/connection/far/state"
TOPICS = ["sensors/# out 2", "commands/# in 2 here/ there/", "both/# both 1"]


class Mosquitto(Server):
    def __init__(self, place, more="allow_anonymous true", port=None):
        self.port, self.path = port or free_ports(1)[0], os.path.join(place, "mosquitto.conf")
        os.chmod(place, 0o755)
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(f"user root\nlistener {self.port} 127.0.0.1\npersistence true\n"
                       f"persistence_location {place}/\n{more}\n")
        self.start()

    def start(self):
        super().__init__([have("mosquitto"), "-c", self.path], self.port)


class Near(Node, Endpoint):
    """A node with a bridge `far`."""

    def __init__(self, place, far, topics=TOPICS, more=""):
        self.place, self.far, self.admin = place, far, free_ports(1)[0]
        self.file = os.path.join(place, "near.toml")
        self.configure(topics, more)
        super().__init__(arguments=("--config", self.file))

    def configure(self, topics, more=""):
        address = self.far if isinstance(self.far, str) else f"localhost:{self.far}"
        bridge = (f'[[bridge]]\nname = "far"\naddresses = ["{address}"]\n'
                  f"retry_max_s = 1\ntopics = {topics}\n{more}\n") if topics else ""
        with open(self.file, "w", encoding="utf-8") as file:
            file.write(f'[node]\ndata_dir = "{self.place}/near"\n[[listener]]\nport = 0\n'
                       f"[admin]\nport = {self.admin}\n{bridge}")

    def state(self):
        client = subscriber(self.port, 5, (STATE, 1))
        try:
            return client.receive(1)[-1:]
        except WireError:
            return None
        finally:
            client.close()

    def wait_until_up(self, times=1):
        until(lambda: len(self.logged("Bridge far: connected to")) >= times, "the bridge is up")


def client(port, version=5, name="", clean=True, **options):
    """Of either broker, once it listens."""
    made = []

    def connects():
        try:
            made.append(Client(port, version))
        except ConnectionRefusedError:
            return False
        return True
    until(connects, f"port {port}")
    made[0].send(connect(name, version, clean, **options))
    equal(made[0].next().reason, 0, "CONNACK")
    return made[0]


def subscriber(port, version, *filters):
    made = client(port, version)
    made.exchange(subscribe(1, *filters, version=version),
                  suback(1, *[qos for _, qos in filters], version=version))
    return made


def deliver(sender, topic, payload, qos, **options):
    """Publishes, and waits for the last ack."""
    sender.send(publish(topic, payload, qos, 7 if qos else 0, sender.version, **options))
    if qos:
        equal(sender.next().type, 3 + qos, "PUBACK or PUBREC")
    if qos == 2:
        equal(sender.ask(pubrel(7)).type, 7, "PUBCOMP")


def take(receiver):
    """The next message, acknowledged."""
    got = receiver.next()
    equal(got.type, 3, "a PUBLISH")
    if got.qos == 1:
        receiver.send(puback(got.packet_id))
    if got.qos == 2:
        equal(receiver.ask(pubrec(got.packet_id)).type, 6, "PUBREL")
        receiver.send(pubcomp(got.packet_id))
    return got.topic, got.payload.decode(), got.qos, got.retain
