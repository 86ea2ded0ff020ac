"""Listeners with pre-shared keys. The file's syntax is in tests/config/shared_keys_test.cc, removed
keys in auth/taking_away_test.py, and other libraries in clients/psk_clients_test.py."""
import contextlib
import socket
import threading

from tests.wire.auth.guarded import SEVEN
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.listeners.keyed import AS_USER, HEX, KEY, Keyed, rsa_certificate
from tests.wire.listeners.transports import WebClient, serves
from tests.wire.messages import quiet
from tools.testbed import check, ctl, equal, run, until
from tools.testbed.packets import NOT_AUTHORIZED, connect, publish

VERSIONS = ("-tls1_2", "-tls1_3")


def refused(node, words, *options, **how):
    before = len(node.logged(words))
    check(node.handshake(*options, **how) is None, f"a handshake with {options} {how}")
    until(lambda: len(node.logged(words)) > before, f"{words}, with {options}")


@OWN
def test_only_the_key_admits_and_the_log_explains_the_rest():
    with folder() as place:
        with Keyed(AS_USER + 'psk_hint = "h"', AS_USER + rsa_certificate(place)) as node:
            for port in node.keyed:
                for version in VERSIONS:
                    serves(node.device(version, port=port))
                    refused(node, 'psk_file has no identity "other"', version, port=port,
                            identity="other")
                    refused(node, 'wrong pre-shared key for the identity "meter"', version,
                            port=port, key="00" + HEX)
                    refused(node, "has used no pre-shared key", version, port=port, key=None)
                    refused(node, "binary data", version, port=port, identity=b"ticket\xff\n")
                # With this hash, TLS 1.3 would pass over the key, and go on with the certificate.
                refused(node, "has used no pre-shared key", "-tls1_3", "-ciphersuites",
                        "TLS_AES_256_GCM_SHA384", port=port)
                refused(node, "no shared cipher", "-tls1_2", "-cipher",
                        "PSK-NULL-SHA256@SECLEVEL=0", port=port)
            node.device("-tls1_2", "-cipher", "PSK-AES128-CCM8@SECLEVEL=0")
            node.device("-tls1_2", "-cipher", "RSA-PSK-AES128-GCM-SHA256", port=node.keyed[1])
            check(not node.logged(HEX) and not node.logged(KEY), "a key in the log")


@OWN
def test_the_identity_is_the_user_or_the_client_logs_in():
    rest = (f'[[user]]\nname = "bob"\npassword = "{SEVEN}"\n[tenant.shop]\n'
            '[[role]]\nname = "own"\nrules = ["allow publish own/%u"]\n')
    with Keyed(AS_USER + 'default_role = "own"', "", AS_USER + 'tenant = "shop"', rest=rest,
               keys=f"meter:{KEY}\nshop/till:{KEY}\n", written="text") as node:
        for version in VERSIONS:
            meter = node.handshake(version)
            equal(meter.ask(connect("m", user_name="bob", password="wrong")).reason, 0)
            equal(meter.ask(publish("own/bob", "", 1, 1)).reason, NOT_AUTHORIZED)
            check(meter.ask(publish("own/meter", "", 1, 1)).reason < 0x80, "its own topic")
            asked = node.handshake(version, port=node.keyed[1])
            equal(asked.ask(connect("", user_name="meter")).reason, 0x86)
        said = ctl(node.data, "may", "meter", "publish", "own/meter")
        check("by pre-shared key" in said and "own/%u" in said, said)
        check(["psk", "identity", "meter"] in map(str.split,
                                                  ctl(node.data, "client", "m").splitlines()), "")
        check("1970-" not in ctl(node.data, "listeners"), "the end of no certificate")
        node.device(identity="shop/till", port=node.keyed[2])
        equal(node.handshake(port=node.keyed[2]).ask(connect("")).reason, NOT_AUTHORIZED)
        ctl(node.data, "ban", "user", "meter")
        meter.expect_end(0x98)


@OWN
def test_the_key_of_a_deleted_user_does_not_admit_the_next():
    with Keyed(AS_USER) as node:
        ctl(node.data, "user", "add", "meter", "--yes")
        meter = node.device()
        ctl(node.data, "user", "delete", "meter", "--yes")
        meter.expect_end(NOT_AUTHORIZED)
        ctl(node.data, "user", "add", "meter", "--yes")
        equal(node.handshake().ask(connect("")).reason, NOT_AUTHORIZED)
        node.write_keys(f"meter:00{HEX}\n")
        ctl(node.data, "reload")
        node.device(key="00" + HEX)


def pump(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(4096):
            target.sendall(data)


@OWN
def test_websocket_behind_a_proxy():
    listener = AS_USER + 'protocol = "wss"\nproxy = true'
    with Keyed(listener) as node, socket.create_server(("127.0.0.1", 0)) as proxy:
        def relay():
            with proxy.accept()[0] as near, socket.create_connection(
                    ("127.0.0.1", node.keyed[0])) as far:
                far.sendall(b"PROXY TCP4 192.0.2.7 192.0.2.1 7 8\r\n")
                threading.Thread(target=pump, args=(far, near), daemon=True).start()
                pump(near, far)
        threading.Thread(target=relay, daemon=True).start()
        client = WebClient(node.port, node.handshake(port=proxy.getsockname()[1]))
        equal(client.ask(connect("web")).reason, 0)
        node.wait_for_log("from 192.0.2.7:7 as web .*u'meter'")


@OWN
def test_a_faulty_file_keeps_the_old_keys_and_fails_the_check():
    with Keyed(AS_USER) as node:
        meter = node.device()
        node.write_keys(f"other:{HEX}\nmeter:secret\n")
        node.hang_up("keys:2: the key must be")
        quiet(meter)
        node.device()
        code, out, error = run("node", "--config", node.config, "--check")
        check(code == 1 and "keys:2:" in error, out + error)
        check("secret" not in error and not node.logged("secret"), "the line is shown")


@slow
@memory(64)
@OWN
def test_the_watched_file_has_100000_keys_and_connections_hold_no_old_ones():
    fleet = "".join(f"meter-{number}:{number:032x}\n" for number in range(100_000))
    with Keyed(AS_USER, keys=fleet) as node:
        devices = []
        for _ in range(12):
            devices.append(node.device(identity="meter-99999", key=f"{99_999:032x}"))
            node.hang_up()
        for device in devices:
            quiet(device)
        node.write_keys(f"meter:{HEX}\n")
        for device in devices:
            device.expect_end(NOT_AUTHORIZED)
        node.device()


if __name__ == "__main__":
    raise SystemExit(main(globals()))
