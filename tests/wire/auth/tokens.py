"""JSON Web Tokens, and a node that accepts them."""
import base64
import hashlib
import hmac
import json
import os
import subprocess

from tests.wire.auth.guarded import Guarded
from tests.wire.harness import have
from tools.testbed import write_file

SECRET = "a secret that has more than 32 bytes"


def encode(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def token(secret=SECRET, algorithm="HS256", header=None, **claims):
    head = encode((header or json.dumps({"alg": algorithm, "typ": "JWT"})).encode())
    text = head + "." + encode(json.dumps(claims).encode())
    if algorithm == "none":
        return text + "."
    digest = {"HS256": hashlib.sha256, "HS512": hashlib.sha512}[algorithm]
    return text + "." + encode(hmac.new(secret.encode(), text.encode(), digest).digest())


class Issued(Guarded):
    """A node that accepts tokens signed with a secret."""

    def __init__(self, config="", **files):
        super().__init__(config, **files)

    def write(self, config, secret=SECRET, **files):
        write_file(self.path("secret"), secret + "\n")
        super().write(f'[auth]\ntoken_file = "{self.path("secret")}"\nmax_failures_address = 0\n'
                      + config, **files)


class RsaKey:
    def __init__(self, place, name):
        self.name, self.file = name, os.path.join(place, name)
        self.openssl("genrsa", "-out", self.file, "2048")
        self.pem = self.openssl("rsa", "-in", self.file, "-pubout").decode()
        modulus = self.openssl("rsa", "-in", self.file, "-noout", "-modulus").decode().split("=")[1]
        self.jwk = {"kty": "RSA", "kid": name, "e": "AQAB", "n": encode(bytes.fromhex(modulus))}

    @staticmethod
    def openssl(*arguments, text=""):
        return subprocess.run([have("openssl"), *arguments], input=text.encode(), check=True,
                              capture_output=True).stdout

    def token(self, claims=None, **head):
        head = json.dumps({"alg": "RS256", "kid": self.name, **head})
        text = encode(head.encode()) + "." + encode(json.dumps(claims or {"sub": "bob"}).encode())
        return text + "." + encode(self.openssl("dgst", "-sha256", "-sign", self.file, text=text))
