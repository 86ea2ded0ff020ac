"""Floods from many addresses at the HTTP API, beside a modest operator or tenant."""
import contextlib
import http.client
import json
import pathlib
import sys
import time

from tests.wire.admin.served import Served
from tests.wire.auth.stored_users import add
from tests.wire.auth.tokens import SECRET, token
from tests.wire.harness import OWN, folder, main, memory, slow
from tools.testbed import check, ctl, equal, until


def person(name, **more):
    return token(iss="company", aud="skald", sub=name, role="operate", exp=int(time.time()) + 600,
                 **more)


@contextlib.contextmanager
def behind_a_proxy():
    with folder() as place:
        key = pathlib.Path(place, "key")
        key.write_text(SECRET, encoding="ascii")
        with Served(admin='login_issuer = "company"\nlogin_audience = "skald"\n'
                          f'login_key_file = "{key}"\n') as broker:
            yield broker


def statuses(broker, address, secret, count=1, path="status", body=None):
    """The statuses of `count` equal requests from 127.0.0.`address`."""
    link = http.client.HTTPConnection("127.0.0.1", broker.admin, timeout=60,
                                      source_address=(f"127.0.0.{address}", 0))
    with contextlib.closing(link):
        for _ in range(count):
            link.request("POST" if body else "GET", "/api/" + path, body and json.dumps(body),
                         {"Authorization": f"Bearer {secret}", "Content-Type": "application/json"})
            answer = link.getresponse()
            answer.read()
            yield answer.status


@OWN
def test_malformed_tokens_of_a_stranger_keep_no_operator_out():
    with behind_a_proxy() as broker:
        # A slow machine may never reach the limit of a second. A unit test does, in virtual time.
        for number in range(5):
            check({*statuses(broker, 2, "eyJ.a.b", 220)} <= {401, 503}, "the stranger is refused")
            equal([*statuses(broker, 3, person("kim", jti=number))], [200], "a fresh token")


def flood_the_journal(broker, secret_of):
    for tenant in ("red", "blue"):
        ctl(broker.data, "tenant", "add", tenant)
    blue = add(broker.data, "blue", "--role", "operate", "--tenant", "blue", noun="token")

    def is_journaled(name):
        return name in str(broker.ask("journal", newest_first="true", limit=20))

    def blue_is_refused(name):
        equal([*statuses(broker, 1, blue, 1, "disconnect", {"id": name})], [409])
        until(lambda: is_journaled(name), name)

    blue_is_refused("blue-before")
    for address in range(100, 200):
        secret = secret_of(address)
        equal({*statuses(broker, address, secret, 100, "disconnect", {"id": "x" * 1000})}, {409})
    blue_is_refused("blue-after")
    oldest = broker.ask("journal", newest_first="false", limit=20)
    check("blue-before" in str(oldest), "the journal has lost the other tenant's entry")
    check(is_journaled("x" * 900), "the flood shows, too")


@slow
@memory(64)
@OWN
def test_one_token_from_many_addresses_displaces_nothing_in_the_journal():
    with Served() as broker:
        made = []

        def secret_of(_):
            if not made:
                made.append(add(broker.data, "red", "--role", "operate", "--tenant", "red",
                                noun="token"))
            return made[0]
        flood_the_journal(broker, secret_of)


@slow
@memory(64)
@OWN
def test_many_persons_of_one_tenant_displace_nothing_in_the_journal():
    with behind_a_proxy() as broker:
        flood_the_journal(broker, lambda number: person(f"p{number}", tenant="red"))


if __name__ == "__main__":
    sys.exit(main(globals()))
