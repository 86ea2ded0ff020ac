"""What the broker does with its sockets, whatever is said over them."""
import socket
import sys
import time

from tests.wire import bounds
from tests.wire.harness import brokers, main, measured
from tools.testbed import check, equal
from tools.testbed.packets import ack, publish, suback, subscribe

BOTH = brokers(1, 2)
PIECES = 20
DELAYED = 0.03  # seconds; the kernel delays an acknowledgement by 40 ms


def in_pieces(client, packet, *cuts):
    """Sends a packet in several writes; Nagle's algorithm holds back all but the first of them
    until the broker's kernel has acknowledged it."""
    client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 0)
    for start, end in zip((0, *cuts), (*cuts, len(packet))):
        client.send(packet[start:end])


def note_waits(waits, what):
    bounds.seconds(sorted(waits)[-1 - len(waits) // 4], DELAYED, f"{what}, three of four")


@BOTH
@measured
def test_packets_in_pieces(broker):
    """MicroPython's umqtt and Adafruit's MiniMQTT write one PUBLISH in three to five pieces."""
    client = broker.client("pieces")
    for size, what in ((10, "small"), (100_000, "larger than what is read at once")):
        waits = []
        for packet_id in range(1, PIECES + 1):
            started = time.monotonic()
            in_pieces(client, publish("a/b", b"x" * size, 1, packet_id), 1, 5, 9)
            equal(client.next().type, 4, "PUBACK")
            waits.append(time.monotonic() - started)
        note_waits(waits, f"publishes, {what}")


@BOTH
@measured
def test_subscribe_in_pieces(broker):
    client = broker.client("pieces")
    waits = []
    for packet_id in range(1, PIECES + 1):
        started = time.monotonic()
        in_pieces(client, subscribe(packet_id, f"a/{packet_id}"), 2, 6)
        client.expect(suback(packet_id, 0))
        waits.append(time.monotonic() - started)
    note_waits(waits, "SUBSCRIBE")


@BOTH
@measured
def test_flow_in_pieces(broker):
    """The client's PUBREL is answered, its PUBREC and PUBCOMP may be the last for a while."""
    client = broker.subscriber(("own", 2), name="pieces")
    waits = []
    for packet_id in range(1, PIECES + 1):
        started = time.monotonic()
        in_pieces(client, publish("own", b"x", 2, packet_id), 2, 5)
        for _ in range(4):  # PUBREC, PUBCOMP, and the message with its PUBREL
            packet = client.next()
            if packet.type == 3:
                in_pieces(client, ack(0x50, packet.packet_id), 1)
            elif packet.type == 5:
                in_pieces(client, ack(0x62, packet.packet_id), 1)
            elif packet.type == 6:
                in_pieces(client, ack(0x70, packet.packet_id), 1)
        waits.append(time.monotonic() - started)
    note_waits(waits, "QoS 2 both ways")


def keep_alive_timer(broker, client):
    """Seconds until the kernel probes the broker's end of the connection; None: never."""
    ends = f":{broker.port:04X}", f":{client.port:04X}"
    with open("/proc/net/tcp", encoding="ascii") as table:
        for line in table:
            fields = line.split()
            if fields[1].endswith(ends[0]) and fields[2].endswith(ends[1]):
                timer, when = fields[5].split(":")
                return int(when, 16) / 100 if timer == "02" else None
    raise AssertionError("the connection is not in the kernel's table")


@BOTH
def test_client_without_keep_alive_is_probed(broker):
    """Its network may vanish without a word, and nothing else would tell: its will would never be
    published."""
    eternal = broker.client("eternal", keep_alive=0)
    wait = keep_alive_timer(broker, eternal)
    check(wait is not None and 0 < wait <= 300, f"probed after {wait} s")
    pinging = broker.client("pinging", keep_alive=60)
    equal(keep_alive_timer(broker, pinging), None, "a client that has to ping")


if __name__ == "__main__":
    sys.exit(main(globals()))
