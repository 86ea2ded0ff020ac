"""Logins with JSON Web Tokens: who gets in, for how long, and what they may do."""
import json
import time

from tests.wire.auth.guarded import Guarded, sends, subscribes, user
from tests.wire.auth.service import Service
from tests.wire.auth.tokens import Issued, RsaKey, token
from tests.wire.harness import OWN, folder, main, slow
from tests.wire.messages import quiet
from tools.testbed import check, ctl, equal, until
from tools.testbed.packets import BAD_PASSWORD, NOT_AUTHORIZED

MAXIMUM_CONNECT_TIME = 0xA0


@OWN
def test_tokens_name_users_and_their_rights():
    with Issued(user("kim")) as broker:
        for version in (5, 4):
            bob = broker.user("ignored", "bob", version, password=token(
                sub="bob", acl={"pub": ["up/${clientid}"], "sub": ["down/${username}/#"]}))
            sends(bob, "up/bob", 0x10)
            subscribes(bob, "down/bob/#", 0)
            subscribes(bob, "down/#", NOT_AUTHORIZED if version == 5 else 0x80)
            sends(bob, "up/eve", NOT_AUTHORIZED)
        broker.wait_for_log("as bob .*u'bob'")
        free = broker.user("", "free", password=token(sub="free", tenant="other"))
        sends(free, "up/bob", 0x10)
        quiet(broker.user("kim", "kim"))  # passwords still count


@OWN
def test_tokens_that_are_refused():
    with Issued('token_issuer = "us"\n') as broker:
        good = {"sub": "bob", "iss": "us"}
        quiet(broker.user("", "good", password=token(**good)))
        for bad, why in (
                (token(algorithm="none", **good), "the token is damaged or not signed"),
                (token("another secret of more than 32 bytes", **good),
                 "not signed with a known key"),
                (token(exp=int(time.time()) - 1, **good), "the token has expired"),
                (token(nbf=int(time.time()) + 3600, **good), "the token is not valid yet"),
                (token(sub="bob", iss="them"), "the token is from another issuer"),
                (token(tenant=42, **good), "the tenant or user of the login is not a valid name"),
                (token(iss="us"), "the token names no user")):
            for version, reason in ((5, NOT_AUTHORIZED), (4, 5)):
                broker.refused(reason, "bob", bad, version, "bad")
            broker.wait_for_log(why)
        broker.refused(BAD_PASSWORD, "bob", "no token", 5, "bad")
        broker.refused(NOT_AUTHORIZED, None, "", 5, "anonymous")


@OWN
def test_a_token_with_an_audience_needs_that_audience():
    with Issued() as broker:
        for audience in ("wiki", ["wiki", "mail"], [], "", None, 7):
            broker.refused(NOT_AUTHORIZED, "", token(sub="bob", aud=audience))
        broker.wait_for_log("names an audience, but .auth. token_audience is not set")
        broker.reload("token_any_audience = true\n")
        before = broker.user("", password=token(sub="bob", aud="wiki"))
        broker.reload("")
        before.expect_end(NOT_AUTHORIZED)


@OWN
def test_the_raise_to_level_5_names_the_clients_with_an_audience():
    class Stored(Issued):
        has_data = True

    with Stored("[node]\nfounding_level = 4\n") as broker:
        goes = broker.user("", "goes", password=token(sub="bob", aud="wiki"))
        stays = broker.user("", "stays", password=token(sub="bob"))
        plan = ctl(broker.data, "level", "5", "--dry-run")
        check('"goes"' in plan and '"stays"' not in plan, plan)
        quiet(goes)
        ctl(broker.data, "level", "5", "--yes")
        goes.expect_end(NOT_AUTHORIZED)
        quiet(stays)


@OWN
def test_headers_of_tokens():
    with Issued() as broker:
        for header in ('{ "alg": "HS256" }', '{\n  "alg": "HS256"\n}', '\r\n\t{"alg":"HS256"}'):
            quiet(broker.user("", password=token(header=header, sub="bob")))
        for more in ('"crit": []', '"crit": null', '"zip": "DEF"', '"alg": "HS256"'):
            broker.refused(NOT_AUTHORIZED, "",
                           token(header=f'{{"alg": "HS256", {more}}}', sub="bob"))
        broker.refused(BAD_PASSWORD, "bob", "ewok.from.endor")


@slow
@OWN
def test_keys_for_other_operations_and_with_the_same_id():
    with folder() as place, Service(None) as issuer:
        own, fetched, other = (RsaKey(place, name) for name in ("own", "fetched", "other"))
        issuer.answers["/keys"] = lambda _: {"keys": [
            other.jwk | {"kid": "own", "key_ops": ["encrypt"]},
            fetched.jwk | {"kid": "own", "key_ops": ["verify"]}]}
        config = f'token_jwks_url = "{issuer.url}/keys"\n'
        with Issued(config, secret=json.dumps(own.jwk)) as broker:
            broker.wait_for_log(r": \d usable keys")
            for key in (own, fetched):
                quiet(broker.user("", password=key.token(kid="own")))
            broker.refused(NOT_AUTHORIZED, "", other.token(kid="own"))


@OWN
def test_the_end_of_a_token_ends_the_connection():
    with Issued() as broker:
        ends = time.time() + 2
        for version in (5, 4):
            broker.user("", f"short{version}", version, password=token(sub="bob", exp=ends))
        stays = broker.user("", "stays", password=token(sub="bob"))
        short5, short4 = broker.clients[:2]
        short5.expect_end(MAXIMUM_CONNECT_TIME)
        short4.expect_end()
        equal(time.time() >= ends, True, "not before its end")
        quiet(stays)


@OWN
def test_a_reload_brings_new_keys():
    with Issued() as broker:
        before = broker.user("", "before", password=token(sub="bob"))
        other = "another secret of more than 32 bytes"
        broker.reload("", secret=other)
        before.expect_end(NOT_AUTHORIZED)
        quiet(broker.user("", "after", password=token(other, sub="bob")))
        broker.refused(NOT_AUTHORIZED, "", token(sub="bob"), 5, "late")
        broker.reload("", "token_file: .*: a secret must have 32 bytes at least", secret="short")
        quiet(broker.user("", "kept", password=token(other, sub="bob")))


@slow
@OWN
def test_public_keys_in_pem():
    with folder() as place:
        one, two = RsaKey(place, "one"), RsaKey(place, "two")
        with Issued(secret=one.pem + two.pem) as broker:
            for key in (one, two):
                quiet(broker.user("", key.name, password=key.token()))
            broker.refused(NOT_AUTHORIZED, "", token(one.pem + two.pem, sub="bob"), 5, "confused")


@slow
@OWN
def test_keys_from_the_address_of_the_issuer():
    with folder() as place, Service(None) as issuer:
        one, two = RsaKey(place, "one"), RsaKey(place, "two")
        published = [one.jwk]
        issuer.answers["/keys"] = lambda _: {"keys": published} if published else 503
        config = f'[auth]\ntoken_jwks_url = "{issuer.url}/keys"\nhttp_headers = ["X-Key: 7"]\n'
        with Guarded(config) as broker:
            quiet(broker.user("", "one", password=one.token()))
            check("X-Key" not in issuer.questions[0][2], "no header of the services")
            published[:] = [two.jwk]
            quiet(broker.user("", "two", password=two.token()))
            began, made_up = time.monotonic(), one.token(kid="made up")
            broker.refused(NOT_AUTHORIZED, "", one.token(), 5, "withdrawn")
            for _ in range(30):
                broker.refused(NOT_AUTHORIZED, "", made_up, 5, "made up")
            check(len(issuer.questions) <= 3 + (time.monotonic() - began) / 5, "few requests")
            published.clear()
            broker.reload(config)
            until(lambda: broker.logged("token_jwks_url: cannot fetch keys: .* 503"), "a warning")
            quiet(broker.user("", "kept", password=two.token()))


if __name__ == "__main__":
    raise SystemExit(main(globals()))
