"""Whatever has let a client in: when it is taken away, the connection ends, and no other one.
The rules about stored users are in tests/scripts/access/credentials.txt and taking_away.txt."""
import pathlib
import ssl

from tests.wire.auth.guarded import SEVEN, Guarded
from tests.wire.auth.service import Service
from tests.wire.auth.stored_users import node_with, pem_of, tls_listener
from tests.wire.auth.tokens import SECRET, Issued, RsaKey, encode, token
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, slow
from tests.wire.listeners.keyed import AS_USER, HEX, Keyed
from tests.wire.messages import quiet
from tools.testbed import check, equal, until
from tools.testbed.packets import NOT_AUTHORIZED, connect


def handshake(node, pair, *intermediates):
    chain = pathlib.Path(pair[0] + ".chain")
    chain.write_text(pem_of(pair) + "".join(pem_of([one.file]) for one in intermediates), "ascii")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.maximum_version = ssl.TLSVersion.TLSv1_2  # in which the server has judged it by now
    context.load_cert_chain(chain, pair[1])
    client = node.socket()
    client.socket = context.wrap_socket(client.socket)
    check(not client.socket.session.has_ticket and not client.socket.session.id,
          "no session can be resumed without a check of its certificate")
    return client


def device(node, pair, *intermediates):
    client = handshake(node, pair, *intermediates)
    equal(client.ask(connect("")).reason, 0, "CONNACK")
    return client


def write_authorities(path, *authorities):
    path.write_text("".join(pem_of([one.file]) for one in authorities), "ascii")


@OWN
def test_an_authority_leaves_the_file():
    with folder() as place:
        root, other = Authority(place), Authority(place, "other")
        listed, shown = (Authority(place, name, root) for name in ("listed", "shown"))
        file = pathlib.Path(place, "all.pem")
        write_authorities(file, root, other, listed, shown)
        listener = tls_listener(root, "common_name") + f'client_ca_file = "{file}"'
        with node_with(place, listener) as node:
            of_other, of_listed = device(node, other.sign("a")), device(node, listed.sign("b"))
            of_shown, of_root = device(node, shown.sign("c"), shown), device(node, root.sign("d"))
            before_login = handshake(node, other.sign("e"))

            write_authorities(file, root)
            node.hang_up()
            of_other.expect_end(NOT_AUTHORIZED)
            of_listed.expect_end(NOT_AUTHORIZED)  # nobody has its intermediate any more
            equal(before_login.ask(connect("")).reason, NOT_AUTHORIZED)
            node.wait_for_log("authority has left client_ca_file")
            quiet(of_shown)

            # The root gets a new certificate for the same key.
            root.run("req", "-x509", "-key", root.path("authority.key"), "-subj", "/CN=authority",
                     "-addext", "keyUsage=critical,keyCertSign,cRLSign", "-out", str(file))
            node.hang_up()
            quiet(of_root)
            quiet(of_shown)

            # A stranger has the root's name, and the intermediate stays without its root.
            with folder() as elsewhere:
                write_authorities(file, Authority(elsewhere), shown)
            node.hang_up()
            of_root.expect_end(NOT_AUTHORIZED)
            quiet(of_shown)


@OWN
def test_a_list_revokes_an_intermediate_and_an_expired_list_closes_nobody():
    with folder() as place:
        root = Authority(place)
        middle = Authority(place, "middle", root)
        lists = pathlib.Path(place, "lists.pem")

        def write_lists(*revoked, **options):
            lists.write_text(pem_of([middle.revoke()]) + pem_of([root.revoke(*revoked, **options)]),
                             "ascii")

        write_lists()
        with node_with(place, tls_listener(root, "common_name") +
                       f'client_ca_file = "{root.file}"\nrevoked_file = "{lists}"') as node:
            below, beside = device(node, middle.sign("a"), middle), device(node, root.sign("b"))
            write_lists(middle.file, valid=(3600, 7200))
            node.hang_up()
            below.expect_end(NOT_AUTHORIZED)
            quiet(beside)


@OWN
def test_a_pre_shared_key_leaves_the_file_or_changes():
    with Keyed(AS_USER, "", keys=f"stays:{HEX}\nleaves:{HEX}\nchanges:{HEX}\n") as node:
        ways = [(version, port) for version in ("-tls1_2", "-tls1_3") for port in node.keyed]
        stay, leave, change = ([node.device(version, identity=name, port=port)
                                for version, port in ways]
                               for name in ("stays", "leaves", "changes"))
        before_login = [node.handshake(version, identity="leaves", port=port)
                        for version, port in ways]
        node.write_keys(f"stays:{HEX}\nchanges:17{HEX}\n")
        node.hang_up()
        for client in leave + change:
            client.expect_end(NOT_AUTHORIZED)
        for client in before_login:
            equal(client.ask(connect("")).reason, NOT_AUTHORIZED)
        for client in stay:
            quiet(client)
        node.wait_for_log("its key has left psk_file")
        node.wait_for_log("its key has changed in psk_file")
        node.device(identity="changes", key="17" + HEX)


@OWN
def test_keys_issuer_and_audience_of_tokens():
    other = "another secret of more than 32 bytes"
    both = '{"keys": [%s]}' % ",".join(f'{{"kty": "oct", "k": "{encode(one.encode())}"}}'
                                       for one in (other, SECRET))
    lenient = "token_any_audience = true\n"
    with Issued(lenient) as node:
        def bearer(secret, issuer, audience):
            return node.user("", password=token(secret, sub="bob", iss=issuer, aud=audience))

        of_old_key = bearer(SECRET, "us", "mqtt")
        node.reload(lenient, secret=both)
        quiet(of_old_key)  # the same key in another format
        foreign, for_web = bearer(other, "them", "mqtt"), bearer(other, "us", "web")
        stays = bearer(other, "us", ["web", "mqtt"])
        issuer = 'token_issuer = "us"\n'
        for config, goes in (("", of_old_key), (issuer, foreign),
                             (issuer + 'token_audience = "mqtt"\n', for_web)):
            quiet(goes)
            node.reload(lenient + config, secret=other)
            goes.expect_end(NOT_AUTHORIZED)
        quiet(stays)


@slow
@OWN
def test_the_issuer_withdraws_a_key_and_its_silence_closes_nobody():
    with folder() as place, Service(None) as issuer:
        one, two = RsaKey(place, "one"), RsaKey(place, "two")
        issuer.answers["/keys"] = lambda _: {"keys": [one.jwk, two.jwk]}
        config = f'[auth]\ntoken_jwks_url = "{issuer.url}/keys"\n'
        with Guarded(config) as node:
            goes, stays = (node.user("", password=key.token()) for key in (one, two))
            issuer.answers["/keys"] = lambda _: 503
            node.reload(config)
            until(lambda: node.logged("cannot fetch keys"), "the failure")
            for keys, client in (([two.jwk], goes), ([], stays)):
                quiet(client)
                issuer.answers["/keys"] = lambda _, keys=keys: {"keys": keys}
                node.reload(config)
                client.expect_end(NOT_AUTHORIZED)


@OWN
def test_passwords_anonymous_access_and_services():
    with Service(lambda asked: {"result": "allow" if asked.get("username") == "far" else "ignore"}
                 ) as service:
        rest = "max_failures_address = 0\n[mqtt]\nallow_anonymous = "
        asks = f'http_url = "{service.url}/login"\n'
        names = ("bob", "kim")

        def lines(*users):
            return "".join(f"{name}:{SEVEN}\n" for name in users)

        with Guarded(asks + rest + "true", passwords=lines(*names)) as node:
            bob, kim, far, nobody = (node.user(name) for name in (*names, "far", None))
            questions = len(service.questions)
            for config, goes in ((asks + rest + "true", bob), (asks + rest + "false", nobody),
                                 (rest + "false", far)):
                quiet(goes)
                node.reload(config, passwords=lines("kim"))
                goes.expect_end(NOT_AUTHORIZED)
            quiet(kim)
            equal(len(service.questions), questions, "the service is not asked again")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
