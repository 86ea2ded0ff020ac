"""Devices with persistent sessions, as an operator sees them."""
from tests.wire.messages import KEPT, leave, subscribe_all
from tools.testbed import ask, until
from tools.testbed.packets import subscribe


def ids(answer):
    return [one["name"]["id"] for one in answer["clients"]]


def away(broker, name, topic):
    """A persistent session with a subscription, whose client is not connected."""
    client = broker.client(name, clean=False, properties=KEPT)
    client.ask(subscribe(1, (topic, 1)))
    client.close()


def device(broker):
    client = broker.client("door", clean=False, properties=KEPT)
    if not client.connack.present:
        subscribe_all(client, ("cmd/#", 1), codes=[1])
    return client


def go_away(data, client):
    leave(client)
    until(lambda: not any(one["connected"] for one in ask(data, "client", client.name)["client"]),
          "it is away")
