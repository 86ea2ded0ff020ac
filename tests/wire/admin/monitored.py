"""A node whose metrics and $SYS topics a case reads."""
import re

from tools.testbed import Configured, check, equal, until
from tools.testbed.packets import connect

TENANTS = """
[auth]
default_role = "all"
max_failures_user = 0
max_failures_address = 0
[[user]]
name = "red/u"
password = "%s"
[[user]]
name = "blue/u"
password = "%s"
publish = ["free"]
subscribe = ["free", "$SYS/#"]
[tenant.blue]
TotalTransientSubscriptions = 2
"""


class Seen(Configured):
    """A node with its HTTP endpoint, and a configuration of its own."""

    timeout = 10

    def __init__(self, config="", loops=2, env=None, **options):
        super().__init__("[[listener]]\nport = 0\n" + config, loops,
                         {"admin.sys_interval_s": 1, **(env or {})}, admin=True, **options)

    def metrics(self):
        """{name{labels}: value}, after a check of the format."""
        values, typed = {}, set()
        for line in self.metrics_page().splitlines():
            if line.startswith("# TYPE "):
                typed.add(line.split()[2])
            if line.startswith("#"):
                continue
            found = re.fullmatch(r'([a-z_]+)(\{.*\})? (\S+)', line)
            check(found, f"a metric: {line!r}")
            name = re.sub("_(bucket|sum|count)$", "", found.group(1))
            check(name in typed or found.group(1) in typed, f"a type before {line!r}")
            values[found.group(1) + (found.group(2) or "")] = float(found.group(3))
        return values

    def metric(self, name):
        return self.metrics().get(name, 0)

    def until_metric(self, name, wanted):
        until(lambda: self.metric(name) == wanted, f"{name} is {wanted}: {self.metric(name)}")


def of(name, tenant="default", **labels):
    labels = {"tenant": tenant, **labels}
    return name + "{" + ",".join(f'{k}="{v}"' for k, v in labels.items()) + "}"


def values_of(client, wanted):
    """Values that come until `wanted(values)`: {topic: (payload, retain)}."""
    got = {}
    while not wanted(got):
        packet = client.next()
        equal(packet.type, 3)
        equal(packet.qos, 0, packet.topic)
        got[packet.topic] = (packet.payload.decode(), packet.retain)
    return got


def hashed():
    """`sesame` as `mosquitto_passwd` would hash it, cheaply."""
    import base64
    import hashlib
    salt = b"0123456789ab"
    key = hashlib.pbkdf2_hmac("sha512", b"sesame", salt, 101)
    return "$7$101$" + base64.b64encode(salt).decode() + "$" + base64.b64encode(key).decode()


def two_tenants(**options):
    return Seen(TENANTS % (hashed(), hashed()), **options)


def user(broker, name, client="", password="sesame", reason=0):
    one = broker.socket()
    one.send(connect(client, 5, user_name=name, password=password))
    equal(one.next().reason, reason, f"CONNACK for {name}")
    return one
