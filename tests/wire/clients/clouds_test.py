"""The SDKs of AWS IoT and ThingsBoard log in. `./dev clients` installs them."""
import json
import os
import subprocess

from tests.wire.auth.stored_users import (COMMON_NAME, add, import_users, node_with, pem_of,
                                          tls_listener)
from tests.wire.certificates import Authority
from tests.wire.clients.stock import BUILT
from tests.wire.harness import OWN, Skip, folder, main, slow
from tools.testbed import ask, check, ctl, equal

AWS = ("AWSIoTPythonSDK", "awsiotsdk3", "awsiotsdk5")
RSA = ("-newkey", "rsa:2048", "-nodes")


def device(sdk, node, *arguments):
    python = os.path.join(BUILT, "clouds", "bin", "python")
    if not os.path.exists(python):
        raise Skip("./dev clients installs the SDKs")
    return subprocess.run([python, os.path.join(os.path.dirname(__file__), "clouds", "device.py"),
                           sdk, str(node.port), *arguments], capture_output=True, text=True,
                          timeout=90, check=False)


def arrived(node, topics):
    return sorted(json.loads(one["payload"])["by"]
                  for one in ask(node.data, "history", topics)["messages"])


@slow
@OWN
def test_aws_with_certificates_of_an_unknown_authority():
    with folder() as place, node_with(place, tls_listener(own := Authority(place))) as node:
        cloud = Authority(place, "cloud")
        pairs = {name: cloud.sign(COMMON_NAME, new_key=RSA) for name in (*AWS, "stranger")}
        ctl(node.data, "stream", "add", "all", "$aws/#")
        ctl(node.data, "role", "set", "thing", "allow all $aws/things/%u/#")
        import_users(node.data, [{"name": sdk, "certificate": pem_of(pairs[sdk])} for sdk in AWS],
                     "--roles", "thing")
        for sdk in AWS:
            equal((done := device(sdk, node, own.file, *pairs[sdk])).returncode, 0, done.stderr)
            check(device(sdk, node, own.file, *pairs["stranger"]).returncode != 0, sdk)
            node.wait_for_log(f"Client {sdk} .*no user has the certificate")
            print(f"{sdk}: connects by its certificate; one that is not listed is refused")
        equal(arrived(node, "$aws/#"), list(AWS))


@slow
@OWN
def test_aws_with_passwords():
    with folder() as place:
        own = Authority(place)
        with node_with(place, tls_listener(own, "connect")
                       + f'client_ca_file = "{own.file}"\ncut_user_names = true') as node:
            ctl(node.data, "stream", "add", "all", "$aws/#")
            for sdk in AWS:
                device(sdk, node, own.file, *own.sign(sdk), sdk, add(node.data, sdk))
            equal(arrived(node, "$aws/#"), list(AWS))


@slow
@OWN
def test_thingsboard_with_an_access_token():
    with folder() as place, node_with(place, "access_tokens = true") as node:
        ctl(node.data, "stream", "add", "all", "v1/#")
        done = device("thingsboard", node, add(node.data, "pump", "--access-token"))
        equal(arrived(node, "v1/devices/me/attributes"), ["thingsboard"], done.stderr)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
