"""What the CONNECT packets of clients in the field look like, and the smallest packet sizes."""
import sys

from tests.wire.harness import brokers, main
from tools.testbed import check, equal
from tools.testbed.packets import (PINGREQ, connect, disconnect, frame, prop, puback, publish,
                                   subscribe, user)

BOTH = brokers(1, 4)
NEVER = 0xFFFFFFFF
ALL_WILL_PROPERTIES = (prop(0x18, 0) + prop(0x01, 1) + prop(0x02, 60) + prop(0x03, "text") +
                       prop(0x08, "answer") + prop(0x09, b"\0\1") + user("k", "v"))

# As their sources or a capture show them; what they let the user set is set to what is usual.
CONNECTS = {
    "paho C, 3.1": connect("paho-c-sync", 3, keep_alive=20),
    "paho Python, an id of 36 characters, 3.1": connect("x" * 36, 3, keep_alive=60),
    "mosquitto_pub -V mqttv31": connect("mosq-3rZ8XAlFbQW1dPMVuT", 3, keep_alive=60),
    "paho Python, 3.1.1": connect("", 4, keep_alive=60),
    "Home Assistant": connect("1jXpx8kXnWb4T5mVUOHNaS", 4, keep_alive=60, user_name="homeassistant",
                              password="x" * 64,
                              will=("homeassistant/status", "offline", 0, True, b"")),
    "PubSubClient": connect("ESP8266Client-1f3a", 4, keep_alive=15),
    "PubSubClient with empty credentials": connect("esp", 4, keep_alive=15, user_name="",
                                                   password=""),
    "Tasmota": connect("DVES_A1B2C3", 4, keep_alive=30, user_name="DVES_USER", password="DVES_PASS",
                       will=("tele/tasmota_A1B2C3/LWT", "Offline", 1, True, b"")),
    "ESP-IDF": connect("ESP32_a1b2c3", 4, keep_alive=120),
    "AWS SDK": connect("sdk", 4, keep_alive=1200, user_name="?SDK=Python&Version=1.4.9"),
    "a will of nothing": connect("empty-will", 4, will=("w", "", 2, True, b"")),
    "the longest keep alive": connect("patient", 4, keep_alive=0xFFFF),
    "paho Python, 5.0": connect("", 5, keep_alive=60),
    "mosquitto_sub, 5.0": connect("", 5, keep_alive=60, properties=prop(0x21, 20)),
    "mqtt.js, 5.0": connect("mqttjs_8f3c21aa", 5, keep_alive=60),
    "HiveMQ client": connect("hive", 5, keep_alive=60, properties=(
        prop(0x11, 0) + prop(0x21, 65535) + prop(0x27, 268435460) + prop(0x22, 0) +
        prop(0x19, 0) + prop(0x17, 1))),
    "paho Java, 5.0": connect("java", 5, keep_alive=60, properties=prop(0x21, 65535)),
    "MQTTX": connect("mqttx_0c668d0d", 5, keep_alive=60, user_name="u", password="p", properties=(
        prop(0x11, 7200) + prop(0x21, 100) + prop(0x27, 1 << 20) + prop(0x22, 100) +
        prop(0x19, 1) + prop(0x17, 1) + user("a", "b") + user("a", "b"))),
    "MQTTnet": connect("net", 5, keep_alive=15, properties=prop(0x11, NEVER) + prop(0x17, 0),
                       will=("w", "x", 1, False, ALL_WILL_PROPERTIES)),
    "rumqttc": connect("rumqtt-sync", 5, keep_alive=5, properties=prop(0x27, 10_240)),
    "a token for a password alone": connect("token", 5, password="eyJhbGciOiJIUzI1NiJ9.e30.x"),
    "all that may be asked for": connect("", 5, clean=False, keep_alive=1, properties=(
        prop(0x11, NEVER) + prop(0x21, 1) + prop(0x27, 256) + prop(0x22, 65535) +
        prop(0x19, 1) + prop(0x17, 0) + user("", "")),
        will=("w", "x", 2, True, ALL_WILL_PROPERTIES)),
}


@BOTH
def test_connects_of_clients_in_the_field(broker):
    """Each is taken, and serves: a message to itself and back."""
    for what, packet in CONNECTS.items():
        version = packet[4 + packet[3]] if packet[1] < 128 else packet[5 + packet[4]]
        client = broker.socket(version)
        client.send(packet)
        connack = client.next()
        equal((connack.type, connack.reason), (2, 0), what)
        topic = f"field/{version}"
        client.subscribe((topic, 1))
        client.send(publish(topic, what, 1, 1, version))
        got = sorted([client.next(), client.next()], key=lambda packet: packet.type)
        equal([p.type for p in got], [3, 4], what)
        equal(got[0].payload, what.encode())
        client.send(puback(got[0].packet_id), disconnect(version))
        client.expect_end()


@BOTH
def test_smallest_packets(broker):
    """Maximum packet sizes in which hardly anything fits: nothing larger is sent [MQTT-3.1.2-24],
    what cannot be said otherwise ends the connection."""
    for size in range(1, 64):
        client = broker.socket()
        client.send(connect("small", 5, properties=prop(0x27, size)) +
                    subscribe(1, *(f"small/{i}" for i in range(20))) +
                    publish("small/1", "x" * 20) + publish("small/1", "y") + PINGREQ +
                    frame(0xC1))
        while (got := client.receive()) is not None:
            check(len(got) <= size, f"{len(got)} bytes to a client of {size}: {got.hex(' ')}")
            if got[0] >> 4 == 2:
                equal(got[3], 0, "CONNACK")
        client.close()


if __name__ == "__main__":
    sys.exit(main(globals()))
