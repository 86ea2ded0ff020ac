"""The codec of MQTT. It also builds packets that the standard forbids.

`version` is the protocol level: 3 (3.1), 4 (3.1.1) or 5.
"""
import struct

from .checks import WireError

# The types of packets, as in Packet.type. PINGREQ and PINGRESP are whole packets, below.
(CONNECT, CONNACK, PUBLISH, PUBACK, PUBREC, PUBREL, PUBCOMP, SUBSCRIBE, SUBACK, UNSUBSCRIBE,
 UNSUBACK, _, _, DISCONNECT, AUTH) = range(1, 16)
MESSAGE_EXPIRY, SESSION_EXPIRY, WILL_DELAY, RECEIVE_MAXIMUM = 0x02, 0x11, 0x18, 0x21  # properties
NOBODY, BAD_PASSWORD, NOT_AUTHORIZED, BAD_FILTER, QUOTA = 0x10, 0x86, 0x87, 0x8F, 0x97  # reasons


def unhex(text):
    return bytes.fromhex(text)


# -- parts of packets

def varint(number):
    out = b""
    while True:
        number, byte = number >> 7, number & 0x7F
        if not number:
            return out + bytes([byte])
        out += bytes([byte | 0x80])


def string(text):
    data = text.encode() if isinstance(text, str) else text
    return struct.pack(">H", len(data)) + data


def frame(first, body=b""):
    return bytes([first]) + varint(len(body)) + body


def u16(number):
    return struct.pack(">H", number)


def user(name, value):
    return b"\x26" + string(name) + string(value)


# Property identifier -> kind of its value (MQTT 5.0 table 2-4).
KINDS = {0x01: "B", 0x02: "I", 0x03: "s", 0x08: "s", 0x09: "s", 0x0B: "v", 0x11: "I", 0x12: "s",
         0x13: "H", 0x15: "s", 0x16: "s", 0x17: "B", 0x18: "I", 0x19: "B", 0x1A: "s", 0x1C: "s",
         0x1F: "s", 0x21: "H", 0x22: "H", 0x23: "H", 0x24: "B", 0x25: "B", 0x26: "p", 0x27: "I",
         0x28: "B", 0x29: "B", 0x2A: "B"}


def prop(identifier, value):
    kind = KINDS[identifier]
    if kind == "s":
        return bytes([identifier]) + string(value)
    if kind == "v":
        return bytes([identifier]) + varint(value)
    return bytes([identifier]) + struct.pack(">" + kind, value)


def block(properties):
    return varint(len(properties)) + properties


# -- packets

def connect(client="", version=5, clean=True, keep_alive=0, properties=b"", will=None,
            user_name=None, password=None, level=None):
    """`will`: (topic, payload, qos, retain, properties)."""
    flags = 2 if clean else 0
    rest = string(client)
    if will:
        topic, payload, qos, retain, will_properties = will
        flags |= 4 | qos << 3 | (0x20 if retain else 0)
        rest += (block(will_properties) if version == 5 else b"") + string(topic) + string(payload)
    if user_name is not None:
        flags |= 0x80
        rest += string(user_name)
    if password is not None:
        flags |= 0x40
        rest += string(password)
    head = string("MQIsdp" if version == 3 else "MQTT") + bytes([level or version, flags])
    head += u16(keep_alive) + (block(properties) if version == 5 else b"")
    return frame(0x10, head + rest)


def publish(topic, payload=b"", qos=0, packet_id=0, version=5, retain=False, dup=False,
            properties=b""):
    first = 0x30 | (8 if dup else 0) | qos << 1 | (1 if retain else 0)
    body = string(topic) + (u16(packet_id) if qos else b"")
    body += block(properties) if version == 5 else b""
    return frame(first, body + (payload.encode() if isinstance(payload, str) else payload))


def ack(first, packet_id, reason=None):
    return frame(first, u16(packet_id) + (b"" if reason is None else bytes([reason])))


def puback(packet_id, reason=None):
    return ack(0x40, packet_id, reason)


def pubrec(packet_id, reason=None):
    return ack(0x50, packet_id, reason)


def pubrel(packet_id, reason=None):
    return ack(0x62, packet_id, reason)


def pubcomp(packet_id, reason=None):
    return ack(0x70, packet_id, reason)


def subscribe(packet_id, *filters, version=5, properties=b""):
    """`filters`: (filter, options) or a filter for QoS 0."""
    body = u16(packet_id) + (block(properties) if version == 5 else b"")
    for entry in filters:
        name, options = entry if isinstance(entry, tuple) else (entry, 0)
        body += string(name) + bytes([options])
    return frame(0x82, body)


def suback(packet_id, *codes, version=5):
    return frame(0x90, u16(packet_id) + (b"\0" if version == 5 else b"") + bytes(codes))


def unsubscribe(packet_id, *filters, version=5):
    body = u16(packet_id) + (b"\0" if version == 5 else b"")
    return frame(0xA2, body + b"".join(string(name) for name in filters))


def unsuback(packet_id, *codes, version=5):
    return frame(0xB0, u16(packet_id) + (b"\0" + bytes(codes) if version == 5 else b""))


PINGREQ = unhex("c000")
PINGRESP = unhex("d000")


def disconnect(version=5, reason=None, properties=b""):
    if reason is None or version != 5:
        return frame(0xE0)
    return frame(0xE0, bytes([reason]) + (block(properties) if properties else b""))


# -- reading

def read_varint(data, at):
    number = shift = 0
    while True:
        byte = data[at]
        number |= (byte & 0x7F) << shift
        at, shift = at + 1, shift + 7
        if not byte & 0x80:
            return number, at
        if shift > 21:
            raise WireError("a variable byte integer has more than four bytes")


def take(buffer):
    """Removes the first packet from a bytearray, and returns it; None while it is not whole."""
    try:
        size, at = read_varint(buffer, 1)
    except IndexError:
        return None
    if len(buffer) < at + size:
        return None
    packet = bytes(buffer[:at + size])
    del buffer[:at + size]
    return packet


def read_properties(data, at):
    """({identifier: value, 0x26: [(name, value), ...], 0x0B: [...]}, where they end)."""
    size, at = read_varint(data, at)
    end, found = at + size, {}

    def text():
        nonlocal at
        size = struct.unpack_from(">H", data, at)[0]
        at += 2 + size
        return data[at - size:at]
    while at < end:
        identifier, at = data[at], at + 1
        kind = KINDS.get(identifier)
        if kind is None:
            raise WireError(f"property {identifier} is unknown: {data.hex()}")
        if kind == "s":
            found[identifier] = text()
        elif kind == "p":
            found.setdefault(identifier, []).append((text(), text()))
        elif kind == "v":
            number, at = read_varint(data, at)
            found.setdefault(identifier, []).append(number)
        else:
            found[identifier] = struct.unpack_from(">" + kind, data, at)[0]
            at += struct.calcsize(">" + kind)
    if at != end:
        raise WireError(f"properties end at {at}, not at {end}: {data.hex()}")
    return found, end


class Packet:
    """A packet of the broker, taken apart: type, flags, and what its type has."""

    def __init__(self, data, version):
        self.data, self.type, self.flags = data, data[0] >> 4, data[0] & 15
        self.packet_id, self.reason, self.codes, self.properties = 0, 0, [], {}
        _, at = read_varint(data, 1)
        five = version == 5
        if self.type == CONNACK:
            self.present, self.reason = data[at], data[at + 1]
            if five:
                self.properties, _ = read_properties(data, at + 2)
        elif self.type == PUBLISH:
            self.qos, self.retain, self.dup = data[0] >> 1 & 3, data[0] & 1, data[0] >> 3 & 1
            size = struct.unpack_from(">H", data, at)[0]
            self.topic, at = data[at + 2:at + 2 + size].decode(), at + 2 + size
            if self.qos:
                self.packet_id, at = struct.unpack_from(">H", data, at)[0], at + 2
            if five:
                self.properties, at = read_properties(data, at)
            self.payload = data[at:]
        elif self.type in (PUBACK, PUBREC, PUBREL, PUBCOMP, SUBACK, UNSUBACK):
            self.packet_id, at = struct.unpack_from(">H", data, at)[0], at + 2
            if self.type in (SUBACK, UNSUBACK):
                if five:
                    self.properties, at = read_properties(data, at)
                self.codes = list(data[at:])
            elif at < len(data):
                self.reason, at = data[at], at + 1
                if at < len(data):
                    self.properties, _ = read_properties(data, at)
        elif self.type in (DISCONNECT, AUTH) and at < len(data):
            self.reason, at = data[at], at + 1
            if at < len(data):
                self.properties, _ = read_properties(data, at)
