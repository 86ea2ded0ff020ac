"""Listeners and clients for TLS and WebSocket."""
import base64
import functools
import os
import pathlib
import ssl
import struct

from tools.testbed import Client, Configured, check, equal, until
from tools.testbed.packets import connect, publish

TLS, WS, WSS = "MQTT over TLS", "MQTT over WebSocket", "MQTT over WebSocket and TLS"


class Listening(Configured):
    """A node with these `[[listener]]` tables, each on a free port."""

    def __init__(self, *listeners, rest=""):
        tables = ["[[listener]]\nport = 0\n" + ("" if "bind" in one else 'bind = "127.0.0.1"\n')
                  + f"{one}\n" for one in listeners]
        super().__init__("".join(tables) + rest)
        until(lambda: len(self.logged("listens on")) == len(listeners), "all listeners")


@functools.cache
def tls_context(files, _contents, tls12):
    """A context is costly. The contents of its files are in the key, because cases replace them."""
    context = ssl.create_default_context(cafile=files[0])
    if files[1:]:
        context.load_cert_chain(*files[1:])
    if tls12:
        context.maximum_version = ssl.TLSVersion.TLSv1_2
    return context


class TlsClient(Client):
    """A client over TLS; `own`: its certificate and key."""

    def __init__(self, port, authority, version=5, own=None, tls12=False, **options):
        super().__init__(port, version, **options)
        files = (authority.file, *(own or ()))
        context = tls_context(files, tuple(pathlib.Path(one).read_bytes() for one in files), tls12)
        self.socket = context.wrap_socket(self.socket, server_hostname="localhost")

    def readable(self, seconds):
        return self.socket.pending() or super().readable(seconds)

    def login(self, name="", **options):
        packet = self.ask(connect(name, self.version, **options))
        equal(packet.type, 2, "CONNACK")
        return packet.reason


def tls_listener(authority, extra="", protocol="tls", name="localhost", **options):
    certificate, key = authority.sign(name, **options)
    return (f'protocol = "{protocol}"\ncertificate_file = "{certificate}"\n'
            f'key_file = "{key}"\n{extra}')


def serves(client):
    """Messages go both ways, small and large."""
    client.subscribe("own/#")
    for size in (1, 20_000, 300_000):
        packet = publish("own/topic", b"x" * size)
        client.send(packet)
        client.expect(packet)


def frame(first, payload):
    size = len(payload)
    head = bytes([first, 0x80 | (size if size < 126 else 126 if size < 65536 else 127)])
    head += b"" if size < 126 else struct.pack(">H" if size < 65536 else ">Q", size)
    mask = os.urandom(4)
    return head + mask + bytes(byte ^ mask[i % 4] for i, byte in enumerate(payload))


class WebClient(Client):
    """A client over WebSocket; `over`: the socket of another client."""

    def __init__(self, port, over=None, headers="", path="/", upgraded=True):
        super().__init__(port)
        if over:
            self.socket.close()
            self.socket = over.socket
        self.closed = None
        self.frames = bytearray()
        key = base64.b64encode(os.urandom(16)).decode()
        self.socket.sendall(
            f"GET {path} HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            f"Sec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n{headers}"
            "Sec-WebSocket-Protocol: mqtt\r\n\r\n".encode())
        self.answer = b""
        while not self.answer.endswith(b"\r\n\r\n"):
            byte = self.socket.recv(1)
            if not byte:
                break
            self.answer += byte
        check(not upgraded or b" 101 " in self.answer, f"no upgrade: {self.answer}")

    def readable(self, seconds):
        pending = getattr(self.socket, "pending", lambda: 0)()
        return pending or super().readable(seconds)

    def send(self, *packets):
        return super().send(*[frame(0x82, packet) for packet in packets])

    def send_raw(self, data):
        self.socket.sendall(data)

    def take(self):
        """Unwraps what has come before it looks for a packet."""
        self.frames += self.data[self.__dict__.setdefault("clean", 0):]
        del self.data[self.clean:]
        while len(self.frames) >= 2:
            size, at = self.frames[1], 2
            if size > 125:
                width = 2 if size == 126 else 8
                size, at = int.from_bytes(self.frames[2:2 + width], "big"), 2 + width
            if len(self.frames) < at + size:
                break
            payload = self.frames[at:at + size]
            if self.frames[0] == 0x82:
                self.data += payload
            elif self.frames[0] == 0x88:
                self.closed = int.from_bytes(payload[:2], "big")
            del self.frames[:at + size]
        packet = super().take()
        self.clean = len(self.data)
        return packet
