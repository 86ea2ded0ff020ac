"""An MQTT client that is nothing but a socket, so that tests can compare byte by byte. It blocks,
and it never answers by itself."""
import select
import socket
import struct
import time

from .checks import PATIENCE, WireError
from .packets import CONNACK, DISCONNECT, Packet, suback, subscribe, take, unhex


class Client:
    """A socket to the broker. Every wait has a deadline; running out of it is a WireError."""

    def __init__(self, port, version=5, receive_buffer=None, address="127.0.0.1"):
        """`port` may be the path of a Unix socket."""
        self.version, self.data, self.ended = version, bytearray(), False
        self.socket = socket.socket(socket.AF_UNIX if isinstance(port, str) else socket.AF_INET)
        if receive_buffer:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
        self.socket.settimeout(PATIENCE)
        if self.socket.family == socket.AF_UNIX:
            self.socket.connect(port)
            return
        self.socket.connect((address, port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.port = self.socket.getsockname()[1]

    @classmethod
    def of(cls, accepted):
        """The server's end of a connection, for tests that play a broker."""
        made = cls.__new__(cls)
        made.version, made.data, made.ended, made.socket = 5, bytearray(), False, accepted
        accepted.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return made

    def send(self, *packets):
        """False when the broker has closed the connection meanwhile."""
        try:
            self.socket.sendall(b"".join(packets))
        except (ConnectionError, BrokenPipeError):
            return False
        except socket.timeout:
            raise WireError("the broker does not read") from None
        return True

    def send_some(self, data):
        """As much of `data` as goes without waiting: the number of bytes."""
        self.socket.setblocking(False)
        try:
            return self.socket.send(data)
        except BlockingIOError:
            return 0
        finally:
            self.socket.settimeout(PATIENCE)

    def take(self):
        """A whole packet out of what has come; None when there is none."""
        return take(self.data)

    def readable(self, seconds):
        poll = select.poll()
        poll.register(self.socket, select.POLLIN)
        return poll.poll(seconds * 1000)

    def receive(self, patience=PATIENCE):
        """The next packet's bytes; None at the end of the connection."""
        deadline = time.monotonic() + patience
        while True:
            packet = self.take()
            if packet:
                return packet
            if self.ended:
                if self.data:
                    raise WireError(f"the connection ended inside a packet: {self.data.hex()}")
                return None
            left = deadline - time.monotonic()
            if left <= 0 or not self.readable(left):
                raise WireError(f"nothing came within {patience} s")
            try:
                got = self.socket.recv(1 << 18)
            except ConnectionError:
                got = b""
            self.data += got
            self.ended = not got

    def receive_all(self, patience=PATIENCE):
        """The bytes of the next packet, and of all that have come with it."""
        return [self.next(patience).data, *iter(self.take, None)]

    def next(self, patience=PATIENCE):
        """The next packet, taken apart."""
        data = self.receive(patience)
        if data is None:
            raise WireError("the broker closed the connection")
        return Packet(data, self.version)

    def expect(self, *packets):
        """Exactly these packets come next: bytes, or their hex."""
        for wanted in packets:
            wanted = unhex(wanted) if isinstance(wanted, str) else wanted
            got = self.receive()
            if got != wanted:
                shown = "the end" if got is None else got[:64].hex(" ")
                raise WireError(f"expected {wanted[:64].hex(' ')}, got {shown}")

    def expect_end(self, reason=None):
        """The connection ends; for v5 and a `reason`, after DISCONNECT (or CONNACK) with it."""
        if reason is not None and self.version == 5:
            last = self.next()
            if last.type not in (CONNACK, DISCONNECT) or last.reason != reason:
                got = last.data[:64].hex(" ")
                raise WireError(f"expected the end with {reason:02x}, got {got}")
        got = self.receive()
        if got is not None:
            raise WireError(f"expected the end, got {got[:64].hex(' ')}")

    def ask(self, *packets):
        """Sends, and takes the next packet apart."""
        self.send(*packets)
        return self.next()

    def exchange(self, out, back):
        self.send(unhex(out) if isinstance(out, str) else out)
        self.expect(back)

    def subscribe(self, *filters):
        """The SUBACK must come next, and grant the QoS of each filter. Returns this client."""
        granted = [one[1] & 3 if isinstance(one, tuple) else 0 for one in filters]
        self.exchange(subscribe(1, *filters, version=self.version),
                      suback(1, *granted, version=self.version))
        return self

    def close(self):
        self.socket.close()

    def reset(self):
        """Ends the connection with RST."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.socket.close()
