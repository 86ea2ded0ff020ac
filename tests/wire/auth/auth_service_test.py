"""Logins and permissions that an HTTP service decides, in the format of EMQX 5."""
import time

from tests.wire import bounds
from tests.wire.auth.guarded import Guarded, gets, sends, subscribes, user
from tests.wire.auth.service import Service
from tests.wire.harness import OWN, main, measured, slow
from tests.wire.messages import quiet
from tools.testbed import check, elapse, equal, until
from tools.testbed.packets import (BAD_PASSWORD, NOT_AUTHORIZED, PINGREQ, PINGRESP, connect, prop,
                                   puback, publish, suback, subscribe)


def by_name(question):
    name = question.get("username")
    if name == "bob":
        right = question.get("password") == "sesame"
        return {"result": "allow" if right else "deny", "acl": {"pub": ["up"], "sub": ["down/#"]}}
    if name == "root":
        return {"result": "allow", "is_superuser": True, "client_attrs": {"tenant": "home"}}
    if name == "short":
        return {"result": "allow", "expire_at": int(time.time()) + 3}
    return {"local": {"result": "ignore"}, "ok": 204, "no": 403}.get(name, {"result": "deny"})


@OWN
def test_the_service_decides():
    with Service(by_name) as service:
        config = service.config('http_headers = ["X-Key: 7"]\n') + user("local", "own")
        with Guarded(config) as broker:
            for version in (5, 4):
                bob = broker.user("bob", "bob", version)
                sends(bob, "up", 0x10)
                subscribes(bob, "down/#", 0)
                sends(bob, "other", NOT_AUTHORIZED)
                broker.refused(BAD_PASSWORD if version == 5 else 4, "bob", "wrong", version, "b")
            sends(broker.user("root", "r"), "anything", 0x10)
            quiet(broker.user("ok", "ok"))
            quiet(broker.user("local", "l", password="own"))  # the service has no opinion
            broker.refused(BAD_PASSWORD, "local", "wrong", 5, "l")
            broker.refused(BAD_PASSWORD, "no", "x", 5, "n")
            broker.refused(BAD_PASSWORD, None, "", 5, "anonymous")
            short = broker.user("short", "short")
            short.expect_end(0xA0)
            path, question, headers = service.questions[0]
            equal((path, question), ("/login", {"clientid": "bob", "username": "bob",
                                                "password": "sesame", "peerhost": "127.0.0.1",
                                                "proto_name": "MQTT"}), "the question")
            equal(headers.get("X-Key"), "7", "a header")
            check(not broker.logged("sesame"), "no secret in the log")


@OWN
def test_answers_are_remembered():
    with Service(by_name) as service, Guarded(service.config()) as broker:
        for _ in range(5):
            quiet(broker.user("bob", "bob"))
        equal(len(service.asked("/login")), 1, "questions")
        broker.reload(service.config("http_remember_s = 0\n"))
        for _ in range(3):
            quiet(broker.user("bob", "bob"))
        equal(len(service.asked("/login")), 4, "questions without a memory")


@slow
@OWN
@measured
def test_a_service_that_hangs_lets_nobody_in_and_disturbs_nobody():
    limits = "http_timeout_ms = 500\nhttp_requests = 4\n"
    with Service(lambda question: {"result": "allow"} if question["clientid"] == "in" else None) \
            as service, Guarded(service.config(limits)) as broker:
        inside = broker.user("bob", "in")
        waiting = [broker.knock("bob", client=f"c{i}") for i in range(20)]
        ended = 0
        started = time.monotonic()
        for client in waiting:
            while client.receive() is None and not client.ended:
                quiet(inside)
            ended += client.ended
        equal(ended, 20, "closed without a CONNACK")
        bounds.seconds(time.monotonic() - started, 15, "all are closed")
        quiet(inside)


@slow
@OWN
def test_a_service_that_is_not_there():
    with Service(by_name) as service:
        config = service.config()
    with Guarded(config) as broker:
        client = broker.knock("bob")
        client.expect_end()
        broker.wait_for_log("the HTTP service does not answer")


def topics(question):
    if question["topic"].startswith("slow"):
        elapse(0.3)
    first = question["topic"].split("/")[0]
    return {"local": {"result": "ignore"}, "broken": 500}.get(
        first, {"result": "allow" if first in ("up", "slow", question["action"]) else "deny"})


@OWN
def test_the_service_decides_about_topics():
    with Service(lambda question: {"result": "allow"}, topics) as service, \
            Guarded(service.config()) as broker:
        for version in (5, 4):
            bob = broker.user("bob", f"bob{version}", version)
            refused = NOT_AUTHORIZED if version == 5 else 0x80
            sends(bob, "up/1", 0x10)
            sends(bob, "publish/1", 0x10)
            sends(broker.user("bob", f"denied{version}", version), "subscribe/1", NOT_AUTHORIZED)
            sends(bob, "local/1", 0x10)
            subscribes(bob, "subscribe/#", 0)
            subscribes(bob, "publish/#", refused)
            subscribes(bob, "$share/g/subscribe/#", 0)
            will = broker.login("bob", client="w", version=version, will=("no", b"", 0, False, b""))
            equal(will.connack.reason, NOT_AUTHORIZED if version == 5 else 5, "a will")
            quiet(broker.user("bob", "w", version, will=("up/will", b"", 0, False, b"")))
        equal({"clientid": "bob5", "username": "bob", "tenant": "default", "peerhost": "127.0.0.1",
               "proto_name": "MQTT", "action": "publish", "topic": "up/1"} in
              service.asked("/rights"), True, "the question")
        count = len(service.asked("/rights"))
        for _ in range(5):
            sends(bob, "up/1", 0x10)
        equal(len(service.asked("/rights")), count, "questions about a known topic")


@OWN
def test_the_service_sees_the_mount_point_and_decides_about_automatic_subscriptions():
    answered = []

    def rights(question):
        if question["action"] == "subscribe":
            elapse(0.1)
        answered.append(question["topic"])
        return {"result": "deny" if question["topic"] == "p/secret" else "allow"}

    class Mounted(Guarded):
        listener = 'mount_point = "p/"\nauto_subscribe = ["cmd/${clientid}", "secret"]\n'

    with Service(allow, rights) as service, Mounted(service.config()) as broker:
        bob = broker.socket(5)
        bob.send(connect("d", 5, user_name="bob", password="x", will=("will", b"", 0, False, b""))
                 + publish("cmd/d", b"first"))
        equal((bob.next().reason, "p/cmd/d" in answered), (0, True), "CONNACK, after the answer")
        equal(bob.next().topic, "cmd/d", "its own message")
        bob.early = []
        sends(bob, "$delayed/60/later", 0)
        sends(bob, "secret", NOT_AUTHORIZED)
        subscribes(bob, "$share/g/jobs", 0)
        equal({(one["action"], one["topic"]) for one in service.asked("/rights")},
              {("publish", "p/will"), ("subscribe", "p/cmd/d"), ("subscribe", "p/secret"),
               ("publish", "p/cmd/d"), ("publish", "p/later"), ("publish", "p/secret"),
               ("subscribe", "p/jobs")}, "the questions")


@OWN
def test_order_while_the_service_thinks():
    """What a client sends takes effect in its order, and its pings are answered meanwhile."""
    with Service(lambda question: {"result": "allow"}, topics) as service, \
            Guarded(service.config()) as broker:
        bob = broker.user("bob", "bob")
        bob.send(subscribe(1, "slow/#"), publish("slow/1", b"", 1, 1), publish("up", b"", 1, 2),
                 publish("slow/2", b"", 1, 3), PINGREQ)
        bob.expect(PINGRESP, suback(1, 0))
        rest = [bob.receive() for _ in range(5)]
        equal([packet for packet in rest if packet[0] >> 4 == 4],
              [puback(1), puback(2, 0x10), puback(3)], "acks")
        equal([packet for packet in rest if packet[0] >> 4 == 3],
              [publish("slow/1"), publish("slow/2")], "messages")
        gone = broker.user("bob", "gone")
        gone.send(publish("slow/3", b"last", 1, 1), b"\xe0\0")
        gone.close()
        bob.expect(publish("slow/3", b"last"))


def allow(_):
    return {"result": "allow"}


@slow
@OWN
def test_no_ack_without_an_answer_about_rights():
    with Service(allow, topics) as service, Guarded(service.config()) as broker:
        clients = [broker.user("bob", f"bob{i}", version) for i, version in enumerate((4, 5, 5))]
        clients[0].send(publish("broken/1", b"x", 1, 1, 4))
        clients[1].send(publish("broken/2", b"x", 2, 1))
        clients[2].send(subscribe(1, "broken/3"))
        clients.append(broker.knock("bob", will=("broken/4", b"", 0, False, b"")))
        for client in clients[:3]:
            client.expect_end(0x89)
        clients[3].expect_end()
        for number in range(1, 5):
            asked = [one for one in service.asked("/rights") if one["topic"] == f"broken/{number}"]
            check(2 <= len(asked) <= 7, f"asked again, each second: {len(asked)}")
        broker.wait_for_log("the HTTP service for permissions does not answer")
        broker.wait_for_log("http_rights_url: the answer has the status 500")


@OWN
def test_a_right_that_is_taken_away_ends_without_a_reload():
    secret = ["allow"]

    def rights(question):
        watched = question["username"] == "bob" and question["topic"] == "secret/#"
        return {"result": secret[0] if watched else "allow"}

    with Service(allow, rights) as service, \
            Guarded(service.config("http_remember_s = 1\n")) as broker:
        admin = broker.user("admin", "admin")
        persistent = {"clean": False, "properties": prop(0x11, 60)}
        bobs = [broker.user("bob", "live"), broker.user("bob", "kept", **persistent)]
        for bob in bobs:
            subscribes(bob, "secret/#", 0)
            subscribes(bob, "mark", 0)
        for result, topics_that_arrive in (("deny", []), ("allow", ["secret/1"]), ("deny", [])):
            secret[0] = result
            elapse(1.2)  # the answers grow stale
            sends(admin, "secret/1", 0)
            sends(admin, "mark", 0)
            for bob in bobs:
                gets(bob, *topics_that_arrive, "mark")
        bob = broker.user("bob", "kept", **persistent)
        subscribes(bob, "secret/#", NOT_AUTHORIZED)
        sends(admin, "secret/1", 0)
        sends(admin, "mark", 0)
        gets(bob, "mark")


@OWN
def test_tenants_do_not_share_answers():
    def login(question):
        return {"result": "allow", "client_attrs": {"tenant": question["password"]}}

    def rights(question):
        return 403 if question.get("tenant") == "b" else 204

    with Service(login, rights) as service, Guarded(service.config()) as broker:
        sends(broker.user("bob", "same", password="a"), "up", 0x10)
        sends(broker.user("bob", "same", password="b"), "up", NOT_AUTHORIZED)


@OWN
def test_a_subscribe_with_many_filters():
    with Service(allow, allow) as service, Guarded(service.config()) as broker:
        bob = broker.user("bob", "bob")
        bob.exchange(subscribe(1, *[f"f/{i}/#" for i in range(300)]), suback(1, *[0] * 300))
        sends(bob, "f/0/x", 0)
        gets(bob, "f/0/x")


@slow
@OWN
def test_strangers_are_limited_and_delay_no_question_of_rights():
    def login(question):
        return {"bob": {"result": "allow"}, "slow": None}.get(question["username"], 403)

    with Service(login, allow) as service:
        config = service.config("http_requests = 4\nhttp_timeout_ms = 20000\n")
        with Guarded(config.replace("address = 0", "address = 10")) as broker:
            bob = broker.user("bob", "bob")
            for i in range(10):
                broker.refused(BAD_PASSWORD, f"stranger{i}", "guess")
            strangers = [broker.knock(f"stranger{i}", "guess") for i in range(10, 300)]
            for stranger in strangers:
                stranger.receive()
            asked = len(service.asked("/login"))
            check(asked < 30, f"{asked} logins were asked about")
            broker.reload(config)
            for i in range(20):
                broker.knock("slow", client=f"slow{i}")
            until(lambda: len(service.asked("/login")) >= asked + 4, "logins that hang")
            sends(bob, "up", 0x10)


@OWN
def test_configurations_that_make_no_sense():
    with Guarded("") as broker:
        for config, what in (('http_url = "auth.example.org"', "http_url: must be an address like"),
                             ('http_headers = ["X-Key"]', "http_headers: each must be")):
            broker.reload(f"[auth]\n{config}\n", "old configuration is kept: .*" + what)
        quiet(broker.user(None))
        equal(connect("x")[0], 0x10)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
