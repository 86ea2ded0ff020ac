"""Stores what needs level 3, and finds it again: definitions of each kind, new kinds of logins, a
Sparkplug birth, an erasure, a command to many, and a message in a blob file."""
import pathlib
import random

from tests.upgrade.level_2 import YEARS, leave, session
from tests.wire.messages import acked, take_one
from tools.testbed import ask, ctl, equal, until

SET_UP = f"""
[tenant.farm]
TotalConnections = 7
[[role]]
name = "everything"
rules = ["allow all #"]
[[queue]]
name = "pictures"
filter = "picture/#"
[[stream]]
name = "visits"
filter = "visit/#"
max_age_s = {YEARS}
[[sink]]
name = "metrics"
filter = "spBv1.0/#"
type = "mqtt"
sparkplug = "metrics"
[[bridge]]
name = "cloud"
addresses = ["127.0.0.1:1"]
topics = ["up/# out 1"]
paused = true
"""
PICTURE = random.Random(1).randbytes(100_000) * 3  # enough for a blob file, even after Snappy
# The metric "cold" is an Int16 with the alias 7. The data has only that alias, and the value 5.
BIRTH = bytes.fromhex("088899a6e5b733120e0a04636f6c641007200250fcff031800")
DATA = bytes.fromhex("088999a6e5b7331204100750051801")


def with_set_up(data, verb, text=SET_UP):
    file = pathlib.Path(data + "-set-up.toml")
    file.write_text(text, encoding="ascii")
    ctl(data, verb, str(file))


def row_of(node, user, kind, payload):
    reader = node.subscriber("sparkplug/#", user_name=user, password="sesame")
    acked(node.client(user_name=user, password="sesame"), f"spBv1.0/works/{kind}/hall", payload)
    return reader.next().topic


def store(data, node, user):
    """As level_2.store(). Returns the old and the new secret of a user, for find()."""
    with_set_up(data, "apply")
    writer, valve = session(node, user, "camera"), session(node, user, "valve-1")
    for topic in ("visit/erased", "visit/kept", "picture/erased", "picture/kept"):
        acked(writer, topic, PICTURE)
    ctl(data, "erase", "--filter", "+/erased", "--yes")
    row_of(node, user, "NBIRTH", BIRTH)
    valve.subscribe(("valve", 1))
    for client in (writer, valve):
        leave(client)
    until(lambda: "valve-1" in ctl(data, "clients", "--state", "away"), "the valve is offline")
    ctl(data, "send", "--prefix", "valve-", "valve", "shut", "--id", "all",
        "--expiry-s", str(YEARS))
    ctl(data, "user", "add", "tracker", "--access-token")
    return [ask(data, "user", *words.split())["secrets"][0]["secret"]
            for words in ("add pump", "change pump --generate --keep-old 36500d")]


def find(data, node, user, secrets, is_restored):
    if is_restored:
        ctl(data, "sink", "resume", "metrics")
    with_set_up(data, "diff")
    for secret in secrets:
        node.client(user_name="pump", password=secret)
    equal([one["topic"] for one in ask(data, "history", "visit/#")["messages"]], ["visit/kept"])
    job = node.subscriber(("$queue/pictures", 1), user_name=user, password="sesame").next()
    equal((job.topic, job.payload), ("picture/kept", PICTURE), "the first job")
    equal(row_of(node, user, "NDATA", DATA), "sparkplug/works/hall/-/cold", "the name of the alias")
    equal(take_one(session(node, user, "valve-1")), b"shut", "the command")
    until(lambda: ask(data, "receipts", "all", "--state", "acknowledged")["clients"], "its receipt")
