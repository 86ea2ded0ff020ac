"""A node with the HTTP API, and requests to it."""
import contextlib
import http.client
import json
import re
import socket
import ssl
import urllib.parse

from tests.wire.certificates import Authority
from tests.wire.harness import folder
from tools.testbed import Configured, check, equal, free_ports, skald, until
from tools.testbed.client import Client
from tools.testbed.network import address_of
from tools.testbed.packets import connect

SAMPLES = {"id": "nobody", "topic": "a/b", "filter": "a/#", "level": "info", "balancer": "x",
           "on": True, "store": "dist", "range": "1" * 16, "node": "1" * 16, "conf_ver": 1,
           "boundary_ver": 1, "entry": 1, "name": "MaximumQoS", "lines": '{"name": "a"}',
           "rules": "allow all #", "role": "read", "kind": "user", "action": "publish",
           "toml": "", "since": "1h", "number": 1,
           "client": "nobody", "messages": [{"topic": "a/b"}]}


def make_token(name, role, *options):
    """What `skald token` prints: the secret, and the entry for the configuration."""
    made = skald("token", "--role", role, name, *options)
    equal(made.returncode, 0, made.stderr)
    return made.stdout.strip(), re.search(r'tokens = \["(.+)"\]', made.stderr).group(1)


class Served(Configured):
    """A node with an API, and a token of each role. `admin`: more lines of that section; `trust`:
    an SSL context, with which this speaks HTTPS."""

    def __init__(self, more="", wait=True, admin="", trust=None, **options):
        self.more = more  # of the configuration
        self.more_admin, self.trust = admin, trust
        self.reader_token, reader = make_token("grafana", "read")
        self.watcher_token, self.watcher_entry = make_token("support", "watch")
        self.token, operator = make_token("ops", "operate")
        self.reader_entry, self.operator_entry = reader, operator
        super().__init__([reader, self.watcher_entry, operator], wait=wait, **options)
        until(lambda: self.answers(200 if wait else 503), "the node answers")

    def answers(self, status):
        try:
            return self.raw("GET", "/readyz")[0] == status
        except ConnectionRefusedError:
            return False

    def write(self, tokens):
        super().write(f"[[listener]]\nport = 0\n[mqtt]\nallow_anonymous = true\n[admin]\n"
                      f"port = {self.admin}\nsys_interval_s = 0\ntokens = {json.dumps(tokens)}\n"
                      f"{self.more_admin}[node]\ndata_dir = {json.dumps(self.data)}\n{self.more}")

    def ask(self, operation, **parameters):
        status, answer = self.call("GET", operation, self.watcher_token, **parameters)
        equal(status, 200, f"{operation}: {answer}")
        return answer

    def command(self, operation, **parameters):
        return self.call("POST", operation, self.token, **parameters)


def referred(document, schema):
    """The schema itself, if it is a reference."""
    schema = schema.get("allOf", [schema])[0]
    return document["components"]["schemas"][schema["$ref"].split("/")[-1]] \
        if "$ref" in schema else schema


def parameters_of(document, name):
    """The schema of each parameter of this operation, by its name."""
    (about,) = document["paths"][f"/api/{name}"].values()
    if "requestBody" in about:
        return about["requestBody"]["content"]["application/json"]["schema"]["properties"]
    return {one["name"]: one.get("content", {}).get("application/json", one)["schema"]
            for one in about["parameters"]}


def operations(document):
    """(id, method, sample parameters) of each."""
    for path, methods in document["paths"].items():
        for method, about in methods.items():
            equal(path, "/api/" + about["operationId"], "path")
            if method == "get":
                required = [one["name"] for one in about["parameters"] if one["required"]]
            else:
                body = about["requestBody"]["content"]["application/json"]["schema"]
                required = body.get("required", [])
            samples = {**SAMPLES, "name": "-"} if path == "/api/may" else SAMPLES  # anonymous
            if path == "/api/keys":
                samples = {"kind": "sink"}
            yield about["operationId"], method.upper(), {name: samples[name] for name in required}


class Stream:
    """Messages on topics, as they come."""

    def __init__(self, broker, pattern, token=None, **more):
        self.link = broker.link()
        query = urllib.parse.urlencode({"filter": pattern, **more})
        self.link.request("GET", "/api/messages?" + query,
                          headers={"Authorization": f"Bearer {token or broker.watcher_token}"})
        self.answer = self.link.getresponse()
        self.status = self.answer.status

    def event(self):
        """(kind, data) of the next one."""
        kind = ""
        while True:
            line = self.answer.readline().decode()
            check(line, "the stream has ended")
            if line.startswith("event: "):
                kind = line[7:].strip()
            if line.startswith("data: "):
                return kind, json.loads(line[6:])

    def close(self):
        self.answer.close()
        self.link.close()


def send(port, data):
    """What the node answers to these bytes; empty if it just closes."""
    with socket.create_connection(("127.0.0.1", port), timeout=20) as link:
        with contextlib.suppress(OSError):  # it may close before all is sent
            link.sendall(data)
        got = b""
        with contextlib.suppress(OSError):
            while piece := link.recv(65536):
                got += piece
        return got


class Secure(Served):
    """A node whose admin port speaks HTTPS."""

    def __init__(self, bind="127.0.0.1"):
        self.papers = folder()
        self.authority = Authority(self.papers.name)
        self.sign()
        certificate, key = (self.authority.path(f"served.{end}") for end in ("pem", "key"))
        super().__init__(admin=f'bind = "{bind}"\ncertificate_file = "{certificate}"\n'
                               f'key_file = "{key}"\n',
                         trust=ssl.create_default_context(cafile=self.authority.file))

    def sign(self, **options):
        alternative = f"DNS:localhost,IP:127.0.0.1,IP:{address_of(0)}"
        self.authority.sign("admin", alternative, file="served", **options)

    def plain(self, host="127.0.0.1", path="/livez"):
        """Status and text of an answer to plain HTTP."""
        link = http.client.HTTPConnection(host, self.admin, timeout=20)
        try:
            link.request("GET", path)
            answer = link.getresponse()
            return answer.status, answer.read().decode()
        finally:
            link.close()


def refuse(node, name, user_name):
    client = node.socket()
    check(client.ask(connect(name, user_name=user_name, password="wrong")).reason >= 0x80, name)
    client.expect_end()


def with_client_certificates(place):
    """A node with a second listener, and a client that has shown a certificate of 10 days there."""
    authority, port = Authority(place), free_ports(1)[0]
    certificate, key = authority.sign("localhost")
    broker = Served(f"[[listener]]\nport = {port}\nprotocol = 'tls'\n"
                    f"certificate_file = {json.dumps(certificate)}\nkey_file = {json.dumps(key)}\n"
                    f"client_certificate = 'required'\n"
                    f"client_ca_file = {json.dumps(authority.file)}\n")
    context = ssl.create_default_context(cafile=authority.file)
    context.load_cert_chain(*authority.sign("Zähler 7", days=10))
    client = Client(port)
    client.socket = context.wrap_socket(client.socket, server_hostname="localhost")
    broker.clients.append(client)
    equal(client.ask(connect("secure")).reason, 0)
    return broker
