"""A certificate that cannot serve never takes effect, wherever the configuration names one."""

import itertools
import shutil
import socket
import ssl

from tests.wire.admin.problem_scenes import Witness
from tests.wire.certificates import KEY, Authority
from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import (
    Configured,
    check,
    ctl,
    equal,
    free_ports,
    output,
    read_file,
    run,
    until,
)

RSA = ("-newkey", "rsa:2048", "-nodes")
NAMES = "DNS:localhost,DNS:node.skald"
SERVERS = ("tls", "wss", "admin", "cluster")
SINKS = {
    "http": 'url = "https://{}"',
    "influxdb": 'url = "https://{}/write?db=a"',
    "postgresql": 'url = "postgresql://{}/a"',
    "kafka": 'url = "kafkas://{}"\ntopic = "a"',
}
USERS = (*SERVERS, "bridge", *SINKS)
MISMATCH = "holds no private key that matches the certificate"


class Paired(Configured):
    """Each of USERS has a certificate and a key in files of its own."""

    def __init__(self, authority, pair):
        self.authority, self.place = authority, authority.place
        self.served = dict(zip(SERVERS, free_ports(len(SERVERS)), strict=True))
        nobody = f"127.0.0.1:{free_ports(1)[0]}"
        tables = {
            "tls": '[[listener]]\nprotocol = "tls"',
            "wss": '[[listener]]\nprotocol = "wss"',
            "admin": "[admin]",
            "cluster": f'[cluster]\nenv = "Test"\nauthority_file = "{authority.file}"\n'
            f'host = "127.0.0.1"\nseed_endpoints = ["127.0.0.1:{self.served["cluster"]}"]',
            "bridge": f'[[bridge]]\nname = "far"\naddresses = ["{nobody}"]\n'
            'topics = ["a"]\ntls = true',
        }
        for kind, keys in SINKS.items():
            tables[kind] = f'[[sink]]\nname = "{kind}"\ntype = "{kind}"\nfilter = "a"\n'
            tables[kind] += keys.format(nobody)
        config = f'[node]\nname = "node1"\ndata_dir = "{self.path("data")}"\n'
        for user, table in tables.items():
            self.install(user, *pair)
            config += f'{table}\ncertificate_file = "{self.path(user)}.pem"\n'
            config += f'key_file = "{self.path(user)}.key"\n'
            if user in SERVERS:
                config += f'bind = "127.0.0.1"\nport = {self.served[user]}\n'
        super().__init__(config, place=self.place)
        until(lambda: run("ctl", "--data", self.data, "health")[0] == 0, "the node answers")

    def install(self, user, certificate, key):
        shutil.copy(certificate, f"{self.path(user)}.pem")
        shutil.copy(key, f"{self.path(user)}.key")

    def shows(self, user, certificate):
        """Whether a handshake succeeds, and brings this certificate."""
        context = ssl.create_default_context(cafile=self.authority.file)
        with (
            socket.create_connection(("127.0.0.1", self.served[user]), 60) as plain,
            context.wrap_socket(plain, server_hostname="localhost") as link,
        ):
            return link.getpeercert(True) == ssl.PEM_cert_to_DER_cert(read_file(certificate))

    def refuses(self, user, why, in_force):
        said = ctl(self.data, "reload", fails=True)
        check(why in said and f"{self.path(user)}." in said, f"{user}: {said}")
        check(user not in SERVERS or self.shows(user, in_force), f"{user} has lost its files")

    def does_not_start(self, user, why):
        for words in (("--check",), ()):
            said = output("node", "--config", self.config, *words, fails=True, cwd=self.place)
            check(why in said and f"{self.path(user)}." in said, f"{user} {words}: {said}")


def sign(authority, file, new_key=KEY, names=NAMES):
    return authority.sign(r"Test\/node1", names, file=file, new_key=new_key)


@slow
@OWN
def test_a_certificate_waits_for_its_key():
    with folder() as place:
        authority = Authority(place)
        rsa, ec = sign(authority, "rsa", RSA), sign(authority, "ec")
        with Paired(authority, rsa) as node:
            for user in USERS:
                for old, new in itertools.pairwise((rsa, ec, sign(authority, "next"), rsa)):
                    node.install(user, new[0], old[1])
                    node.refuses(user, MISMATCH, old[0])
                    node.does_not_start(user, MISMATCH)
                    node.install(user, *new)
                    ctl(node.data, "reload")
                    if user in SERVERS:
                        until(lambda u=user, n=new: node.shows(u, n[0]), f"{user} has renewed")


@OWN
def test_the_problem_lasts_until_the_key_arrives():
    with folder() as place:
        authority = Authority(place)
        old, new = sign(authority, "rsa", RSA), sign(authority, "ec")
        with Paired(authority, old) as node:
            shutil.copy(new[0], node.path("cluster.pem"))
            node.wait_for_log(MISMATCH)
            Witness(node.data).sees(reload_failed=f".*cluster.key: {MISMATCH}")
            check(node.shows("cluster", old[0]), "the old certificate")
            shutil.copy(new[1], node.path("cluster.key"))
            Witness(node.data).sees_none("reload_failed")
            until(lambda: node.shows("cluster", new[0]), "the new certificate")


@slow
@OWN
def test_a_pair_that_fails_every_handshake_is_refused():
    with folder() as place:
        authority = Authority(place)
        good = sign(authority, "good")
        odd = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:secp256k1", "-nodes")
        # The text of the names is a line of OpenSSL's extensions, so that more can follow.
        of_client = sign(authority, "client", names=f"{NAMES}\nextendedKeyUsage=clientAuth")
        of_server = sign(authority, "server", names=f"{NAMES}\nextendedKeyUsage=serverAuth")
        cases = (
            (SERVERS, sign(authority, "odd", odd), "of a kind that usual peers lack"),
            (SERVERS, of_client, "certificate purpose"),
            (["cluster"], of_server, "certificate purpose"),
            (["cluster"], sign(authority, "named", names="DNS:localhost"), "hostname mismatch"),
        )
        with Paired(authority, good) as node:
            for users, pair, why in cases:
                for user in users:
                    node.install(user, *pair)
                    node.refuses(user, why, good[0])
                    code, _, said = run("node", "--check", "--config", node.config)
                    equal((code, why in said), (int(user == "cluster"), True), said)
                    node.install(user, *good)
        # An installation whose devices manage with such a certificate goes on.
        node.install("tls", *of_client)
        node.start()
        with node:
            node.wait_for_log("warning.*tls.pem: a trial handshake")
            node.hang_up()


@slow
@OWN
def test_nobody_is_asked_for_the_password_of_a_key():
    """At a terminal, the question would stop the node."""
    with folder() as place:
        authority = Authority(place)
        good = sign(authority, "good")
        locked = sign(authority, "locked", (*KEY[:-1], "-passout", "pass:secret"))
        with Paired(authority, good) as node:
            for user in SERVERS:
                node.install(user, *locked)
                node.refuses(user, "unencrypted", good[0])
                node.install(user, *good)
            # Libraries of sinks can take the password from `url` or `properties`.
            node.install("kafka", *locked)
            ctl(node.data, "reload")
        equal(node.logged("pass phrase"), [])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
