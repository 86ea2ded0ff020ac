"""A client of a script. It carries out its lines as a program would, and records what it gets."""
import asyncio

from tools.testbed import packets

from .connection import Connection
from .record import CLEARED, Change, Delivery, Ending, Publication

PROPERTIES = (packets.prop(0x03, "text/plain") + packets.prop(0x08, "reply") +
              packets.prop(0x09, "17") + packets.user("b", "1") + packets.user("a", "2"))
SUBSCRIPTION_IDENTIFIER = 0x0B
OUTSIDE = ("b", "e")  # the clients that never use the listener with the mount point


def payload_of(name, size):
    """Repeats the name, so that a receiver can tell whether the payload is whole."""
    unit = f"{name} ".encode()
    return (unit * (size // len(unit) + 1))[:max(size, len(unit))]


def name_in(payload):
    return payload[:64].partition(b" ")[0].decode(errors="replace")


class Client:
    """`space` is the first level of all topics and the start of all client ids of this run, so that
    many runs can use one broker. Markers are beside it, where no filter of a script reaches."""

    def __init__(self, name, record, broker, space):
        self.name, self.record, self.broker, self.space = name, record, broker, space
        # A client outside the mount point writes it by itself, which shows that the others get it.
        self.mounted = bool(broker.mount_point) and name not in OUTSIDE
        self.prefix = "" if self.mounted else broker.mount_point
        self.root = self.prefix + space
        self.own = record.clients[name]
        self.declared = self.own.declared
        self.version = 5 if self.declared.get("mqtt") == 5 else 4
        self.node = self.declared.get("node")
        self.connection, self.turn = None, 0
        self.subscriptions = {}  # filter: line
        self.unreleased, self.received = set(), {}  # by packet id: of QoS 2, and of QoS 1
        self.markers, self.hears_markers = set(), False

    @property
    def number(self):
        """Of its last connection."""
        return len(self.own.connects)

    async def play(self, lines):
        for line in lines:
            if line.verb in ("disconnect", "drop") and not self.connection:
                continue
            if line.verb not in ("reconnect", "wait") and not self.connection:
                await self.reconnect()
            if line.verb != "connect":
                await getattr(self, line.verb)(line)

    # -- the verbs

    async def reconnect(self, _line=None):
        old = self.connection
        if old and self.declared.get("id"):
            await self.drop()
        elif old:
            # A takeover discards the unread input of the old connection, at any broker.
            await old.publish(f"{self.root}-nobody", "", 1)
            await old.acked()
            old.closing = True
            self.note_end("takeover")
        self.own.connects.append(self.record.step)
        self.connection = Connection(self.name, self.version, self._on_message, self._on_answer,
                                     self.unreleased)
        try:
            await self.connection.open(self.broker.port(self.node, self.mounted),
                                       self._connect_packet())
        finally:
            if old:
                old.abort()
        if not self.own.persistent:
            for line in list(self.subscriptions.values()):
                await self.subscribe(line)
        if "birth" in self.declared.options:
            await self._publish(f"online:{self.name}{self.number}", f"status/{self.name}",
                                self.declared.get("birth"), bool(self.declared.get("retain")))

    async def disconnect(self, _line=None):
        await self.connection.acked()
        await self.connection.end(packets.disconnect(self.version))
        self.note_end(None)
        if not self.own.persistent:
            self.subscriptions.clear()

    async def drop(self, _line=None):
        await self.connection.acked()
        await self.connection.end()
        self.note_end("drop")

    async def subscribe(self, line):
        options, properties = line.get("qos"), b""
        if self.version == 5:
            options |= (line.get("no_local") << 2 | line.get("as_published") << 3 |
                        (0, "new", "never").index(line.get("retained")) << 4)
            if line.get("identifier"):
                properties = packets.prop(SUBSCRIPTION_IDENTIFIER, line.get("identifier"))
        self._note_change(line)
        self.subscriptions[line.topic] = line
        self.connection.subscribe((f"{self.root}/{line.topic}", options), properties=properties)
        if line.get("acked"):
            await self.connection.acked()

    async def unsubscribe(self, line):
        self._note_change(line)
        self.subscriptions.pop(line.topic, None)
        root = self.root if self.broker.mounts_unsubscribe else self.broker.mount_point + self.space
        self.connection.send(packets.unsubscribe(
            self.connection.next_id(), f"{root}/{line.topic}", version=self.version))

    async def publish(self, line):
        for index in range(line.get("count", 1)):
            await self._publish(CLEARED if line.get("empty") else f"{self.name}#{self.turn}",
                                line.topic.replace("*", str(index)), line.get("qos"),
                                bool(line.get("retain")), line.get("size"),
                                PROPERTIES if line.get("properties") else b"")
            if line.get("every_ms"):
                await asyncio.sleep(line.get("every_ms") / 1000)
        # Mosquitto passes QoS 2 on at its PUBREL, so the next line would race with it.
        if line.get("acked") or line.get("qos") == 2:
            await self.connection.acked()

    async def pause(self, line):
        self.connection.pause(line.get("ms") / 1000)

    async def throttle(self, line):
        self.connection.kib_per_s = line.get("kib_per_s")

    async def wait(self, line):
        await asyncio.sleep(min(line.get("ms") / 1000, self.broker.longest_wait_s))

    # -- for the player

    def note_end(self, will):
        """`will`: how the connection ended, or None after a DISCONNECT."""
        if will and "will" in self.declared.options:
            self._note_publication(self._will_name(), f"status/{self.name}",
                                   self.declared.get("will"), bool(self.declared.get("retain")),
                                   will)
        self.own.endings.append(Ending(self.number, self.record.step))
        self.connection = None
        if not self.own.persistent:
            self.unreleased, self.hears_markers = set(), False

    async def listen_for_markers(self):
        if not self.hears_markers:
            self.connection.subscribe((f"{self.root}-marker", 1))
            self.hears_markers = True
        await self.connection.acked()

    async def send_marker(self, marker):
        await self.connection.publish(f"{self.root}-marker", marker, 1)
        await self.connection.acked()

    async def await_markers(self, markers):
        await self.connection.until(lambda: markers <= self.markers, "the markers of the step")
        self.connection.kib_per_s = 0

    # -- packets

    def _will_name(self):
        return f"offline:{self.name}{self.number}"

    def _connect_packet(self):
        fixed = f"{self.space}{self.name}"
        client_id = {"empty": "", "new": f"{fixed}n{self.number}"}.get(self.declared.get("id"),
                                                                      fixed)
        will = "will" in self.declared.options and (
            f"{self.root}/status/{self.name}", payload_of(self._will_name(), 0),
            self.declared.get("will"), self.declared.get("retain"), b"")
        expiry = packets.prop(packets.SESSION_EXPIRY, 3600) if self.own.persistent else b""
        return packets.connect(client_id, self.version, not self.own.persistent,
                               properties=expiry, will=will)

    def _note_change(self, line):
        self.own.changes.append(Change(line, self.number, self.record.step, self.turn))
        self.turn += 1

    def _note_publication(self, name, topic, qos, retain, will=""):
        self.record.add(Publication(name, self.name, self.number, self.record.step, self.turn,
                                    topic, qos, retain, will))
        self.turn += 1

    async def _publish(self, name, topic, qos, retain, size=0, properties=b""):
        self._note_publication(name, topic, qos, retain)
        await self.connection.publish(f"{self.root}/{topic}", name and payload_of(name, size), qos,
                                      retain=retain, properties=properties)

    def _on_message(self, packet):
        space, _, topic = packet.topic.removeprefix(self.prefix).partition("/")
        if space != self.space or not packet.topic.startswith(self.root):
            self.markers.add(packet.payload.decode())
            return
        name = name_in(packet.payload)
        if packet.qos == 1:
            earlier = self.received.get(packet.packet_id)
            self.received[packet.packet_id] = name, topic
            if packet.dup and earlier == (name, topic):
                return  # its PUBACK raced with the end of the last connection
        whole = not packet.payload or packet.payload == payload_of(name, len(packet.payload))
        details = f"{len(packet.payload)} {'bytes' if whole else 'damaged bytes'}"
        if packet.properties:
            details += f" {sorted(packet.properties.items())}"
        self.own.deliveries.append(Delivery(name, topic, packet.qos, bool(packet.retain), details,
                                            self.number, self.record.step))

    def _on_answer(self, packet):
        if packet.type == packets.CONNACK:
            text = f"CONNACK {packet.reason}, session present {packet.present}"
        elif packet.type in (packets.SUBACK, packets.UNSUBACK):
            text = f"{'SUBACK' if packet.type == packets.SUBACK else 'UNSUBACK'} {packet.codes}"
        elif packet.reason >= 0x80:
            text = f"a publish is refused with {packet.reason:#x}"
        else:
            return
        self.own.answers.append((self.record.step, text))
