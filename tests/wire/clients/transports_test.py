"""Paho for Python, and the stock clients that `./dev clients` builds, over TLS, WebSocket, and
both. mosquitto_pub, mosquitto_sub and node-mqtt: listener_test.py."""
import contextlib

from tests.wire.certificates import Authority
from tests.wire.clients.stock import Paho, built_client, stream_is_whole, versions
from tests.wire.harness import OWN, folder, from_registries, main
from tests.wire.listeners.transports import TLS, WS, WSS, Listening, tls_listener
from tools.testbed import PATIENCE, until


@contextlib.contextmanager
def listening():
    """A broker, and what there is to try: (transport, port, file of the authority or None)."""
    with folder() as place:
        authority = Authority(place)
        with Listening(tls_listener(authority), 'protocol = "ws"\n',
                       tls_listener(authority, protocol="wss")) as broker:
            yield broker, [("tls", broker.ports[TLS], authority.file),
                           ("ws", broker.ports[WS], None),
                           ("wss", broker.ports[WSS], authority.file)]


def over_each_transport(name, version, file):
    with listening() as (_, transports):
        for transport, port, authority in transports:
            built_client(name, version, file, port, transport, authority)
            print(f"client: {name} over {transport}")


@OWN
def test_paho_for_python():
    with listening() as (broker, transports):
        for transport, port, authority in transports:
            broker.port = port
            how = {"version": 5, "setup": lambda c, a=authority: a and c.tls_set(a),
                   "transport": "tcp" if transport == "tls" else "websockets"}
            # Two clients: one that also receives QoS 2 may send past its own queue, out of order.
            with Paho(broker, "reader", **how) as reader, Paho(broker, "writer", **how) as writer:
                reader.subscribe([("python/5", 2), ("python/more", 1)])
                for i in range(300):
                    writer.client.publish("python/5", str(i), i % 3)
                writer.client.publish("python/more", bytes(200_000), 2)
                until(lambda r=reader, w=writer: len(r.messages) >= 301 and len(w.acked) >= 301,
                      f"all messages over {transport}", PATIENCE * 3)
                stream_is_whole("python", 5, [
                    {"topic": m.topic, "qos": m.qos, "size": len(m.payload),
                     "text": m.payload[:9].decode()} for m in reader.messages])
            print(f"client: paho for Python over {transport}")


@OWN
@from_registries
def test_paho_for_go():
    over_each_transport("go", 4, "go")


@OWN
@from_registries
def test_rumqttc_for_rust():
    over_each_transport("rust", 5, "rust")


@OWN
@from_registries
def test_paho_for_java():
    over_each_transport("java", 5, "java/Client.class")


@OWN
@from_registries
def test_hivemq_client():
    over_each_transport("hivemq", 5, "java/HiveMq.class")


if __name__ == "__main__":
    versions()
    raise SystemExit(main(globals()))
