"""Totals of tenants that outlive connections: persistent sessions, their queues, retained
messages. Counted where they are stored, so also after kill -9."""
import sys

from tests.wire.auth.guarded import gets, sends, user
from tests.wire.harness import OWN, main, slow
from tests.wire.messages import leave, publish_many, quiet, subscribe_all
from tests.wire.tenants.helpers import Lasting, gone_for_good, users
from tools.testbed import check, elapse, equal, until
from tools.testbed.packets import PINGREQ, QUOTA, puback, publish

# Client ids in topics: without what a topic name cannot hold.
PLAIN = str.maketrans("+#", "pn")


def refused_of(version):
    return QUOTA if version == 5 else 3


@OWN
def test_persistent_sessions_are_counted_and_limited():
    """TotalPersistentSessions: a new one too many is refused at CONNECT; one that is there goes on,
    begins anew, ends and makes room; the same after kill -9."""
    with Lasting(users() + "[tenant.red]\nTotalPersistentSessions = 2\n") as broker:
        def is_full(version=5):
            before = len(broker.logged("OUT_OF_TENANT_RESOURCE.*persistent sessions"))
            one = broker.stays("red/bob", "three", version)
            equal(one.connack.reason, refused_of(version), "the third")
            one.expect_end()
            until(lambda: len(broker.logged("OUT_OF_TENANT_RESOURCE.*red.*persistent sessions")) >
                  before, "the event")
        for version in (5, 4):
            leave(broker.resumes("red/bob", "one", 0, version))
            quiet(broker.resumes("red/bob", "two", 0, version))
            is_full(version)
            quiet(broker.user("red/bob", "three", version))  # one that ends with its connection
            quiet(broker.resumes("blue/bob", "three", 0))
            quiet(broker.resumes("red/bob", "one", 1, version))
            if version == 5:
                quiet(broker.resumes("red/bob", "one", 0, clean=True))  # anew, in its own place
            is_full(version)
            broker.kill()
            is_full(version)
            quiet(broker.resumes("red/bob", "two", 1, version))
            gone_for_good(broker, "red/bob", "two", version)
            three = broker.resumes("red/bob", "three", 0, version)
            equal(broker.stays("red/bob", "two", version).connack.reason, refused_of(version))
            leave(three)
            for name in ("one", "three"):
                gone_for_good(broker, "red/bob", name, version)
            gone_for_good(broker, "blue/bob", "three")
        for name in ("short", "shorter"):
            leave(broker.resumes("red/bob", name, 0, expiry=1))
        is_full()
        until(lambda: broker.stays("red/bob", "three").connack.reason == 0, "they have expired")


@OWN
def test_bytes_in_queues_are_limited():
    """TotalPersistentSessionSpaceBytes: refused beyond the limit; there is
    room again for what a client has taken; the same after kill -9."""
    limit, size = 20_000, 500
    with Lasting(users() + f"[tenant.red]\nTotalPersistentSessionSpaceBytes = {limit}\n") as broker:
        for tenant in ("red", "blue"):
            for name in ("one", "two"):
                one = broker.resumes(f"{tenant}/bob", name, 0)
                subscribe_all(one, (name, 1), codes=[1])
                leave(one)

        def fill(tenant, topic, count):
            writer = broker.user(f"{tenant}/bob", "writer")
            payloads = [f"{number:5}".encode() + b"x" * size for number in range(count)]
            return publish_many(writer, topic, payloads).count(0)

        def take(tenant, name, count=None):
            """How many messages came, in their order; the client finishes `count` of them."""
            one = broker.resumes(f"{tenant}/bob", name, 1)
            got, before = [], -1
            while len(got) != before:
                before = len(got)
                elapse(0.05)
                packet = one.ask(PINGREQ)
                while packet.type == 3:
                    got.append(int(packet.payload[:5]))
                    if count is None or len(got) <= count:
                        one.send(puback(packet.packet_id))
                    packet = one.next()
                equal(packet.type, 13)
            leave(one)
            return len(got)
        acked = fill("red", "one", 30)
        broker.kill()
        acked += fill("red", "one", 60)
        equal(fill("red", "two", 10), 0, "acks")
        fill("blue", "one", 90)
        held = take("red", "one", 10)
        equal(held, acked, "what was acknowledged")
        check(limit // (size + 200) <= held <= limit // size, f"{held} messages were kept")
        equal(take("red", "two"), 0, "no room for it")
        equal(take("blue", "one"), 90, "the other tenant")
        fill("red", "two", 20)
        second = take("red", "two")
        check(8 <= second <= 12, f"{second} messages in the place of 10")


@OWN
def test_retained_messages_are_limited():
    """TotalRetainTopics, TotalRetainMessageSpaceBytes: 0x97 (3.x: closed), nobody gets what is
    refused; replacing and clearing are free; after kill -9 and by SIGHUP."""
    few = users() + "[tenant.red]\nTotalRetainTopics = 3\n"
    with Lasting(few) as broker:
        red, blue = broker.user("red/bob", "r"), broker.user("blue/bob", "b")
        watch = broker.user("red/bob", "watch")
        subscribe_all(watch, "#", codes=[0])
        for one in (red, blue):
            for number in range(3):
                sends(one, f"t/{number}", 0 if one is red else 0x10, retain=True)
        gets(watch, "t/0", "t/1", "t/2")
        broker.kill()
        red, blue = broker.user("red/bob", "r"), broker.user("blue/bob", "b")
        watch = broker.user("red/bob", "watch")
        sends(red, "t/3", QUOTA, retain=True)
        sends(blue, "t/3", 0x10, retain=True)
        old = broker.user("red/bob", "old", 4)
        old.send(publish("t/3", b"x", 1, 1, 4, retain=True))
        old.expect_end()
        sends(red, "t/2", 0x10, b"again", retain=True)
        sends(red, "t/1", 0x10, b"", retain=True)
        sends(red, "t/3", 0x10, b"now", retain=True)
        sends(red, "t/4", QUOTA, retain=True)
        quiet(watch)
        late = broker.user("red/bob", "late")
        subscribe_all(late, "#", codes=[0])
        gets(late, "t/0", "t/2", "t/3")
        broker.reload(few.replace("= 3", "= 4"))
        sends(red, "t/4", 0, b"fits", retain=True)
        sends(red, "t/5", QUOTA, retain=True)
        broker.reload(users() + "[tenant.red]\nTotalRetainMessageSpaceBytes = 4000\n")
        sends(red, "large", QUOTA, b"x" * 4000, retain=True)
        sends(blue, "large", 0x10, b"x" * 4000, retain=True)
        sends(red, "half", 0, b"x" * 2000, retain=True)
        sends(red, "half", QUOTA, b"x" * 3990, retain=True)
        sends(red, "half", 0, b"x" * 2100, retain=True)
        broker.kill()
        red = broker.user("red/bob", "r")
        sends(red, "rest", QUOTA, b"x" * 2000, retain=True)
        sends(red, "half", 0x10, b"", retain=True)
        sends(red, "rest", 0x10, b"x" * 2000, retain=True)


TENANTS = ("a", "A", "a-b", "a.b", "ab", "b")
CLIENT_IDS = ("a", "ab", "a/b", "b", "/b", "-b", "a-b/b", "\x01", "\x01\x01", "a\x01", "\u00ff",
              "\x7f", "\ufffd", "auto-1", "$share/g/x", "+", "#", "%c", "a b", " a",
              "a ", "x" * 2000)


@slow
@OWN
def test_names_that_look_alike():
    """Every tenant with every client id is a session of its own, with its own queue, group and
    retained message, also after kill -9: names are not glued together anywhere."""
    config = "".join(user(f"{tenant}/u/{tenant}") for tenant in TENANTS)
    with Lasting(config) as broker:
        def each():
            for tenant in TENANTS:
                for client_id in CLIENT_IDS:
                    yield tenant, client_id, f"{tenant}|{client_id}".encode()
        for tenant, client_id, _ in each():
            one = broker.resumes(f"{tenant}/u/{tenant}", client_id, 0)
            subscribe_all(one, (tenant, 1), ("same/" + client_id.translate(PLAIN), 1),
                          (f"$share/{tenant}/s/{client_id.translate(PLAIN)}", 1), codes=[1, 1, 1])
            leave(one)
        writers = {t: broker.user(f"{t}/u/{t}", "writer") for t in TENANTS}
        for tenant, client_id, name in each():
            for topic in ("same/", "s/"):
                equal(publish_many(writers[tenant], topic + client_id.translate(PLAIN), [name],
                                   retain=topic == "same/"), [0])
        for tenant, writer in writers.items():
            for other in TENANTS:  # topics begin with names of tenants
                equal(publish_many(writer, other, [tenant]), [0 if other == tenant else 0x10])
        broker.kill()
        for tenant, client_id, name in each():
            one = broker.resumes(f"{tenant}/u/{tenant}", client_id, 1)
            got = got_by(one, 3)  # the group's message has no place in the session's order
            check(got in ([name, name, tenant.encode()], [name, tenant.encode(), name]),
                  f"{tenant} {client_id!r}: {got}")
            one.close()
        for tenant in TENANTS:
            late = broker.user(f"{tenant}/u/{tenant}", "late")
            subscribe_all(late, "#", codes=[0])
            equal(sorted(got_by(late)), sorted(n for t, _, n in each() if t == tenant))


def got_by(client, count=None):
    """What waits for a session: payloads in order; of `count`, or until nothing more comes."""
    got, before = [], -1
    while len(got) < count if count else len(got) != before:
        before = len(got)
        elapse(0 if count else 0.05)
        packet = client.ask(PINGREQ)
        while packet.type == 3:
            got.append(packet.payload)
            if packet.qos:
                client.send(puback(packet.packet_id))
            packet = client.next()
        equal(packet.type, 13)
    return got


@OWN
def test_refused_subscriptions_and_dropped_messages_are_logged():
    for setting in ("MaxGroupFanout = 1", "TotalTransientFanOutBytesPerSeconds = 1000"):
        limits = f"[tenant.red]\nTotalPersistentSubscriptions = 1\n{setting}\n"
        with Lasting(users() + limits) as broker:
            subscribe_all(broker.resumes("red/bob", "one", 0), "a", "b", codes=[0, QUOTA])
            broker.wait_for_log("OUT_OF_TENANT_RESOURCE.*red.*subscriptions")
            subscribe_all(broker.user("red/bob", "reader"), "t", "$share/g/t", "$share/h/t",
                          codes=[0, 0, 0])
            publish_many(broker.user("red/bob", "writer"), "t", [b"x" * 2000] * 10)
            broker.wait_for_log("OVERFLOWED tenant=red reason=fan_out count=")


if __name__ == "__main__":
    sys.exit(main(globals()))
