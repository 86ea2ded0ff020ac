"""A node whose listeners have pre-shared keys, and a client that has one."""
import os
import pathlib
import socket
import subprocess

from tests.wire.harness import have
from tools.testbed import Client, Configured, equal, free_ports, until
from tools.testbed.packets import connect

KEY = "0123456789abcdef"
HEX = KEY.encode().hex()
AS_USER = 'user_from = "psk_identity"\n'


def rsa_certificate(place):
    """The setting for a certificate with which RSA-PSK works."""
    file = f"{place}/rsa.pem"
    subprocess.run([have("openssl"), "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj",
                    "/CN=localhost", "-days", "99", "-keyout", file, "-out", file], check=True,
                   capture_output=True)
    return f'certificate_file = "{file}"\n'


class Keyed(Configured):
    """`port` is plain MQTT. `keyed` has those of `listeners`, which share the file `keys`."""

    def __init__(self, *listeners, keys=f"meter:{HEX}\n", rest="", written="hex"):
        self.keyed, self.helpers = free_ports(len(listeners)), []
        config = '[[listener]]\nport = 0\nbind = "127.0.0.1"\n' + "".join(
            f'[[listener]]\nport = {port}\nbind = "127.0.0.1"\npsk_file = "KEYS"\n'
            f'psk_format = "{written}"\n' + ("" if "protocol" in one else 'protocol = "tls"\n')
            + f"{one}\n" for port, one in zip(self.keyed, listeners))
        super().__init__(config + rest, data=True, files={"keys": keys})
        until(lambda: len(self.logged("listens on")) > len(listeners), "all listeners")
        self.port = self.ports["MQTT"]

    def write(self, config, keys=""):
        self.write_keys(keys)
        super().write(config.replace("KEYS", self.path("keys")))

    def write_keys(self, keys):
        pathlib.Path(self.path("keys.new")).write_text(keys, "utf-8")
        os.chmod(self.path("keys.new"), 0o600)
        os.replace(self.path("keys.new"), self.path("keys"))

    def handshake(self, *options, identity="meter", key=HEX, port=None):
        """A client through `openssl s_client`; None if its handshake fails."""
        ours, theirs = socket.socketpair()
        with theirs:
            helper = subprocess.Popen(
                [have("openssl"), "s_client", "-brief", "-nocommands", "-connect",
                 f"127.0.0.1:{port or self.keyed[0]}", *options,
                 *(["-psk_identity", identity, "-psk", key] if key else [])],
                stdin=theirs, stdout=theirs, stderr=subprocess.PIPE)
        self.helpers.append((helper, ours))
        if not any(b"CONNECTION ESTABLISHED" in line for line in helper.stderr):
            return None
        client = Client.__new__(Client)
        client.version, client.data, client.ended, client.socket = 5, bytearray(), False, ours
        return client

    def device(self, *options, name="", **how):
        client = self.handshake(*options, **how)
        equal(client and client.ask(connect(name)).reason, 0, f"CONNACK with {options}")
        return client

    def __exit__(self, *error):
        for helper, ours in self.helpers:
            helper.kill()
            helper.communicate()
            ours.close()
        super().__exit__(*error)
