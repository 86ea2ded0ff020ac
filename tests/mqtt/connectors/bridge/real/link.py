"""The link between a bridge and the other broker. It can be cut, and it records the messages that
it carries: that tells which side has lost or doubled one."""
import collections
import contextlib
import socket
import threading

from tools.testbed import Client, WireError
from tools.testbed.packets import Packet


class Record:
    """Of one direction. Messages are known by their payload."""

    def __init__(self):
        self.begun = collections.Counter()  # handshakes; a repeated PUBLISH begins none
        self.accepted = set()  # by the receiver's ack, or sent with QoS 0
        self.lowered = set()  # sent or acknowledged as QoS 1
        self.retained = {}  # by topic: the last payload with RETAIN
        self.open = {}  # by packet id

    def sent(self, packet):
        payload = packet.payload.decode()
        if packet.retain:
            self.retained[packet.topic] = payload
        if packet.qos == 0:
            self.accepted.add(payload)
        if packet.qos == 0 or self.open.get(packet.packet_id) != payload:
            self.begun[payload] += 1
        self.open[packet.packet_id] = payload

    def acknowledged(self, packet):
        payload = self.open.get(packet.packet_id)
        self.accepted.add(payload)
        if packet.type == 4:
            self.lowered.add(payload)
        if packet.type != 5:
            self.open.pop(packet.packet_id, None)


class Link:
    def __init__(self, far_port):
        self.far_port, self.server = far_port, socket.create_server(("127.0.0.1", 0))
        self.port = self.server.getsockname()[1]
        self.records = {"out": Record(), "in": Record()}
        self.asked = set()  # SUBSCRIBE packets that ask for retained messages, up to their filter
        self.lock, self.sockets = threading.Lock(), []
        self.works, self.publishes_left = True, None
        threading.Thread(target=self.serve, daemon=True).start()

    def cut(self):
        with self.lock:
            self.works = False
            sockets, self.sockets = self.sockets, []
        shut(*sockets)

    def mend(self, publishes=None):
        """After so many PUBLISH packets it stalls: it swallows everything."""
        with self.lock:
            self.works, self.publishes_left = True, publishes

    def stalls(self):
        return self.publishes_left == 0

    def close(self):
        self.cut()
        shut(self.server)

    def serve(self):
        while True:
            try:
                accepted, _ = self.server.accept()
            except OSError:
                return
            try:
                far = Client(self.far_port)
            except OSError:
                accepted.close()
                continue
            near = Client.of(accepted)
            with self.lock:
                if not self.works:
                    shut(accepted, far.socket)
                    continue
                self.sockets += [accepted, far.socket]
            for ends in ((near, far, "out", "in"), (far, near, "in", "out")):
                threading.Thread(target=self.carry, args=ends, daemon=True).start()

    def carry(self, source, target, way, back):
        with contextlib.suppress(WireError, OSError):
            while data := source.receive(3600):
                if data[0] >> 4 == 1:
                    source.version = target.version = data[data.index(b"MQTT") + 4] & 0x7F
                with self.lock:
                    if self.stalls():
                        continue
                    if data[0] >> 4 == 3:
                        self.records[way].sent(Packet(data, source.version))
                        if self.publishes_left:
                            self.publishes_left -= 1
                    elif data[0] >> 4 in (4, 5, 7):
                        self.records[back].acknowledged(Packet(data, source.version))
                    elif data[0] >> 4 == 8 and data[-1] & 0x30 == 0:
                        self.asked.add(data[:-1])
                target.send(data)
        shut(source.socket, target.socket)


def shut(*sockets):
    for one in sockets:
        with contextlib.suppress(OSError):
            one.shutdown(socket.SHUT_RDWR)
