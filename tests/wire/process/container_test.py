"""A node as containers run it: steered by the environment, with files that are swapped."""
import os
import socket
import ssl
import sys
import tempfile
from pathlib import Path

from tests.wire.admin.monitored import hashed
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import Node, check, commands, ctl, elapse, equal, until
from tools.testbed.packets import connect


def project(place, files):
    """As the kubelet updates a volume: NAME -> ..data/NAME, and the link ..data is replaced."""
    version = tempfile.mkdtemp(dir=place)
    for name, text in files.items():
        Path(version, name).write_text(text, encoding="utf-8")
        if not Path(place, name).is_symlink():
            Path(place, name).symlink_to(f"..data/{name}")
    os.symlink(version, f"{place}/..data_tmp")
    os.rename(f"{place}/..data_tmp", f"{place}/..data")


def skald(*arguments, **variables):
    return commands.skald(*arguments, env=variables, text=False)


def shown_certificate(port):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with context.wrap_socket(socket.create_connection(("127.0.0.1", port))) as link:
        return link.getpeercert(True)


@slow
@OWN
def test_swapped_files_are_reloaded():
    with folder() as place, folder() as papers:
        authority, data = Authority(papers), f"{place}/data"

        def signed():
            authority.sign("node", file="tls")
            return {name: Path(authority.path(name)).read_text("ascii")
                    for name in ("tls.pem", "tls.key")}
        files = {"users": "", **signed()}
        project(place, files)
        Path(place, "toml").write_text(
            f'[auth]\npassword_file = "{place}/users"\n[[listener]]\nport = 0\nprotocol = "tls"\n'
            f'certificate_file = "{place}/tls.pem"\nkey_file = "{place}/tls.key"\n', "utf-8")
        with Node(arguments=("--config", f"{place}/toml", "--data", data)) as node:
            first, second = shown_certificate(node.port), signed()
            files["users"] = f"alice:{hashed()}\n"
            project(place, {**files, "tls.pem": second["tls.pem"]})  # with the old key
            node.wait_for_log("the old configuration is kept")
            until(lambda: "reload_failed" in ctl(data, "status"), "status tells it")
            check("tls." in ctl(data, "reload", fails=True), "the answer names the file")
            equal(shown_certificate(node.port), first, "the certificate")
            check("alice" not in ctl(data, "users"), "half of a reload is in force")
            equal(ctl(data, "health"), "ok\n")
            project(place, {**files, **second})
            node.wait_for_log("reload: 1 users")
            until(lambda: "reload_failed" not in ctl(data, "status"), "the failure is over")
            check(shown_certificate(node.port) != first, "the old certificate is shown")
            equal(node.logged("needs a restart"), [], "keys of the environment stay")
            project(place, {**second, "users": ""})
            node.wait_for_log("users is empty now")
            elapse(2)
            check("alice" in ctl(data, "users"), "an emptied file was reloaded")


@OWN
def test_without_watching_only_a_command_reloads():
    with folder() as place:
        project(place, {"toml": ""})
        with Node(arguments=("--config", f"{place}/toml", "--data", f"{place}/d", "--port", "0"),
                  env={"node.watch_files": "false"}) as node:
            project(place, {"toml": '[node]\nzone = "b"\n[mqtt]\nreceive_maximum = 77\n'})
            elapse(3)
            check(node.client().connack.properties[0x21] != 77, "it has reloaded")
            check('needs a restart: [node] zone = "b"' in ctl(f"{place}/d", "reload"), "answer")
            equal(node.client().connack.properties[0x21], 77, "Receive Maximum")


@OWN
def test_ctl_finds_its_node_and_pipes_a_backup():
    with folder() as place:
        project(place, {"toml": f'[node]\ndata_dir = "{place}/{{name}}"\n'})
        variables = {"SKALD_CONFIG": f"{place}/toml", "SKALD_NODE__NAME": "one"}
        equal(skald("ctl", "health", "--live", **variables).returncode, 1, "without a node")
        check(b"SKALD_CONFIG" in skald("ctl", "health").stderr, "without a hint where it is")
        with Node(as_configured=True, environment={**os.environ, **variables}) as node:
            equal(node.logged("SKALD_CONFIG"), [], "warnings")
            equal(skald("ctl", "health", **variables).stdout, b"ok\n")
            equal(skald("ctl", "publish", "a", "kept", "--retain", SKALD_CONFIG=f"{place}/none",
                        SKALD_NODE__DATA_DIR=f"{place}/one").returncode, 0, "by the directory")
            project(place, {"toml": "[cluster]\nseed_endpoints = [\n" +
                            Path(place, "toml").read_text("utf-8") + "lops = 1\nzone = b\n"})
            equal(skald("ctl", "health", **variables).stdout, b"ok\n", "with a mistake in the file")
            backup = skald("ctl", "backup", "-", **variables)
            check(f" {len(backup.stdout)} bytes".encode() in backup.stderr, backup.stderr)
        Path(place, "backup").write_bytes(backup.stdout)
        with Node(arguments=("--port", "0", "--data", f"{place}/two",
                             "--restore", f"{place}/backup")) as node:
            equal(node.subscriber("a").next().payload, b"kept", "after the restore")


@OWN
def test_an_open_listener_without_users_refuses_strangers_and_says_what_to_do():
    with folder() as place, Node(arguments=("--data", place), env={
            "listener.bind": "0.0.0.0", "listener.port": 0, "listener.proxy": "true"}) as node:
        node.wait_for_log("skald ctl user add NAME")
        for login in ({}, {"user_name": "anybody", "password": "anything"}):
            client = node.socket()
            client.send(b"PROXY TCP4 192.0.2.7 192.0.2.1 4711 1883\r\n", connect("far", **login))
            check(client.next().reason in (0x86, 0x87), f"a stranger gets in with {login}")


if __name__ == "__main__":
    sys.exit(main(globals()))
