"""Where TCP segments end, on a link of 1,500 bytes. The MQTT client of lwIP disconnects when a
segment ends within a topic (docs/reference/clients.md)."""
import itertools
import socket
import struct
import sys

from tests.wire.harness import OWN, main
from tools.testbed import PATIENCE, Skip, check, equal
from tools.testbed.network import Network
from tools.testbed.packets import publish, suback
from tools.testbed.sites import LoneNode

COUNT = 200


def cuts_within_packets(node, host, version, qos):
    """Sends a burst to a subscriber on `host`, and counts the segments that end within a packet."""
    reader = node.seen_from(host).subscriber(("sensors/#", qos), version=version)
    with host.entered():
        tap = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP)
    with tap:
        tap.settimeout(PATIENCE)
        tap.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
        node.client().send(*(publish(f"sensors/room/{n}/temperature", "21.5", qos, n + 1)
                             for n in range(COUNT)))
        ends = list(itertools.accumulate(len(reader.receive()) for _ in range(COUNT)))
        first, cuts = None, set()
        while ends[-1] not in cuts:
            packet = tap.recv(1 << 16)
            segment = packet[(packet[0] & 15) * 4:]
            port, sequence = struct.unpack_from(">HI", segment, 2)
            data = segment[(segment[12] >> 4) * 4:]
            # TCP may repeat the SUBACK, which is not part of the burst.
            if port == reader.port and data not in (b"", suback(1, qos, version=version)):
                first = sequence if first is None else first
                cuts.add((sequence - first + len(data)) % (1 << 32))
    reader.close()
    return len(cuts - set(ends))


@OWN
def test_segments_for_a_client_without_window_scaling_end_with_whole_packets():
    with Network(3) as network, LoneNode(network.hosts[0]) as node:
        _, small, large = network.hosts
        try:
            with small.entered(), open("/proc/sys/net/ipv4/tcp_window_scaling", "wb", 0) as setting:
                setting.write(b"0")
        except OSError as error:
            raise Skip(f"window scaling cannot be turned off: {error}") from None
        for qos in (0, 1):
            equal(cuts_within_packets(node, small, 4, qos), 0, f"cuts at QoS {qos}")
        check(cuts_within_packets(node, large, 4, 0) > 0, "other clients get full segments")


if __name__ == "__main__":
    sys.exit(main(globals()))
