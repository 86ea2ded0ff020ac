"""An honest MQTT client: a store that outlives connections, and connections that log what they see.

Honest means: unacked messages are resent in order with DUP after a resumed session and forgotten
after a lost one; packet ids of QoS 2 are kept until the PUBREL; every delivery is acked.
"""

import asyncio

from tools.testbed import WireError
from tools.testbed import packets as mqtt

from .history import escape, make_payload, now_us, read_payload

NEVER = 0xFFFFFFFF
KEEP_ALIVE_S = 60
PRESENCE = "$SYS/brokers/"


def properties(values):
    """Those of these that are not None."""
    return b"".join(mqtt.prop(key, value) for key, value in values.items() if value is not None)


class Will:
    def __init__(self, message, topic, qos=1, retain=False, delay=0, expiry=None):
        self.message = message
        self.topic = topic
        self.payload = make_payload(message)
        self.qos = qos
        self.retain = retain
        self.delay = delay
        self.expiry = expiry

    def fields(self):
        """As packets.connect() takes them."""
        return (self.topic, self.payload, self.qos, self.retain,
                properties({mqtt.WILL_DELAY: self.delay or None, mqtt.MESSAGE_EXPIRY: self.expiry}))


class Outgoing:
    """A publish that is not done. `released`: PUBREC came, PUBREL was sent."""

    __slots__ = ("message", "topic", "payload", "qos", "retain", "expiry", "released")

    def __init__(self, message, topic, payload, qos, retain, expiry):
        self.message = message
        self.topic = topic
        self.payload = payload
        self.qos = qos
        self.retain = retain
        self.expiry = expiry
        self.released = False

    def packet(self, packet_id, version, dup=False):
        expiry = b"" if self.expiry is None else mqtt.prop(mqtt.MESSAGE_EXPIRY, self.expiry)
        return mqtt.publish(self.topic, self.payload, self.qos, packet_id, version, self.retain,
                            dup, expiry)


class Store:
    """What a client keeps of its session, whatever becomes of its connections."""

    def __init__(self, client, expiry, version=5, receive_maximum=100, login=None):
        self.client = client
        self.version = version
        self.expiry = expiry if version == 5 else (NEVER if expiry else 0)
        self.receive_maximum = receive_maximum if version == 5 else 65535
        self.login = login  # None or (tenant, user, password)
        self.outgoing = {}  # packet id -> Outgoing, in the order of sending
        self.unreleased = set()  # packet ids of QoS 2 received
        self.paused = None  # its connection that reads nothing for now
        self.is_watched = False  # its presence events are judged
        self._packet_id = 0

    def packet_id(self):
        while True:
            self._packet_id = self._packet_id % 65535 + 1
            if self._packet_id not in self.outgoing:
                return self._packet_id

    def forget(self):
        self.outgoing.clear()
        self.unreleased.clear()


class Connection(asyncio.Protocol):
    """One connection, from CONNECT to its close. Callbacks may be set after it was made.

    on_acked(Outgoing, reason), on_delivered(message, topic, retain), on_closed() are called after
    the event is in the history.
    """

    def __init__(self, history, store, clean, will=None):
        self.history = history
        self.store = store
        self.clean = clean
        self.will = will
        self.number = history.new_connection()
        self.port = 0  # of the broker
        loop = asyncio.get_running_loop()
        self.accepted = loop.create_future()  # session present, or an exception
        self.closed = loop.create_future()
        self.open = False
        self.last_received = 0
        self.window = 65535  # the broker's receive maximum
        self.on_acked = None
        self.on_delivered = None
        self.on_closed = None
        self.on_presence = None  # gets the packet, and writes the history itself
        self._transport = None
        self._buffer = bytearray()
        self._out = []
        self._operations = {}  # packet id -> (s, filter future)
        self._next_operation = 1
        self._ours = False
        self._server_reason = 0

    # -- the socket

    def connection_made(self, transport):
        self._transport = transport
        s = self.store
        if s.paused:  # a client that has given a connection up does not read the rest of it later
            s.paused.abort()
        # In 3.1.1 a clean session ends with its connection.
        expiry = 0 if self.clean and s.version < 5 else s.expiry
        text = "connect c=%d id=%s v=%d clean=%d exp=%d rm=%d" % (
            self.number, escape(s.client), s.version, self.clean, expiry, s.receive_maximum)
        if s.login:
            text += " tn=" + escape(s.login[0])
        if self.history.several_nodes:
            text += " n=%d" % self.port
        will = self.will
        if will:
            text += " will=%d wt=%s wq=%d wr=%d wd=%d" % (
                will.message, escape(will.topic), will.qos, will.retain, will.delay)
            if will.expiry is not None:
                text += " wx=%d" % will.expiry
        self.history.log(text + " pr=1" * s.is_watched)
        _, user, password = s.login or (None, None, None)
        transport.write(mqtt.connect(
            s.client, s.version, self.clean, KEEP_ALIVE_S,
            properties({mqtt.SESSION_EXPIRY: s.expiry, mqtt.RECEIVE_MAXIMUM: s.receive_maximum})
            + mqtt.user("c", str(self.number)) * s.is_watched,
            will and will.fields(), user, password))

    def connection_lost(self, _error):
        self.open = False
        self.history.log("close c=%d srv=%d rc=%d" % (
            self.number, not self._ours, self._server_reason))
        if not self.accepted.done():
            self.accepted.set_exception(ConnectionError("closed before CONNACK"))
            self.accepted.exception()  # looked at, so that asyncio does not complain
        for _, future in self._operations.values():
            if not future.done():
                future.cancel()
        if self.on_closed:
            self.on_closed()
        if not self.closed.done():
            self.closed.set_result(None)

    def data_received(self, data):
        self.last_received = now_us()
        self._buffer += data
        while packet := mqtt.take(self._buffer):
            self._packet(mqtt.Packet(packet, self.store.version))
        self._flush()

    async def read_nothing(self, seconds):
        if self.open:
            self.store.paused = self
            self._transport.pause_reading()
            await asyncio.sleep(seconds)
            self._transport.resume_reading()
            self.store.paused = None

    def _flush(self):
        if self._out and self._transport and not self._transport.is_closing():
            self._transport.write(b"".join(self._out))
        self._out.clear()

    # -- what comes in

    def _packet(self, packet):
        kind, packet_id = packet.type, packet.packet_id
        if kind == mqtt.PUBLISH:
            self._publish(packet)
        elif kind in (mqtt.PUBACK, mqtt.PUBREC, mqtt.PUBCOMP):
            self._publish_answer(kind, packet_id, packet.reason)
        elif kind == mqtt.PUBREL:
            self.store.unreleased.discard(packet_id)
            now = now_us()
            self.history.write("%d rel c=%d p=%d\n%d comp c=%d p=%d\n" % (
                now, self.number, packet_id, now, self.number, packet_id))
            self._out.append(mqtt.pubcomp(packet_id))
        elif kind == mqtt.CONNACK:
            self._connack(packet)
        elif kind in (mqtt.SUBACK, mqtt.UNSUBACK):
            self._operation_answer(packet)
        elif kind == mqtt.DISCONNECT:
            self._server_reason = packet.reason
        elif packet.data != mqtt.PINGRESP:
            raise WireError("packet type %d" % kind)

    def _publish(self, packet):
        qos, topic, packet_id = packet.qos, packet.topic, packet.packet_id
        if self.on_presence and topic.startswith(PRESENCE):
            self.on_presence(packet)
            self._out.append(mqtt.puback(packet_id) if qos else b"")
            return
        extra = " p=%d" % packet_id if qos else ""
        if mqtt.MESSAGE_EXPIRY in packet.properties:
            extra += " x=%d" % packet.properties[mqtt.MESSAGE_EXPIRY]
        if packet.dup:
            extra += " d=1"
        if packet.retain:
            extra += " r=1"
        message = 0
        if packet.payload:
            message = read_payload(packet.payload)
        else:
            extra += " e=1"
        now = now_us()
        c = self.number
        self.history.write("%d deliver c=%d m=%d t=%s q=%d%s\n" % (
            now, c, message, escape(topic), qos, extra))
        if qos == 1:
            self.history.write("%d ack c=%d p=%d\n" % (now, c, packet_id))
            self._out.append(mqtt.puback(packet_id))
        elif qos == 2:
            self.store.unreleased.add(packet_id)
            self.history.write("%d rec c=%d p=%d\n" % (now, c, packet_id))
            self._out.append(mqtt.pubrec(packet_id))
        if self.on_delivered:
            self.on_delivered(message, topic, bool(packet.retain))

    def _publish_answer(self, kind, packet_id, reason):
        out = self.store.outgoing.get(packet_id)
        if out is None:
            return
        name = {mqtt.PUBACK: "puback", mqtt.PUBREC: "pubrec", mqtt.PUBCOMP: "pubcomp"}[kind]
        self.history.write("%d %s c=%d m=%d rc=%d\n" % (
            now_us(), name, self.number, out.message, reason))
        if kind == mqtt.PUBREC and reason < 0x80:
            out.released = True
            self._release(packet_id, out)
            return
        del self.store.outgoing[packet_id]
        if reason < 0x80:
            self.history.ack("QoS %d publishes" % out.qos)
            if out.retain:
                self.history.ack("retained writes", 0)
        if self.on_acked:
            self.on_acked(out, reason)

    def _release(self, packet_id, out):
        self.history.write("%d pubrel c=%d m=%d\n" % (now_us(), self.number, out.message))
        self._out.append(mqtt.pubrel(packet_id))

    def _connack(self, packet):
        present, reason = bool(packet.present & 1), packet.reason
        self.window = packet.properties.get(mqtt.RECEIVE_MAXIMUM, 65535)
        extra = ""
        if mqtt.SESSION_EXPIRY in packet.properties:
            extra = " exp=%d" % packet.properties[mqtt.SESSION_EXPIRY]
        self.history.log("connack c=%d rc=%d sp=%d%s" % (self.number, reason, present, extra))
        if reason:
            if not self.accepted.done():
                self.accepted.set_exception(ConnectionError("refused: %d" % reason))
            return
        self.open = True
        self.history.ack("connects")
        if present:
            self._resume()
        else:
            self.store.forget()
        if not self.accepted.done():
            self.accepted.set_result(present)

    def _resume(self):
        """[MQTT-4.4.0-1]: what is not acked again, in the order in which it was first sent."""
        for packet_id, out in self.store.outgoing.items():
            if out.released:
                self._release(packet_id, out)
                continue
            self.history.log("repub c=%d m=%d p=%d" % (self.number, out.message, packet_id))
            self._out.append(out.packet(packet_id, self.store.version, dup=True))

    def _operation_answer(self, packet):
        kind, packet_id = packet.type, packet.packet_id
        found = self._operations.pop(packet_id, None)
        if found is None:
            return
        operation, future = found
        reason = packet.codes[0] if packet.codes else 0
        name = "suback" if kind == mqtt.SUBACK else "unsuback"
        self.history.log("%s c=%d s=%d rc=%d" % (name, self.number, operation, reason))
        if reason < 0x80:
            self.history.ack("subscribes" if kind == mqtt.SUBACK else "unsubscribes")
        if not future.done():
            future.set_result(reason)

    # -- what goes out

    def publish(self, topic, qos, retain=False, empty=False, expiry=None, padding=b""):
        """Sends at the next flush(). Returns the message number."""
        message = self.history.new_message()
        payload = b"" if empty else make_payload(message, padding)
        if self.store.version < 5:
            expiry = None
        out = Outgoing(message, topic, payload, qos, retain, expiry)
        packet_id = 0
        extra = ""
        if qos:
            packet_id = self.store.packet_id()
            self.store.outgoing[packet_id] = out
            extra = " p=%d" % packet_id
        if retain:
            extra += " r=1 e=1" if empty else " r=1"
        if expiry is not None:
            extra += " x=%d" % expiry
        self.history.write("%d pub c=%d m=%d t=%s q=%d%s\n" % (
            now_us(), self.number, message, escape(topic), qos, extra))
        self._out.append(out.packet(packet_id, self.store.version))
        return message

    def flush(self):
        self._flush()

    def _operation(self):
        # The ids of subscribes stay out of the way of publishes: those grow from 1.
        operation = self._next_operation
        self._next_operation += 1
        packet_id = 65535 - operation % 20000
        while packet_id in self.store.outgoing or packet_id in self._operations:
            packet_id -= 1
        future = asyncio.get_running_loop().create_future()
        self._operations[packet_id] = (operation, future)
        return operation, packet_id, future

    def subscribe(self, topic_filter, qos, retain_handling=0):
        """Returns the operation's number and a future of its reason code."""
        operation, packet_id, future = self._operation()
        if self.store.version < 5:
            retain_handling = 0
        self.history.log("sub c=%d s=%d f=%s q=%d rh=%d" % (
            self.number, operation, escape(topic_filter), qos, retain_handling))
        self._out.append(mqtt.subscribe(
            packet_id, (topic_filter, qos | retain_handling << 4), version=self.store.version))
        self._flush()
        return operation, future

    def unsubscribe(self, topic_filter):
        operation, packet_id, future = self._operation()
        self.history.log("unsub c=%d s=%d f=%s" % (
            self.number, operation, escape(topic_filter)))
        self._out.append(mqtt.unsubscribe(packet_id, topic_filter, version=self.store.version))
        self._flush()
        return future

    def read_end(self, operation):
        self.history.log("readend c=%d s=%d" % (self.number, operation))

    def ping(self):
        if self._transport and not self._transport.is_closing():
            self._transport.write(mqtt.PINGREQ)

    def disconnect(self, reason=0, expiry=None):
        if not self.open:
            self.abort()
            return
        text = "disconnect c=%d rc=%d" % (self.number, reason)
        if expiry is not None and self.store.version == 5:
            text += " exp=%d" % expiry
        self.history.log(text)
        self._flush()
        self._ours = True
        self._transport.write(mqtt.disconnect(self.store.version, reason,
                                              properties({mqtt.SESSION_EXPIRY: expiry})))
        self.open = False
        self._transport.close()

    def abort(self):
        """Ends the connection without a word."""
        self._ours = True
        self.open = False
        if self._transport:
            self._transport.abort()


async def connect(history, address, store, clean, will=None, prepare=None, timeout=10):
    """A connection after its CONNACK; raises OSError. `prepare` may set callbacks."""
    loop = asyncio.get_running_loop()

    def make():
        connection = Connection(history, store, clean, will)
        connection.port = address[1]
        if prepare:
            prepare(connection)
        return connection

    _, connection = await loop.create_connection(make, *address)
    try:
        await asyncio.wait_for(asyncio.shield(connection.accepted), timeout)
    except (asyncio.TimeoutError, ConnectionError) as error:
        connection.abort()
        raise ConnectionError(str(error)) from error
    connection.flush()
    return connection
