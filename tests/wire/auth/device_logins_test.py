"""The logins of devices that were made for a cloud, and the change of their secrets.
More rules are in tests/scripts/access/device_logins.txt."""
import pathlib
import ssl
import subprocess

from tests.wire.auth.guarded import Guarded
from tests.wire.auth.service import Service
from tests.wire.auth.stored_users import (COMMON_NAME, add, import_users, node_with, pem_of, reason,
                                          tls_listener)
from tests.wire.auth.tokens import token
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, memory, slow
from tools.testbed import READY, Cluster, Configured, WireError, ask, check, ctl, equal, run, until
from tools.testbed.packets import BAD_PASSWORD, NOT_AUTHORIZED, connect


def show(node, pair, name=""):
    """The client, if it gets in with this certificate and key."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(*pair)
    client = node.socket()
    try:
        client.socket = context.wrap_socket(client.socket)
        return client if client.ask(connect(name, user_name="?SDK=x")).reason == 0 else None
    except (OSError, WireError):
        return None


@OWN
def test_a_stored_user_is_known_by_its_certificate():
    with folder() as place, node_with(place, tls_listener(Authority(place))) as node:
        cloud = Authority(place, "cloud")
        one, two, third, stranger = (cloud.sign(COMMON_NAME) for _ in range(4))
        ctl(node.data, "tenant", "add", "shop")
        import_users(node.data, [{"name": "one", "certificate": pem_of(one)},
                                 {"name": "shop/two", "certificate": pem_of(two)}])
        first, second = show(node, one, "a"), show(node, two, "b")
        equal([(row["name"]["tenant"], row["user"])
               for row in ask(node.data, "clients")["clients"]],
              [("default", "one"), ("shop", "two")])
        check(not show(node, stranger), "a certificate that is not listed")
        node.wait_for_log("no user has the certificate.* u'[0-9a-f]{64}'")
        check("of shop/two" in ctl(node.data, "user", "add", "x", "--certificate", two[0],
                                   fails=True), "a certificate has one user")
        expired = cloud.sign(COMMON_NAME, days=-1)
        ctl(node.data, "user", "add", "old", "--certificate", expired[0])
        check(not show(node, expired), "an expired one")

        ctl(node.data, "user", "change", "one", "--certificate", third[0], "--keep-old", "1h")
        check(show(node, one) and show(node, third) and not show(node, one), "until the new one")
        first.expect_end(NOT_AUTHORIZED)
        ctl(node.data, "user", "delete", "shop/two")
        second.expect_end(NOT_AUTHORIZED)
        ctl(node.data, "user", "add", "shop/two")
        check(not show(node, two), "the next user of that name does not inherit it")
        for name, pair in (("heir", one), ("other", two)):
            ctl(node.data, "user", "add", name, "--certificate", pair[0])
            check(show(node, pair), "both are free again")


@OWN
def test_an_intermediate_is_trusted_and_a_long_list_is_left_out():
    def is_named(node):
        return "No client certificate CA names" not in subprocess.run(
            ["openssl", "s_client", "-connect", f"127.0.0.1:{node.port}"], text=True, timeout=60,
            stdin=subprocess.DEVNULL, capture_output=True, check=False).stdout

    with folder() as place:
        root = Authority(place)
        own, sibling = Authority(place, "own", root), Authority(place, "sibling", root)
        listed = pathlib.Path(place, "listed.pem")
        listener = tls_listener(root, "common_name") + f'client_ca_file = "{listed}"'
        for others in (0, 30):
            listed.write_text("".join(pem_of([one.file]) for one in [own] + [
                Authority(place, f"{number:060}") for number in range(others)]), encoding="ascii")
            with node_with(place, listener) as node:
                equal([bool(show(node, one.sign("meter"))) for one in (own, root, sibling)],
                      [True, False, False])
                equal(is_named(node), others == 0)


@OWN
def test_a_revoked_authority_above_a_listed_one_keeps_its_devices_out():
    with folder() as place:
        root = Authority(place)
        issuer = Authority(place, "issuer", middle := Authority(place, "middle", root))
        listed, lists = pathlib.Path(place, "listed.pem"), pathlib.Path(place, "lists.pem")
        for authorities in ([root, middle, issuer], [middle, issuer]):
            listed.write_text("".join(pem_of([one.file]) for one in authorities), encoding="ascii")
            lists.write_text(pem_of([issuer.revoke()]), encoding="ascii")
            for is_admitted in (True, False):
                with node_with(place, tls_listener(root, "common_name")
                               + f'client_ca_file = "{listed}"\nrevoked_file = "{lists}"') as node:
                    equal(bool(show(node, issuer.sign("meter"))), is_admitted)
                lists.write_text(pem_of([lists]) + pem_of([root.revoke(middle.file)]),
                                 encoding="ascii")


@OWN
def test_no_access_token_is_logged():
    given = "A1_TEST_TOKEN_OF_20c"
    with folder() as place:
        with node_with(place, "cut_user_names = true\naccess_tokens = true") as node:
            secret, made = add(node.data, "bob"), add(node.data, "pump", "--access-token")
            import_users(node.data, [{"name": "valve", "access_token": given}])
            equal([reason(node, *one) for one in (
                ("bob?SDK=Python&Version=1", secret), (made,), (given, ""), ("pump", made),
                (secret,))], [0, 0, 0, BAD_PASSWORD, NOT_AUTHORIZED])
            ctl(node.data, "user", "disable", "valve")
            equal(reason(node, given, client="v"), NOT_AUTHORIZED)
            check(given not in ctl(node.data, "client", "v"), "its story")
        check(not node.logged(f"{given}|{made}|{secret}"), "no token is logged")


@OWN
def test_a_secret_in_the_wrong_place_is_told_to_nobody():
    imported = {name: f"TOKEN_of_the_{name}_user" for name in ("valid", "disabled", "deleted")}
    with Service(lambda _: {"result": "ignore"}) as service, folder() as place, Configured(
            f'[node]\ndata_dir = "{place}/data"\n[[listener]]\nport = 0\n'
            + service.config("max_failures_user = 0\n"), place=place) as node:
        import_users(node.data, [{"name": name, "access_token": one}
                                 for name, one in imported.items()])
        ctl(node.data, "user", "disable", "disabled")
        ctl(node.data, "user", "delete", "deleted", "--yes")
        own, signed = add(node.data, "bob"), token(sub="bob")
        of_api = add(node.data, "t", "--role", "read", noun="token")
        known = [imported["valid"], imported["disabled"]]
        for one in known:
            equal(reason(node, one), BAD_PASSWORD)
        equal(service.questions, [], "questions")
        node.wait_for_log("the listener lacks access_tokens")
        secrets = [*imported.values(), own, signed, of_api]
        logins = [(one, None, client) for one in secrets for client in ("device", one)]
        logins += [(one, "bob", "device") for one in (*known, own, signed, of_api)]
        logins += [("bob", "wrong", one) for one in (*known, own, signed, of_api)]
        logins += [("ann", imported["deleted"], imported["deleted"]),
                   ("ann@a-long-name.example.org", "wrong", "0123456789abcdef0123456789abcdef")]
        for login in logins:
            equal(reason(node, *login), BAD_PASSWORD, login)
        node.wait_for_log("Client 0123456789abcdef0123456789abcdef .* u'ann@a-long-name")
        told = "".join(run("ctl", "--data", node.data, "--json", *words)[1] for words in (
            ("client", "device"), ("client", "<hidden>"), ("problems",), ("journal",)))
    equal([one for one in secrets if one in told + "".join(node.log)], [], "told")


@OWN
def test_a_rule_publishes_under_aws_and_a_star_is_warned_of():
    rule = ("[[sink]]\nname = 'r'\nfilter = 'in'\ntype = 'mqtt'\n"
            "select = \"SELECT '$aws/events/x' AS topic, payload FROM messages\"")
    with folder() as place, node_with(place, "", rule) as node:
        reader = node.subscriber("$aws/#")
        ctl(node.data, "publish", "in", "up")
        equal(reader.next().payload, b"up")
        check("no wildcard" in ctl(node.data, "role", "set", "r", "allow all a/*", "--yes"),
              "a warning")


@OWN
def test_nulls_of_a_login_service_count_as_absent_by_an_option():
    def answer(question):
        name = question["username"]
        return {"result": "allow", **({"client_attrs": {name: None}} if name == "tenant"
                                      else {name: None})}
    with Service(answer) as service, Guarded(service.config()) as broker:
        for name in ("expire_at", "acl", "client_attrs"):
            broker.refused(NOT_AUTHORIZED, name)
            broker.wait_for_log(f"{name} is null.*http_null_is_absent")
        broker.reload(service.config("http_null_is_absent = true"))
        for name in ("expire_at", "acl", "client_attrs"):
            broker.user(name)
        broker.refused(NOT_AUTHORIZED, "tenant")


@slow
@OWN
@memory(400)
def test_500_devices_change_their_secrets_with_a_kill():
    def secrets(*options):
        lines = import_users(cluster.data(1), [{"name": f"d{n}"} for n in range(500)],
                             "--generate", *options)
        return dict(line.split(":") for line in lines.splitlines())

    def knock(known, names):
        links = {name: cluster.nodes[cluster.live()[n % len(cluster.live())]].socket()
                 for n, name in enumerate(names)}
        for name, link in links.items():
            link.send(connect(name, user_name=name, password=known[name]))
        return links

    def admitted(links):
        return {name for name, link in links.items() if (link.receive(READY) or b"none")[3] == 0}

    with Cluster(start=False) as cluster:
        env = {"auth.max_failures_address": 0}
        cluster.start_all(env=env)
        until(lambda: cluster.has_voters(3), "three voters", READY)
        old = secrets()
        links = knock(old, old)
        equal(admitted(links), set(old))
        new = secrets("--keep-old", "1d")
        for link in links.values():
            link.exchange(b"\xc0\0", b"\xd0\0")
        names = list(old)
        changed = admitted(knock(new, names[:200]))
        under_way = knock(new, names[200:400])
        cluster.kill(0)
        changed |= admitted(under_way)
        cluster.start(0, env=env).wait_until_it_serves(READY)
        equal(admitted(knock(old, names[400:])), set(names[400:]), "those that were not told yet")
        until(lambda: changed.update(admitted(knock(new, set(names) - changed)))
              or len(changed) == 500, "none is locked out", READY)
        for node in cluster.nodes:
            node.forget_clients()
        equal(admitted(knock(old, names)), set(), "old secrets that work")
        print("500 of 500 have logged in with their new secrets, and 0 old ones work")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
