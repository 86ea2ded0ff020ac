"""Bridges that connect by a pre-shared key."""
import pathlib

from tests.wire.bridges.ends import Mosquitto, Near, client, deliver, subscriber, take
from tests.wire.harness import OWN, folder, have, main, slow
from tests.wire.listeners.keyed import AS_USER, HEX, Keyed, rsa_certificate
from tools.testbed import Configured, Server, check, ctl, equal, free_ports, until

BY_KEY = f'tls = true\npsk_identity = "meter"\npsk = "{HEX}"'


def passes_both_ways(near, far_port):
    near.wait_until_up()
    for source, target, topic in ((near.port, far_port, "both/out"),
                                  (far_port, near.port, "both/in")):
        reader = subscriber(target, 5, (topic, 1))
        deliver(client(source), topic, "x", 1)
        equal(take(reader)[:2], (topic, "x"))


@OWN
def test_to_skald():
    with folder() as place, Keyed(AS_USER) as far, Near(place, far.keyed[0], more=BY_KEY) as near:
        passes_both_ways(near, far.port)
        far.wait_for_log("u'meter'")


@slow
@OWN
def test_to_mosquitto():
    with folder() as place:
        pathlib.Path(place, "keys").write_text(f"meter:{HEX}\n", "ascii")
        port = free_ports(1)[0]
        with Mosquitto(place, f"allow_anonymous true\npsk_file {place}/keys\nlistener {port} "
                       "127.0.0.1\npsk_hint h") as far, Near(place, port, more=BY_KEY) as near:
            passes_both_ways(near, far.port)


@OWN
def test_a_certificate_does_not_replace_the_key():
    with folder() as place:
        listener = '[[listener]]\nport = 0\nprotocol = "tls"\n' + rsa_certificate(place)
        with Configured(listener) as far:
            with Near(place, far.port, more=BY_KEY) as near:
                near.wait_for_log("a certificate, so it does not know the psk_identity; check")
                check(not far.logged("New client connected"), "the bridge has sent its CONNECT")


@OWN
def test_to_a_server_with_only_rsa_psk():
    with folder() as place:
        rsa_certificate(place)
        port = free_ports(1)[0]
        with Server([have("openssl"), "s_server", "-accept", f"127.0.0.1:{port}", "-rev", "-tls1_2",
                     "-cert", f"{place}/rsa.pem", "-cipher", "RSA-PSK-AES256-GCM-SHA384",
                     "-psk_identity", "meter", "-psk", HEX], port) as far:
            with Near(place, port, more=BY_KEY):
                until(lambda: far.logged("Ciphersuite: RSA-PSK"), "the handshake")


@OWN
def test_commands_need_level_4_and_hide_the_key():
    with Keyed(AS_USER) as far, Configured(
            '[node]\nfounding_level = 3\n[[listener]]\nport = 0\n'
            f'[[secret]]\nname = "k"\nvalue = "{HEX}"\nhosts = ["127.0.0.1"]\n', data=True) as near:
        def add(name, key, **options):
            return ctl(near.data, "bridge", "add", name, "--addresses", f"127.0.0.1:{far.keyed[0]}",
                       "--topics", f"{name} out 1", "--tls", "true", "--psk-identity", "meter",
                       "--psk", key, **options)

        check("needs level 4" in add("plain", HEX, fails=True), "below the level")
        ctl(near.data, "level", "4", "--yes")
        said = add("faulty", "no hex", fails=True)
        check("must be in hex" in said and "no hex" not in said, said)
        said = add("plain", HEX) + add("named", "${secret:k}")
        for name in ("plain", "named"):
            near.wait_for_log(f"Bridge {name}: connected to")
        exported = ctl(near.data, "export")
        check('psk = "(hidden)"' in exported and 'psk = "${secret:k}"' in exported, exported)
        pathlib.Path(near.path("all.toml")).write_text(exported, "utf-8")
        said += ctl(near.data, "diff", near.path("all.toml"))
        check(HEX not in said + exported + ctl(near.data, "bridge", "list") and
              not near.logged(HEX), "the key is shown")
        # With a key of its own, the author of a command could pose as the other broker.
        ctl(near.data, "bridge", "set", "plain", "--user", "u", "--password", "secret")
        said = ctl(near.data, "bridge", "set", "plain", "--psk", "17", fails=True)
        check("password: a new address needs it again" in said, said)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
