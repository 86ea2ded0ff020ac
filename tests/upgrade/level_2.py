"""Stores what needs level 2, and finds it again: a stream with a reader's position, a command with
its receipt, a delayed message, and a queue with the settings of retries."""
from tests.wire.messages import acked, take_one
from tools.testbed import ask, ctl, equal, until
from tools.testbed.packets import PINGREQ, PINGRESP, disconnect, prop

REPLAY = "$replay/past/earliest/reading/#"
YEARS = 4_000_000_000  # seconds


def session(node, user, name):
    return node.client(name, clean=False, user_name=user, password="sesame",
                       properties=prop(0x11, 0xFFFFFFFF))


def leave(client):
    client.exchange(PINGREQ, PINGRESP)
    client.send(disconnect(5))
    client.expect_end()


def store(data, node, user):
    """`user` is of the default tenant, and has the password "sesame"."""
    ctl(data, "stream", "add", "past", "reading/#", "--max-age-s", str(YEARS))
    ctl(data, "declare", "later", "later/#", "--retry-delay-s", "7", "--prefetch", "3")
    writer, reader, lamp = (session(node, user, name) for name in ("meter-2", "chart", "lamp"))
    acked(writer, "reading/a", "read")
    reader.subscribe((REPLAY, 1))
    equal(take_one(reader), b"read", "the replay")
    lamp.subscribe(("lamp", 1))
    for client in (reader, lamp):
        leave(client)
    until(lambda: "lamp" in ctl(data, "clients", "--state", "away"), "the lamp is offline")
    ctl(data, "send", "lamp", "lamp", "on", "--id", "job", "--expiry-s", str(YEARS))
    acked(writer, "reading/a", "unread")
    acked(writer, "$delayed/4000000/later/a", "later")
    leave(writer)


def find(data, node, user):
    equal([one["payload"] for one in ask(data, "history", "reading/#")["messages"]],
          ["read", "unread"], "the stream")
    equal(take_one(session(node, user, "chart")), b"unread", "the message at the reader's position")
    equal(take_one(session(node, user, "lamp")), b"on", "the command")
    until(lambda: "acknowledged" in ctl(data, "receipt", "lamp", "job"), "its receipt")
    queues = {one["name"]: one for one in ask(data, "queues")["queues"]}
    equal((queues["later"]["retry_delay_s"], queues["later"]["prefetch"]), (7, 3), "the queue")
    until(lambda: sum(one["waiting"] for one in ask(data, "queues")["queues"]
                      if one["tenant"] == "default" and one["name"] in ("$delayed", "later")) == 1,
          "the delayed message, which may be due by now")
