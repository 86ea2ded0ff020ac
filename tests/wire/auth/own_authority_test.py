"""A file of authorities replaces those of the system, for every connection that Skald makes.

Skald runs in a mount namespace, in which the system trusts an authority of the test.
"""

import http.server
import os
import pathlib
import queue
import shutil
import socketserver
import ssl
import struct
import subprocess
import threading

from tests.wire.admin.persons import ISSUER
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import LONG, Configured, Node, Skip, check, equal, free_ports, run
from tools.testbed.packets import connect, publish


def greet_as_postgresql(link):
    link.recv(8)
    link.sendall(b"S")


def greet_as_mariadb(link):
    """Offers protocol 4.1 and TLS, and reads the client's request for TLS."""
    hello = b"\x0a10.11.0\0" + struct.pack("<I9sHBHHB10x13s", 1, b"x" * 8, 0x8A09, 45, 2, 0, 0, b"")
    link.sendall(struct.pack("<I", len(hello)) + hello)
    link.recv(36)


class Far(socketserver.ThreadingTCPServer):
    """A server that only shakes hands. `trusted` tells of each client whether it went on."""

    def __init__(self, pair, greet=None):
        super().__init__(("127.0.0.1", 0), None)
        self.address, self.greet = f"127.0.0.1:{self.server_address[1]}", greet
        self.trusted = queue.Queue()
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.maximum_version = ssl.TLSVersion.TLSv1_2  # the client cannot leave early
        self.context.load_cert_chain(*pair)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, request, _address):
        if self.greet:
            self.greet(request)
        try:
            with self.context.wrap_socket(request, server_side=True) as link:
                self.talk(link)
                link.unwrap()  # otherwise OpenSSL forgets the session
        except ssl.SSLError as error:
            if "ALERT" in str(error):
                self.trusted.put(False)
        except OSError:
            pass  # the node has stopped

    def talk(self, link):
        # MariaDB's library may judge the certificate only after the handshake.
        self.trusted.put(self.greet is not greet_as_mariadb or link.recv(1) != b"")

    def __exit__(self, *error):
        self.shutdown()
        super().__exit__(*error)


class Accepting(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.trusted.put(True)
        self.wfile.write(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")


class Web(Far):
    """Takes one request on each connection."""

    def talk(self, link):
        Accepting(link, None, self)


class Machine:
    """`wrapper` runs a program for which `system` is the authority of the system."""

    def __init__(self, place):
        store = os.path.join(place, "store")
        os.mkdir(store)
        self.system, self.own = Authority(place, "system"), Authority(place, "own")
        self.public = self.system.sign("far", "IP:127.0.0.1,DNS:node.skald")
        bundle = shutil.copy(self.system.file, f"{store}/ca-certificates.crt")
        self.system.run("rehash", store)
        mount = 'mount --bind "$0" /etc/ssl/certs && exec "$@"'
        names = ("SSL_CERT_FILE", "CURL_CA_BUNDLE", "PGSSLROOTCERT")
        variables = (f"SSL_CERT_DIR={store}", "no_proxy=*", *(f"{one}={bundle}" for one in names))
        self.wrapper = ("unshare", "-rm", "sh", "-c", mount, store, "env", *variables)
        if subprocess.run([*self.wrapper, "true"], check=False).returncode != 0:
            raise Skip("no rights for a mount namespace")
        self.both = self.own.path("both.pem")
        with open(self.both, "wb") as file:
            subprocess.run(["cat", self.own.file, self.system.file], stdout=file, check=True)

    def node(self, config, **options):
        config = f"[[listener]]\nport = 0\n{config}\n"
        return Configured(config, data=True, wrapper=self.wrapper, **options)


def log_in(node):
    node.socket().send(connect("", 5, user_name="ann", password="secret"))


def send(node):
    node.client().send(publish("a", b'{"n": 1}'))


def sink(kind, url):
    return f'[[sink]]\nname = "s"\nfilter = "a"\ntype = "{kind}"\nurl = "{url}"\n'


LOGIN = '[auth]\nhttp_url = "https://{}/"\nhttp_remember_s = 0\n'
SQL = "sql_login = 'SELECT password FROM users WHERE name = ${{username}}'\n"
BRIDGE = '[[bridge]]\nname = "b"\ntopics = ["a"]\ntls = true\n'
OPERATORS = f'[admin]\n{ISSUER}login_jwks_url = "https://{{}}/"\n[auth]\n'
# The configuration, its key for the file, the cause of a connection, and the server's greeting.
CALLERS = (
    (LOGIN, "http_ca_file", log_in, None),
    ('[auth]\nhttp_rights_url = "https://{}/"\n', "http_ca_file", send, None),
    ('[auth]\ntoken_jwks_url = "https://{}/"\n', "http_ca_file", None, None),
    (OPERATORS, "http_ca_file", None, None),
    ('[auth]\nsql_url = "postgresql://a@{}/a"\n' + SQL, "sql_ca_file", log_in, greet_as_postgresql),
    (
        '[auth]\nsql_url = "mysql://a@{}/a?ssl-mode=required"\n' + SQL,
        "sql_ca_file",
        log_in,
        greet_as_mariadb,
    ),
    (BRIDGE + 'addresses = ["{}"]\n', "ca_file", None, None),
    (BRIDGE + 'addresses = ["wss://{}/mqtt"]\n', "ca_file", None, None),
    (sink("http", "https://{}/"), "ca_file", send, None),
    (sink("influxdb", "https://{}/write?db=a"), "ca_file", send, None),
    (sink("postgresql", "postgresql://{}/a"), "ca_file", send, greet_as_postgresql),
    (sink("kafka", "kafkas://{}") + 'topic = "a"\n', "ca_file", send, None),
)


@slow
@OWN
def test_services_databases_bridges_and_sinks():
    def trusts(config, cause, greet):
        with Far(machine.public, greet) as far, machine.node(config.format(far.address)) as node:
            if cause:
                cause(node)
            return far.trusted.get(timeout=LONG)

    with folder() as place:
        machine, wrong = Machine(place), {}
        for config, key, cause, greet in CALLERS:
            lines = ("", f'{key} = "{machine.own.file}"', f'{key} = "{machine.both}"')
            found = [trusts(config + line, cause, greet) for line in lines]
            if found != [True, False, True]:
                wrong[config] = found
        equal(wrong, {}, "trusted without a file, with another authority, and with its own")


@OWN
def test_an_authority_that_leaves_the_file_is_not_remembered():
    with folder() as place:
        machine, file = Machine(place), f"{place}/trusted.pem"
        for config, key, cause in (
            (sink("http", "https://{}/"), "ca_file", send),
            (LOGIN, "http_ca_file", log_in),
        ):
            shutil.copy(machine.both, file)
            with (
                Web(machine.public) as far,
                machine.node(f'{config.format(far.address)}{key} = "{file}"') as node,
            ):
                cause(node)
                equal(far.trusted.get(timeout=LONG), True, config)
                os.replace(shutil.copy(machine.own.file, f"{file}.new"), file)
                cause(node)
                equal(far.trusted.get(timeout=LONG), False, config)


@OWN
def test_ctl():
    with folder() as place:
        machine = Machine(place)
        for file, expected in (("", True), (machine.own.file, False), (machine.both, True)):
            with Far(machine.public) as far:
                words = ["--url", f"https://{far.address}", "--token", "t"]
                words += ["--ca-file", file] if file else []
                command = [*machine.wrapper, Node.program, "ctl", *words, "status"]
                subprocess.run(command, check=False, capture_output=True, timeout=LONG)
                equal(far.trusted.get(timeout=LONG), expected, file)


@OWN
def test_links_between_nodes():
    with folder() as place:
        machine = Machine(place)
        certificate, key = machine.own.sign(r"Test\/node1", "DNS:node.skald", file="node")
        for file, expected in ((machine.own.file, False), (machine.both, True)):
            with Far(machine.public) as far:
                config = (
                    f'[node]\nname = "node1"\n[cluster]\nenv = "Test"\nport = {free_ports(1)[0]}\n'
                    f'bind = "127.0.0.1"\nhost = "127.0.0.1"\nseed_endpoints = ["{far.address}"]\n'
                    f'certificate_file = "{certificate}"\nkey_file = "{key}"\n'
                    f'authority_file = "{file}"'
                )
                with machine.node(config, wait=False):
                    equal(far.trusted.get(timeout=LONG), expected, file)


@OWN
def test_check_names_a_missing_file_of_authorities():
    for table in (
        '[auth]\nhttp_url = "https://localhost/"\nhttp_ca_file',
        '[[bridge]]\nname = "b"\naddresses = ["h"]\ntls = true\ntopics = ["t"]\nca_file',
        '[[sink]]\nname = "s"\nfilter = "t"\ntype = "http"\nurl = "https://localhost/"\nca_file',
    ):
        with folder() as place:
            config = pathlib.Path(place, "node.toml")
            config.write_text(f'{table} = "mistyped.pem"\n')
            code, _, said = run("node", "--check", "--config", config)
            check(code == 0 and "mistyped.pem" in said, f"{table}: exit code {code}, {said}")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
