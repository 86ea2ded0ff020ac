"""Users that the cluster stores, and logins of their devices."""
import json
import pathlib

from tools.testbed import Configured, ask, ctl
from tools.testbed.packets import connect

COMMON_NAME = "AWS IoT Certificate"


def add(data, *words, noun="user"):
    """The generated secret."""
    return ask(data, noun, "add", *words)["secrets"][0]["secret"]


def reason(node, name=None, password=None, client="", version=5):
    """Of the CONNACK."""
    link = node.socket(version)
    got = link.ask(connect(client, version, user_name=name, password=password)).reason
    link.close()
    return got


def call(cluster, index, token, operation, **body):
    """Status and JSON; a POST if there is a body."""
    return cluster.endpoint(index).call("POST" if body else "GET", operation, token, **body)


def node_with(place, listener, more=""):
    return Configured(f'[node]\ndata_dir = "{place}/data"\n[auth]\nmax_failures_address = 0\n'
                      f"[[listener]]\nport = 0\n{listener}\n{more}", place=place)


def tls_listener(authority, user_from="fingerprint"):
    own, key = authority.sign("server")
    return (f'protocol = "tls"\ncertificate_file = "{own}"\nkey_file = "{key}"\n'
            f'client_certificate = "required"\nuser_from = "{user_from}"\n')


def import_users(data, users, *options, fails=False):
    file = pathlib.Path(data + ".jsonl")
    file.write_text("".join(json.dumps(one) + "\n" for one in users), encoding="utf-8")
    return ctl(data, "user", "import", str(file), *options, fails=fails)


def pem_of(pair):
    return pathlib.Path(pair[0]).read_text(encoding="ascii")
