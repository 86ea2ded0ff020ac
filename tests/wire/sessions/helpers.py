"""What the cases about persistent sessions share."""
from tests.wire.messages import KEPT, leave
from tools.testbed import equal
from tools.testbed.packets import (PINGREQ, PINGRESP, prop, pubcomp, publish, pubrel, suback,
                                   subscribe)

EXPIRY = prop(0x11, 3600)


def keeps(version, expiry=600):
    return prop(0x11, expiry) if version == 5 else b""


def durable(broker, name, version=5, expiry=600, present=None, properties=b"", **options):
    """A connection of a session that stays for `expiry` seconds; 3.x ones stay for ever."""
    properties += keeps(version, expiry)
    client = broker.client(name, version, clean=False, properties=properties, **options)
    equal(client.connack.properties.get(0x11, expiry), expiry, "session expiry granted")
    if present is not None:  # 3.1 has no place to tell it
        equal(client.connack.present, present if version > 3 else 0, "session present")
    return client


def clear(broker, name):
    leave(broker.client(name, 5))


def send(broker, topic, qos, *payloads):
    """From another client, finished when it returns."""
    publisher = broker.client("", 4)
    for payload in payloads:
        got = publisher.ask(publish(topic, payload, qos, 1, 4) if qos else PINGREQ)
        if qos == 2:
            publisher.exchange(pubrel(1), pubcomp(1))
        elif qos == 0:
            equal(got.type, 13)
            publisher.exchange(publish(topic, payload, 0, version=4) + PINGREQ, PINGRESP)
    publisher.close()


def stays(broker, name, version=5):
    """A connection of a session that outlives it."""
    properties = prop(0x11, 3600) if version == 5 else b""
    return broker.client(name, version, clean=False, properties=properties)


def leaves(broker, name, *filters, version=5):
    one = stays(broker, name, version)
    for number, topic in enumerate(filters, 1):
        one.exchange(subscribe(number, (topic, 1), version=version),
                     suback(number, 1, version=version))
    leave(one)


def session(node, name, *filters, **options):
    client = node.client(name, clean=False, properties=EXPIRY, **options)
    for filter_ in filters:
        equal(client.ask(subscribe(1, (filter_, 1))).type, 9, "SUBACK")
    return client


def away(broker, name="away"):
    leave(broker.client(name, 5, clean=False, properties=KEPT).subscribe(("large", 1)))
