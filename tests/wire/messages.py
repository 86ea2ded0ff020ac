"""Steps that the clients of many cases take: publish, receive and acknowledge, leave."""
from tools.testbed.packets import disconnect, prop, publish, suback, subscribe

KEPT = prop(0x11, 600)


def leave(client, expiry=None):
    """A clean end; `expiry` 0 ends the session too."""
    if expiry is None:
        client.send(disconnect(client.version))
    else:
        client.send(b"\xe0\x07\x00\x05" + prop(0x11, expiry))
    client.expect_end()


def subscribe_all(client, *filters, codes):
    client.exchange(subscribe(9, *filters, version=client.version),
                    suback(9, *codes, version=client.version))


def publish_many(client, topic, payloads, qos=1, **options):
    """The reasons of the acks."""
    reasons = []
    for packet_id, payload in enumerate(payloads, 1):
        client.send(publish(topic, payload, qos, packet_id, client.version, **options))
        reasons.append(client.next().reason)
    return reasons
