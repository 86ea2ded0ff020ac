"""Sparkplug births that outlast their sink. With real libraries and kills: ./dev sinks."""
import json
import sys

from tests.mqtt.connectors.sink.real.cases import Sinking
from tests.mqtt.connectors.sink.real.targets import Http
from tests.wire.harness import OWN, main, slow
from tests.wire.sinks.helpers import SERVERS, dead_letters, fresh
from tools.testbed import Node, check, elapse, equal
from tools.testbed.packets import publish

KEYS = {"filter": "spBv1.0/#", "sparkplug": "metrics", "embed_json": True}
AWARE = "[tenant.default]\nsparkplug = true\n"


def birth(node, name):
    """An Int16 of -4 with the alias 7. Its body makes the certificate too large for memory."""
    metric = b"\x0a%c%b\x10\x07\x20\x02\x50\xfc\xff\x03" % (len(name), name.encode())
    return f"spBv1.0/g/NBIRTH/{node}", b"\x12%c%b\x2a\x80\x04" % (len(metric), metric) + bytes(512)


def data(node):
    """-5, with that alias and no type."""
    return f"spBv1.0/g/NDATA/{node}", bytes.fromhex("1206100750fbff03")


def send(node, *messages):
    client = node.client()
    client.send(*(publish(*one, 1, n + 1) for n, one in enumerate(messages)))
    check(all(client.next().reason < 0x80 for _ in messages), "acks")


def readings(target):
    """(node, name) of the data, without repetitions."""
    rows = {row_id: row for row_id, _, row in target.rows()}.values()
    return [(row["node"], row["name"]) for row in rows if row["value"] == -5]


def restart(node):
    node.kill()
    Node.__init__(node, env={"node.watch_files": "false"}, arguments=("--config", node.config.path))


@slow
@OWN
def test_a_sink_that_lags_and_restarts_uses_the_birth_before_each_message():
    target, many = fresh(Http), [f"n{n}" for n in range(1500)]  # more than a page, or a window
    with Sinking(target, **KEYS) as node:
        send(node, *(birth(one, f"of {one}") for one in many))
        node.until(delivered=1500, lag_messages=0)
        # A birth without a row must not be stored before the data that waits for the target.
        keys = {**KEYS, "select": "SELECT id, topic, payload FROM messages "
                                  "WHERE payload_json->>'$.value' = -5"}
        node.change(**keys, **target.faults["404"])
        send(node, data("n0"), birth("n0", "later"), *map(data, many))
        node.until(without_rows=1, state="failing")
        restart(node)
        node.change(**keys)
        node.until(delivered=1501, dead_letters=0, lag_messages=0)
        check(node.sink()["birth_bytes"] > 0, "the memory of births")
    equal(readings(target),
          [("n0", "of n0"), ("n0", "later"), *((one, f"of {one}") for one in many[1:])])


@OWN
def test_a_later_birth_explains_no_dead_letter():
    target = fresh(Http)
    with Sinking(target, **KEYS) as node:
        send(node, data("a"), birth("a", "cold"), data("a"))
        node.until(delivered=2, without_birth=1, lag_messages=0)
        check("rebirth" in json.dumps(dead_letters(node)), "the advice")
        node.ctl("requeue", "dead:out")
        node.until(delivered=2, without_birth=2, lag_messages=0)
    equal(readings(target), [("a", "cold")])


@OWN
def test_a_new_sink_starts_from_the_certificates_before_its_messages():
    target, many = fresh(Http), [f"n{n}" for n in range(200)]  # more than one turn of a feed
    with Sinking(target, more=AWARE, name="retired") as node:
        send(node, *(birth(one, "cold") for one in ["reborn", *many]))
        elapse(0.02)  # a certificate must be clearly earlier
        node.change(**KEYS, paused=True)
        send(node, *map(data, many), data("reborn"), birth("reborn", "hot"), data("reborn"))
        node.change(**KEYS)
        node.until(delivered=202, without_birth=1, lag_messages=0)
        # The queue has it now, so the next certificate does no harm.
        node.change(**KEYS, paused=True)
        send(node, data("n0"), birth("n0", "hot"))
        node.change(**KEYS)
        node.until(delivered=2, without_birth=0, lag_messages=0)
    equal(readings(target), [*((one, "cold") for one in many), ("reborn", "hot"), ("n0", "cold")])


if __name__ == "__main__":
    with SERVERS:
        sys.exit(main(globals()))
