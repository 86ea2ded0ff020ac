"""Enhanced authentication of MQTT 5 [MQTT-4.12] with SCRAM-SHA-256, and authenticating again."""
from tests.wire.auth.guarded import Guarded, sends, user
from tests.wire.auth.scram import AGAIN, CONTINUE, METHOD, Exchange, auth, entry
from tests.wire.harness import OWN, main
from tests.wire.messages import leave, quiet
from tools.testbed import check, equal
from tools.testbed.packets import BAD_PASSWORD, NOT_AUTHORIZED, connect, prop, publish

BAD_METHOD, PROTOCOL_ERROR = 0x8C, 0x82


def begin(broker, exchange, client="c", **options):
    """The socket and the server's challenge."""
    one = broker.socket()
    properties = prop(0x15, METHOD) + prop(0x16, exchange.first())
    packet = one.ask(connect(client, properties=properties, **options))
    equal((packet.type, packet.reason), (15, CONTINUE), "AUTH")
    equal(packet.properties[0x15], METHOD.encode(), "the method")
    return one, packet.properties[0x16]


def log_in(broker, name="bob", password="sesame", client="c"):
    exchange = Exchange(name, password)
    one, challenge = begin(broker, exchange, client)
    one.early = []
    one.send(auth(CONTINUE, exchange.last(challenge)))
    packet = one.next()
    equal(packet.type, 2, "CONNACK")
    if packet.reason == 0:
        equal(packet.properties[0x15], METHOD.encode(), "the method")
        equal(packet.properties[0x16], exchange.verifier, "the server proves itself")
    return one, packet.reason


def again(one, name="bob", password="sesame"):
    """Authenticates again; the last packet."""
    exchange = Exchange(name, password)
    packet = one.ask(auth(AGAIN, exchange.first()))
    equal((packet.type, packet.reason), (15, CONTINUE), "AUTH")
    packet = one.ask(auth(CONTINUE, exchange.last(packet.properties[0x16])))
    if packet.type == 15:
        equal(packet.properties[0x16], exchange.verifier, "the server proves itself")
    return packet


@OWN
def test_scram_logs_in():
    with Guarded(entry("bob") + 'publish = ["up"]\n' + user("kim")) as broker:
        bob, reason = log_in(broker)
        equal(reason, 0, "CONNACK")
        sends(bob, "up", 0x10)
        sends(bob, "other", NOT_AUTHORIZED)
        quiet(broker.user("bob", "plain"))  # the password itself works, too
        # A wrong password, a user without keys, and no user look the same.
        for name, password in (("bob", "Sesame"), ("kim", "sesame"), ("eve", "sesame")):
            refused, reason = log_in(broker, name, password)
            equal(reason, BAD_PASSWORD, name)
            refused.expect_end()
        check(not broker.logged("esame"), "no secret in the log")


@OWN
def test_the_first_step_may_follow_connect():
    with Guarded(entry("bob")) as broker:
        exchange, one = Exchange(), broker.socket()
        packet = one.ask(connect("c", properties=prop(0x15, METHOD)))
        equal((packet.type, packet.reason), (15, CONTINUE), "AUTH")
        packet = one.ask(auth(CONTINUE, exchange.first()))
        packet = one.ask(auth(CONTINUE, exchange.last(packet.properties[0x16])))
        equal((packet.type, packet.reason), (2, 0), "CONNACK")


@OWN
def test_authenticating_again():
    with Guarded(entry("bob") + entry("eve")) as broker:
        bob, _ = log_in(broker)
        for _ in range(2):
            packet = again(bob)
            equal((packet.type, packet.reason), (15, 0), "AUTH")
            quiet(bob)
        # Messages go on while the client authenticates.
        exchange = Exchange()
        bob.send(auth(AGAIN, exchange.first()), publish("a"))
        challenge = bob.next().properties[0x16]
        quiet(bob)
        equal(bob.ask(auth(CONTINUE, exchange.last(challenge))).reason, 0, "AUTH")
        packet = again(bob, "eve")
        equal((packet.type, packet.reason), (14, NOT_AUTHORIZED), "as another user")
        bob.expect_end()
        bob, _ = log_in(broker)
        packet = again(bob, password="wrong")
        equal((packet.type, packet.reason), (14, NOT_AUTHORIZED), "with a wrong password")
        bob.expect_end()


@OWN
def test_packets_out_of_place():
    with Guarded(entry("bob")) as broker:
        exchange = Exchange()
        for wrong, reason in ((auth(CONTINUE, b"x", "OTHER"), BAD_METHOD),
                              (auth(AGAIN, exchange.first()), PROTOCOL_ERROR),
                              (auth(CONTINUE, b"nonsense"), BAD_PASSWORD),
                              (auth(CONTINUE), BAD_PASSWORD),
                              (publish("a"), PROTOCOL_ERROR)):
            one, _ = begin(broker, exchange)
            one.send(wrong)
            one.expect_end(reason)
        bob, _ = log_in(broker)
        bob.send(auth(CONTINUE, b"x"))  # nothing was asked
        bob.expect_end(PROTOCOL_ERROR)
        for method, data in (("PLAIN", b"x"), (METHOD, b"nonsense")):
            one = broker.socket()
            one.send(connect("c", properties=prop(0x15, method) + prop(0x16, data)))
            one.expect_end(BAD_METHOD if method == "PLAIN" else NOT_AUTHORIZED)
        one, _ = begin(broker, exchange)
        leave(one)
        one, _ = begin(broker, exchange)
        one.send(b"\xf0\xff\xff\x7f")  # an AUTH of 2 MB, from a client that is not known yet
        one.expect_end(0x95)
        plain = broker.user("bob", "plain")
        plain.send(auth(AGAIN, exchange.first()))
        plain.expect_end(BAD_METHOD)


@OWN
def test_guesses_are_limited():
    with Guarded("[auth]\nmax_failures_user = 3\nmax_failures_address = 3\n" + entry("bob")) \
            as broker:
        for _ in range(3):
            equal(log_in(broker, password="guess")[1], BAD_PASSWORD)
        exchange = Exchange()
        one, challenge = begin(broker, exchange)
        one.send(auth(CONTINUE, exchange.last(challenge)))
        one.expect_end()  # without a CONNACK, though it was right
        broker.wait_for_log("too many failed logins")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
