"""A claim that is null, empty or of the wrong type never gives a client more rights."""
import pathlib

from tests.wire.auth.guarded import sends
from tests.wire.auth.service import Service
from tests.wire.auth.stored_users import reason
from tests.wire.auth.tokens import SECRET, token
from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import Cluster, equal
from tools.testbed.packets import NOT_AUTHORIZED

INVALID = (None, "", False)


def invalid_claims(count):
    good = {"sub": "bob", "tenant": "home", "iss": "us", "aud": "mqtt", "nbf": 1, "exp": 2**33,
            "acl": {"pub": ["up"]}}
    claims = [{name: value} for name in good for value in INVALID]
    refused = [{name: value} for name in ("acl", "expire_at", "client_attrs") for value in INVALID]
    refused += [{"client_attrs": {"tenant": value}} for value in (*INVALID, 42)]
    rule = {"permission": "allow", "action": "all", "topic": "#", "ipaddr": None}
    powerless = [{"acl": acl} for acl in ({}, [], {"pub": None}, [rule])]
    powerless += [{"acl": {}, "is_superuser": value} for value in (None, "false", 1)]
    answers = {str(one): {"result": "allow", **one} for one in refused + powerless}
    with folder() as place, Service(lambda question: answers[question["username"]]) as service:
        secret = pathlib.Path(place, "secret")
        secret.write_text(SECRET, encoding="ascii")
        config = service.config(f'token_file = "{secret}"\nmax_failures_user = 0\n'
                                'token_issuer = "us"\ntoken_audience = "mqtt"\n')
        with Cluster(count, preamble=config, ready=True) as cluster:
            for node in cluster.nodes:
                equal(reason(node, "any", token(**good)), 0)
                admitted = [one for one in claims
                            if reason(node, "any", token(**good | one)) != NOT_AUTHORIZED]
                admitted += [one for one in refused
                             if reason(node, str(one), "x") != NOT_AUTHORIZED]
                equal(admitted, [], "admitted")
                for one in powerless:
                    sends(node.client(user_name=str(one), password="x"), "up", NOT_AUTHORIZED)


@OWN
def test_on_one_node():
    invalid_claims(1)


@slow
@OWN
def test_on_three_nodes():
    invalid_claims(3)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
