"""The keys and values in data directories and backups, their kinds, and their comparison."""
import collections
import os
import re
import subprocess

from tools.testbed import Node
from tools.testbed.packets import read_varint

Item = collections.namedtuple("Item", "store range part key value")

ORDERED = rb"((?:[^\0]|\0\xff)*)\0\x01"  # put_ordered() of config/base/coding.h
# By the bytes that tell them apart in mqtt/: dist/keys.h, records/table.h, inbox/keys.h,
# queue/records.h and inbox/record.cc; then in kv/range/: applier.cc and command_channel_pieces.cc.
ROUTES = dict(enumerate(("node route", "inbox route", "member route", "queue route"), 1))
RECORDS = dict(enumerate(("own", "user", "role", "tenant", "token", "ban", "limit", "setting")))
TAGS = {**dict(enumerate(("session", "session queue", "subscription", "message", "accepted",
                          "received", "publisher"), 1)),
        **dict(enumerate(("queue header", "member", "segment", "returned", "consumer", "recent",
                          "block"), 16))}
TAGS_OF_LEVEL_2 = {9: "position", 10: "receipt", **dict.fromkeys(range(24, 31), "stream")}
TAGS_OF_LEVEL_3 = {23: "sink state"}
RECORDS_OF_LEVEL_3 = dict(enumerate(("definition", "origin", "listed", "fingerprint", "note"), 8))
KINDS_OF_LEVEL_3 = {*TAGS_OF_LEVEL_3.values(), *RECORDS_OF_LEVEL_3.values()}
INTENTS = dict(enumerate(("will", "remove routes", "evict", "reroute", "presence event"), 1))
LOCAL = {b"s": "stamp", b"l": "channel", b"e": "channel end"}
KINDS = {*(name for names in (ROUTES, RECORDS, TAGS, INTENTS, LOCAL) for name in names.values()),
         "route tombstone", "ended epoch", "payload", "member tombstone", "retained",
         "retained number", "retained tombstone", "applied", "descriptor", "tombstone", "birth",
         "unapplied dist", "unapplied inbox", "unapplied retain"}
# Level 4 has added fields to these. Their values begin with the level of their newest field.
GROWN_AT_LEVEL_4 = {"session", "will", "segment", "stream", "user", "origin", "member route",
                    "route tombstone"}


def read_directory(path):
    """The Items of a stopped node. The directory stays as it is."""
    dump = os.path.join(os.path.dirname(Node.program), "tests", "upgrade", "dump")
    lines = subprocess.check_output([dump, path], text=True).splitlines()
    return [Item(*words[:3], *map(bytes.fromhex, words[3:]))
            for words in (line.split(" ") for line in lines)]


def read_backup(path):
    """The Items of a backup (kv/range/backup_file.h)."""
    def take(body, at):
        size, at = read_varint(body, at)
        return body[at:at + size], at + size

    stores = {}
    with open(path, "rb") as file:
        file.readline()
        while head := file.read(5):
            body = file.read(int.from_bytes(head[:4], "big") + 4)[:-4]
            number, at = read_varint(body, 0)
            if head[4] == 1:
                stores[number] = take(body, at)[0].decode()
            while head[4] == 2 and at < len(body):
                key, at = take(body, at)
                value, at = take(body, at)
                yield Item(stores[number], number, "record", key, value)


def kind_of(item):
    """Raises an exception for a kind that has no name above."""
    store, _, part, key, value = item
    if part != "record":
        return {"local": LOCAL.get(key[:1]), "unapplied": f"unapplied {store}"}.get(part, part)
    key = key[1:] if store == "inbox" else key
    if key.startswith(b"\0\0"):
        return (RECORDS | RECORDS_OF_LEVEL_3)[key[2]] if store == "dist" else "ended epoch"
    if key.startswith(b"\0\2"):
        return "payload"
    _, name, rest = re.fullmatch(ORDERED * 2 + b"(.*)", key, re.DOTALL).groups()
    if store == "dist":
        return ROUTES[rest[0]] if name else "route tombstone"
    if store == "retain":
        return "retained" if name else "retained tombstone" if rest else "retained number"
    if rest[0] == 8:
        return INTENTS[value[1]]
    tags = TAGS | TAGS_OF_LEVEL_2 | TAGS_OF_LEVEL_3
    return "member tombstone" if rest[:2] == b"\x15\0" else tags[rest[0]]


def kinds_of(items):
    return {kind_of(item) for item in items}


def applied_of(items):
    return {item.range: int(item.value) for item in items if item.part == "applied"}


def differences(*nodes):
    """The replicated Items that some of these nodes have, but not all."""
    states = [{item for item in items if item.part in ("applied", "descriptor", "record", "local")}
              for items in nodes]
    return sorted(set.union(*states) - set.intersection(*states))
