"""One connection of a script's client: it answers by itself, and can read slowly or not at all."""
import asyncio
import socket

from tools.testbed import PATIENCE, WireError, packets

RECEIVE_BUFFER = 64 << 10  # as behind a network; loopback's own would hide megabytes
TIMEOUT_S = 3 * PATIENCE  # for an answer of the broker
QOS2_WINDOW = 20  # Mosquitto refuses more, and cannot tell a client of MQTT 3 so


class Connection(asyncio.Protocol):
    """`on_message` and `on_answer` get a Packet. `unreleased` has the ids of the session's QoS 2
    messages that await their PUBREL. Each wait raises WireError if the broker ends the connection,
    or takes too long."""

    def __init__(self, title, version, on_message, on_answer, unreleased):
        self.title, self.version, self.unreleased = title, version, unreleased
        self.on_message, self.on_answer = on_message, on_answer
        self.transport, self.data, self.connack = None, bytearray(), None
        self.pending, self.last_id = set(), 0  # packet ids
        self.news = asyncio.Event()
        self.closing = self.ended = False
        self.kib_per_s, self.paused_until = 0, 0

    async def open(self, port, connect):
        plain = socket.socket()
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, RECEIVE_BUFFER)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        try:
            plain.connect(("127.0.0.1", port))
        except OSError as error:
            plain.close()
            raise WireError(f"{self.title} cannot connect: {error}") from None
        await asyncio.get_running_loop().create_connection(lambda: self, sock=plain)
        self.send(connect)
        await self.until(lambda: self.connack, "CONNACK")

    def connection_made(self, transport):
        self.transport = transport

    def connection_lost(self, exc):
        self.ended = True
        self.news.set()

    def data_received(self, data):
        if self.closing:
            return
        self.data += data
        answers = [self._answer(packets.Packet(whole, self.version))
                   for whole in iter(lambda: packets.take(self.data), None)]
        self.send(b"".join(filter(None, answers)))
        if self.kib_per_s:
            self.pause(len(data) / 1024 / self.kib_per_s)
        self.news.set()

    def _answer(self, packet):
        number = packet.packet_id
        if packet.type == packets.PUBLISH:
            if packet.qos < 2 or number not in self.unreleased:
                self.on_message(packet)
            if packet.qos == 2:
                self.unreleased.add(number)
                return packets.pubrec(number)
            return packets.puback(number) if packet.qos else None
        if packet.type == packets.PUBREL:
            self.unreleased.discard(number)
            return packets.pubcomp(number)
        if packet.type == packets.PUBREC and packet.reason < 0x80:
            return packets.pubrel(number)
        if packet.type == packets.DISCONNECT:
            self.transport.close()
            return None
        if packet.type == packets.CONNACK:
            self.connack = packet
        self.pending.discard(number)
        self.on_answer(packet)
        return None

    def send(self, data):
        if data and not self.transport.is_closing():
            self.transport.write(data)

    def next_id(self):
        self.last_id = self.last_id % 0xFFFF + 1
        self.pending.add(self.last_id)
        return self.last_id

    async def publish(self, topic, payload, qos, **options):
        if qos:
            window = self.connack.properties.get(packets.RECEIVE_MAXIMUM, 0xFFFF)
            window = min(window, QOS2_WINDOW) if qos == 2 else window
            await self.until(lambda: len(self.pending) < window, "an ack")
        self.send(packets.publish(topic, payload, qos, qos and self.next_id(), self.version,
                                  **options))

    def subscribe(self, *filters, properties=b""):
        self.send(packets.subscribe(self.next_id(), *filters, version=self.version,
                                    properties=properties))

    async def acked(self):
        await self.until(lambda: not self.pending, "an ack")

    async def until(self, condition, what):
        while not condition():
            if self.ended:
                raise WireError(f"the broker closed the connection of {self.title} before {what}")
            self.news.clear()
            try:
                await asyncio.wait_for(self.news.wait(), TIMEOUT_S)
            except asyncio.TimeoutError:
                raise WireError(f"{self.title} waited {TIMEOUT_S} s for {what}") from None

    def pause(self, seconds):
        loop = asyncio.get_running_loop()
        until = self.paused_until = max(self.paused_until, loop.time() + seconds)
        self.transport.pause_reading()
        loop.call_at(until, lambda: until == self.paused_until and self.transport.resume_reading())

    async def end(self, last_packet=b""):
        """Closes its half, and awaits the broker's close: the broker has then read everything."""
        self.send(last_packet)
        self.closing = True
        if not self.transport.is_closing():
            self.transport.write_eof()
        await self.until(lambda: self.ended, "the broker's close")

    def abort(self):
        if self.transport:
            self.transport.abort()
