"""Many who log in at once, and who tries too often: nobody keeps out those who have the right.
More rules are in tests/scripts/access/failed_logins.txt."""
import signal
import socket
import time

from tests.wire import bounds
from tests.wire.auth.guarded import Guarded, passwd, user
from tests.wire.harness import OWN, main, measured, memory, slow
from tests.wire.messages import quiet
from tools.testbed import check, equal, until
from tools.testbed.packets import BAD_PASSWORD, NOT_AUTHORIZED, connect, publish
from tools.testbed.processes import freeze

KEPT_OUT = None  # no CONNACK: the connection is closed after a while


class Counted(Guarded):
    has_admin = True

    def count(self, name):
        return self.samples(f"skald_{name} ")[0]


def entry(name):
    """A [[user]] table with a hash of the usual cost, some 30 ms of it."""
    code, out, _ = passwd(name, password="sesame")
    equal(code, 0)
    return out


def outcome(client, patience):
    """The reason of CONNACK for a client that has sent its CONNECT, or KEPT_OUT."""
    connack = client.receive(patience)
    return connack[3] if connack else KEPT_OUT


# -- many at once

@OWN
def test_all_clients_of_a_user_come_back_at_once():
    with Counted("[auth]\nhash_threads = 1\n" + entry("bob")) as broker:
        clients = [broker.socket(4) for _ in range(400)]
        for number, one in enumerate(clients):
            one.send(connect(f"c{number}", 4, user_name="bob", password="sesame"))
        for one in clients:
            equal(one.next(30).reason, 0, "CONNACK")
        until(lambda: broker.count("logins_remembered_total") == 399, "only one is compared")


@OWN
@measured
def test_clients_that_have_gone_keep_nobody_waiting():
    with Counted("[auth]\nhash_threads = 1\n" + entry("bob")) as broker:
        freeze(broker.process.pid)  # so all have gone before it reads them
        for number in range(300):
            with socket.socket() as one:
                one.bind((f"127.2.{number // 10}.1", 0))
                one.connect(("127.0.0.1", broker.port))
                one.sendall(connect("x", 5, user_name=f"n{number}", password="no"))
        broker.process.send_signal(signal.SIGCONT)
        with bounds.within(2, "bob gets in"):
            quiet(broker.user("bob"))
        until(lambda: broker.count("logins_waiting") == 0, "no login waits")
        kept = broker.count("login_failures_total") + broker.count("logins_refused_busy_total")
        check(kept < 150, f"{kept:.0f} of 300 logins stayed in the queue after their clients")


@OWN
def test_one_tenants_storm_does_not_hold_up_another():
    # Wrong ones, all different: each would have to be compared.
    config = "[auth]\nhash_threads = 1\nmax_failures_user = 0\nmax_failures_address = 0\n"
    with Guarded(config + entry("red/bob") + entry("blue/eve")) as broker:
        flood = [broker.socket() for _ in range(200)]
        for number, one in enumerate(flood):
            one.send(connect("x", user_name="red/bob", password=f"no{number}"))
        until(lambda: any(one.readable(0) for one in flood), "the first of red is refused")
        quiet(broker.user("blue/eve"))
        # In one line for all, blue would be the last.
        ahead = sum(1 for one in flood if one.readable(0))
        check(ahead < 150, f"blue waited for {ahead} of red's 200")


@slow
@OWN
@memory(128)
@measured
def test_a_stranger_takes_as_long_as_a_friend():
    code, entry, _ = passwd("bob", "--memory", "65536", password="sesame")
    equal(code, 0)
    with Guarded(entry) as broker:
        def took(name, password):
            started = time.monotonic()
            broker.refused(BAD_PASSWORD, name, password)
            return time.monotonic() - started
        # In turns, and the best of each: what else the machine does hits both alike.
        for again in (False, True):  # what is remembered is so of both
            pairs = [[took(name, f"wrong{n}") for name in ("bob", "mallory")] for n in range(8)]
            known, unknown = (min(times) for times in zip(*pairs))
            if not again or max(known, unknown) >= 0.01:
                bounds.below(max(known / unknown, unknown / known), 2.5, "times",
                             "the slower refusal of a known name and another")


@slow
@OWN
@memory(384)
@measured
def test_hashing_holds_up_nobody_and_its_queue_is_bounded():
    code, entry, _ = passwd("bob", "--memory", "262144", password="sesame")
    equal(code, 0)
    config = ("[auth]\nhash_threads = 1\nhash_queue = 3\nmax_failures_address = 0\n"
              "remember_logins_s = 0\n" + entry)
    rest = "[mqtt]\nallow_anonymous = true\nconnect_timeout_ms = 60000\n"
    with Guarded(config + rest, loops=1) as broker:
        other = broker.subscriber("t", name="other")
        logins = [broker.socket() for _ in range(12)]
        for number, one in enumerate(logins):
            one.send(connect(f"c{number}", user_name="bob", password="sesame"))
        for _ in range(20):
            with bounds.within(1, "a round trip beside the hashes"):
                equal(other.ask(publish("t", b"x")).topic, "t")
        results = [outcome(one, 60) for one in logins]
        check(set(results) <= {0, KEPT_OUT} and results.count(0) >= 3, f"outcomes: {results}")


@OWN
def test_an_empty_password_file_is_warned_of():
    for passwords in ("", "# all commented out\n#bob:x\n"):
        with Guarded("", passwords=passwords) as broker:
            broker.refused(NOT_AUTHORIZED)
            equal(len(broker.logged("the password file has no users")), 1, "a warning")


# -- who tries too often

@OWN
def test_failures_are_limited_by_name_and_address():
    """Above the limit nobody is heard for 1 s, then 2 s, ...: the right password waits for it."""
    def waits(broker, name, version):
        started = time.monotonic()
        quiet(broker.user(name, version=version))
        check(time.monotonic() - started > 0.5, f"{name} did not have to wait")

    config = "[auth]\nmax_failures_user = 100\nmax_failures_address = 4\n" + user("bob")
    with Guarded(config) as broker:
        for number in range(4):
            broker.refused(BAD_PASSWORD, "bob", f"wrong{number}")
        waits(broker, "bob", 4)
    config = "[auth]\nmax_failures_user = 3\nmax_failures_address = 0\n" + user("bob") + user("kim")
    with Guarded(config) as broker:
        for number in range(3):
            broker.refused(BAD_PASSWORD, "bob", f"wrong{number}")
        quiet(broker.user("kim"))
        waits(broker, "bob", 5)
        for number, name in enumerate(("kim", "default/kim", "kim")):  # one user
            broker.refused(BAD_PASSWORD, name, f"wrong{number}")
        waits(broker, "default/kim", 5)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
