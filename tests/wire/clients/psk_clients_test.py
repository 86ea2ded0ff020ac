"""Real clients connect by pre-shared keys, also to a listener with a certificate for RSA-PSK."""
import contextlib
import os
import pathlib
import subprocess

from tests.wire.clients.stock import BUILT, installed, modules_of_apt
from tests.wire.harness import OWN, folder, from_registries, have, main, slow
from tests.wire.listeners.keyed import AS_USER, HEX, KEY, Keyed, rsa_certificate
from tools.testbed import PATIENCE, check, equal
from tools.testbed.packets import connect

SOURCES = pathlib.Path(__file__).with_name("keys")


@contextlib.contextmanager
def keyed():
    with folder() as place, Keyed(AS_USER, AS_USER + rsa_certificate(place)) as node:
        yield node


def output_of(*command, **options):
    done = subprocess.run([*map(str, command)], capture_output=True, timeout=PATIENCE * 3,
                          check=False, **options)
    equal(done.returncode, 0, f"{command}: {done.stderr[-500:]}")
    print(done.stdout.decode(), end="")
    return done.stdout.decode()


def publishes(command, **options):
    with keyed() as node:
        reader = node.subscriber("t")
        for port in node.keyed:
            output_of(*command(port), **options)
            equal(reader.next().payload, b"hello")
        node.wait_for_log("u'meter'")


def connects(name, libraries, variants, with_certificate=()):
    with keyed() as node:
        output_of(have("cc"), SOURCES / f"{name}.c", "-o", node.path(name), *libraries)
        for port, more in zip(node.keyed, ((), with_certificate)):
            for variant in ([], *([one] for one in (*variants, *more))):
                said = output_of(node.path(name), port, "meter", KEY, *variant,
                                 input=connect("c", 4))
                check(said.endswith("CONNACK 0\n"), said)
        node.wait_for_log("u'meter'")


@OWN
def test_psk_mosquitto_pub():
    publishes(lambda port: [have("mosquitto_pub"), "-h", "127.0.0.1", "-p", port, "-q", 1, "-t",
                            "t", "-m", "hello", "--psk-identity", "meter", "--psk", HEX])


@OWN
def test_psk_paho_c():
    installed("/usr/include/MQTTClient.h")
    connects("paho", ["-lpaho-mqtt3cs"], [])


def mqtt_js_publishes(modules):
    publishes(lambda port: [have("node"), SOURCES / "publish.js", port, "meter", KEY],
              env={**os.environ, "NODE_PATH": modules})


@slow
@OWN
def test_psk_mqtt_js_of_apt():
    mqtt_js_publishes(modules_of_apt())


@OWN
@from_registries
def test_psk_mqtt_js_of_npm():
    mqtt_js_publishes(installed(BUILT, "browser", "node_modules"))


@slow
@OWN
def test_psk_mbed_tls():
    installed("/usr/include/mbedtls/ssl.h")
    connects("mbedtls", ["-lmbedtls", "-lmbedx509", "-lmbedcrypto"], ["TLS-PSK-WITH-AES-128-CCM-8"],
             ["TLS-RSA-PSK-WITH-AES-128-GCM-SHA256"])


@OWN
def test_psk_wolfssl():
    installed("/usr/include/wolfssl/ssl.h")
    connects("wolfssl", ["-lwolfssl"], ["1.2", "1.3"])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
