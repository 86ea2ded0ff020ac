"""Stores what needs level 4, and finds it again: a tenant and a user that were added again, a new
kind of hash, two secrets that last, a limit in a role, a bridge's pre-shared key, a session with a
mount point and an automatic subscription, a message from a clock that was set, and a late will."""
import datetime
import os
import time

from tests.upgrade.level_2 import YEARS, leave, session
from tests.upgrade.level_3 import with_set_up
from tests.wire.auth.stored_users import import_users
from tests.wire.auth.tokens import SECRET, token
from tests.wire.messages import acked, take_one
from tools.testbed import READY, Client, ask, ctl, equal, until, write_file
from tools.testbed.packets import connect, prop, publish

USER = "works/ann"
HASH = "$5$abcdefgh$4PbtPZdUc33o7LmNsM4HTsjYbIhyCeh4aCe.rEbHkq1"  # of "sesame"
SET_UP = f"""
[[role]]
name = "patient"
rules = ["allow all #", "limit delayed-messages 1"]
[[stream]]
tenant = "works"
name = "times"
filter = "time/#"
max_age_s = {YEARS}
[[bridge]]
name = "keyed"
addresses = ["127.0.0.1:1"]
topics = ["keyed/# out 1"]
tls = true
psk_identity = "meter"
psk = "30313233343536373839616263646566"
paused = true
"""
STEP_S = 120
NOT_AUTHORIZED, QUOTA_EXCEEDED = 0x87, 0x97
LOGIN = {"user_name": USER, "password": "sesame"}
RESUME = connect("press", clean=False, properties=prop(0x11, 0xFFFFFFFF), **LOGIN)


def configuration(data):
    """For the file of the node with this directory."""
    write_file(key := os.path.join(os.path.dirname(data), "token.key"), SECRET)
    return (f'[auth]\ntoken_file = "{key}"\n[[listener]]\nbind = "{data}.sock"\n'
            'mount_point = "hall/"\nauto_subscribe = ["to/${clientid} qos=1"]\n')


def mounted(data):
    """The client `press` at the listener with the mount point, and its CONNACK."""
    client = Client(f"{data}.sock")
    return client, client.ask(RESUME)


def add_again(data):
    """Returns a time before the second tenant, one before its second user, and a later one."""
    def next_second():
        second = int(time.time()) + 1
        until(lambda: time.time() > second + 1, "the next second")
        return second
    ctl(data, "tenant", "add", "works")
    times = [next_second()]
    ctl(data, "tenant", "delete", "works", "--yes")
    until(lambda: "purged" in ctl(data, "tenants", "--deleted"), "the purge", READY)
    ctl(data, "tenant", "add", "works")
    with_set_up(data, "apply", SET_UP)
    import_users(data, [{"name": USER, "hash": HASH, "roles": "patient"}])
    ctl(data, "user", "add", "works/heir")
    times.append(next_second())
    ctl(data, "user", "delete", "works/heir")
    ctl(data, "user", "add", "works/heir")
    return [*times, next_second()]


def history(data, *options):
    return ask(data, "history", "--tenant", "works", "time/#", *options)["messages"]


def publish_ahead(data, writer, clock):
    """Returns the time in ms that the first such message shows. No message has so late a stamp."""
    def shows(is_ahead):
        acked(writer, "time/now", "")
        shown_ms = history(data, "--newest-first")[0]["received_ms"]
        return (shown_ms / 1000 > time.time() + STEP_S / 2) == is_ahead and shown_ms
    clock.step(STEP_S)
    shown_ms = until(lambda: shows(True), "the node notices the step")
    clock.step(0)
    until(lambda: shows(False), "the node notices the step back")
    return shown_ms


def store(data, node, clock):
    """`clock` is the WallClock of all nodes. Returns the argument `stored` of find()."""
    stored = {"issued": add_again(data),
              "secrets": [ask(data, "user", *words.split())["secrets"][0]["secret"] for words in (
                  "add works/service",
                  "change works/service --generate --keep-old 36500d --until-end")]}
    writer, witness = (session(node, USER, name) for name in ("writer", "witness"))
    press, _ = mounted(data)
    witness.subscribe(("online", 1))
    for client in (press, witness):
        leave(client)
    acked(writer, "hall/to/press", "start")
    acked(writer, "$delayed/4000000/later", "")
    stored["shown_ms"] = publish_ahead(data, writer, clock)
    leave(writer)
    return stored


def send_away(cluster):
    """Stops the nodes while a device is connected, so that its will waits for 30 s."""
    device = Client(cluster.nodes[0].port)
    equal(device.ask(connect("first id", clean=False, properties=prop(0x11, 0xFFFFFFFF),
                             will=("online", "no", 1, 1, b""), **LOGIN)).reason, 0, "CONNACK")
    cluster.stop()
    device.close()


def come_back(node):
    """After the restart, that device has another client id."""
    acked(node.client("second id", **LOGIN), "online", "yes", retain=True)


def find(data, node, stored):
    def reason(**login):
        return node.socket().ask(connect("", **login)).reason
    with_set_up(data, "diff", SET_UP)
    equal([[reason(user_name="any", password=token(tenant="works", sub=name, iat=issued))
            for issued in stored["issued"]] for name in ("ann", "heir")],
          [[NOT_AUTHORIZED, 0, 0], [NOT_AUTHORIZED, NOT_AUTHORIZED, 0]], "tokens by their age")
    for secret in reversed(stored["secrets"]):
        node.client(user_name="works/service", password=secret)

    writer = node.client(**LOGIN)
    equal(writer.ask(publish("$delayed/60/later", "", 1, 1)).reason, QUOTA_EXCEEDED,
          "the user's second delayed message")
    equal(node.socket().ask(RESUME).reason, NOT_AUTHORIZED, "the session without its mount point")
    acked(writer, "hall/to/press", "stop")
    press, connack = mounted(data)
    equal((connack.present, [(one.topic, one.payload) for one in (press.next(), press.next())]),
          (1, [("to/press", b"start"), ("to/press", b"stop")]), "the session with its mount point")
    leave(press)

    shown = datetime.datetime.fromtimestamp(stored["shown_ms"] // 1000, datetime.timezone.utc)
    first = history(data, "--since", f"{shown:%Y-%m-%dT%H:%M:%SZ}", "--limit", "1")
    equal([one["received_ms"] for one in first], [stored["shown_ms"]], "the message by its time")

    witness = session(node, USER, "witness")
    equal({take_one(witness), take_one(witness)}, {b"yes", b"no"}, "the device and its will")
    equal(node.subscriber("online", **LOGIN).next().payload, b"yes", "retained after the late will")
