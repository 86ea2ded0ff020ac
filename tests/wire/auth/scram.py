"""A client's side of SCRAM."""
import base64
import functools
import hashlib
import hmac
import os

from tests.wire.auth.guarded import passwd
from tools.testbed import check, equal
from tools.testbed.packets import frame, prop

METHOD = "SCRAM-SHA-256"
CONTINUE, AGAIN = 0x18, 0x19
pbkdf2 = functools.cache(hashlib.pbkdf2_hmac)  # a client remembers its salted password


@functools.cache
def entry(name, password="sesame"):
    code, out, error = passwd(name, "--scram", password=password)
    equal((code, error), (0, ""), "skald passwd --scram")
    check('password = "SCRAM-SHA-256$15000:' in out, out)
    return out + "\n"


def auth(reason, data=None, method=METHOD):
    properties = prop(0x15, method) + (prop(0x16, data) if data is not None else b"")
    return frame(0xF0, bytes([reason, len(properties)]) + properties)


class Exchange:
    """A client's side of RFC 5802."""

    def __init__(self, name="bob", password="sesame"):
        self.password = password.encode()
        self.nonce = base64.b64encode(os.urandom(18)).decode()
        self.bare = f"n={name},r={self.nonce}"

    def first(self):
        return ("n,," + self.bare).encode()

    def last(self, challenge):
        challenge = challenge.decode()
        fields = dict(part.split("=", 1) for part in challenge.split(","))
        check(fields["r"].startswith(self.nonce), "the server's nonce")
        salted = pbkdf2("sha256", self.password, base64.b64decode(fields["s"]), int(fields["i"]))
        key = hmac.digest(salted, b"Client Key", "sha256")
        text = f"c=biws,r={fields['r']}"
        signed = f"{self.bare},{challenge},{text}".encode()
        signature = hmac.digest(hashlib.sha256(key).digest(), signed, "sha256")
        proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature))).decode()
        server = hmac.digest(hmac.digest(salted, b"Server Key", "sha256"), signed, "sha256")
        self.verifier = b"v=" + base64.b64encode(server)
        return f"{text},p={proof}".encode()
