"""Persistent sessions that are away, each with two filters of its own and `fleet/all`."""
import select
import socket
import struct

from .checks import PATIENCE, check, equal
from .packets import (PUBLISH, PUBREL, connect, disconnect, puback, pubcomp, publish, pubrec,
                      suback, subscribe)

TOPIC = "fleet/all"
AT_ONCE = 600
GRANTED = suback(1, 1, 1, 2, version=4)


def name_of(number):
    return f"device-{number:07}"


def enrol(ports, numbers):
    """Each device connects, subscribes and leaves."""
    left, open_ = list(numbers), {}
    with select.epoll() as poll:
        while left or open_:
            while left and len(open_) < AT_ONCE:
                name, device = name_of(left.pop()), socket.socket()
                # So that no port is left in TIME_WAIT.
                device.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                device.connect(("127.0.0.1", ports[len(left) % len(ports)]))
                device.send(connect(name, 4, clean=False) + subscribe(
                    1, (f"fleet/{name}/command", 1), (f"fleet/{name}/config/#", 1), (TOPIC, 2),
                    version=4))
                open_[device.fileno()] = device, bytearray()
                poll.register(device, select.EPOLLIN)
            events = poll.poll(PATIENCE)
            check(events, "no device is served")
            for descriptor, _ in events:
                device, got = open_[descriptor]
                more = device.recv(64)
                got += more
                if more and len(got) < 4 + len(GRANTED):
                    continue
                equal(bytes(got[3:]), b"\0" + GRANTED, "CONNACK and SUBACK")
                device.send(disconnect(4))
                device.close()
                del open_[descriptor]


def queued(node, number):
    """The device comes back, takes its messages and leaves. Returns their payloads."""
    name, payloads, unfinished = name_of(number), [], 1
    device = node.client(name, 4, clean=False)
    equal(device.connack.present, 1, f"session present of {name}")
    device.send(publish(f"fleet/{name}/config/last", "", 1, 1, 4))
    while unfinished:
        packet = device.next()
        if packet.type == PUBLISH:
            device.send((pubrec if packet.qos == 2 else puback)(packet.packet_id))
            unfinished += (packet.qos == 2) - (not packet.payload)
            payloads += [packet.payload] if packet.payload else []
        elif packet.type == PUBREL:
            device.send(pubcomp(packet.packet_id))
            unfinished -= 1
    device.send(disconnect(4))
    while device.receive():  # the PUBACK may come last
        pass
    device.close()
    return payloads
