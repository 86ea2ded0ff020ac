"""Every operation of the HTTP API, by every kind of token, with each parameter at its greatest
size, beside a tenant that has many things of each kind. The operations and their bounds come from
the node's OpenAPI document. greatest_test.py checks the answers; `./dev bench operations` times
them.
"""
import collections
import concurrent.futures
import contextlib
import json
import resource
import threading

from tests.wire.admin.api_site import Site
from tests.wire.admin.neighbours import CONFINED, PRIVATE, populate
from tests.wire.admin.served import operations, parameters_of
from tests.wire.messages import leave
from tools.testbed import check, equal, until
from tools.testbed.packets import PUBACK, connect, prop, publish, subscribe

TENANT = "shop"
BODY_BYTES = 1 << 20
OF_THE_OPERATOR = ("[[sink]]\nname = 'out'\ntype = 'http'\nfilter = 'out'\n"
                   "url = 'http://127.0.0.1:1/'\n"
                   "[[bridge]]\nname = 'far'\naddresses = ['127.0.0.1:1']\ntopics = ['a out']\n"
                   "paused = true\n"
                   "[[role]]\nname = 'kept'\nrules = ['allow all a']\n"
                   "[auth]\ndefault_role = 'all'\n")
# With these an operation searches all that the tenant has, but leaves it for the next request.
SPARING = {
    "clear": {"filter": "+/nothing"}, "end-sessions": {"prefix": "nobody"},
    "erase": {"clients": ["nobody"], "filters": ["+/nothing"]}, "end": {"id": "nobody"},
    "kick": {"kind": "user", "name": "spare"}, "ban": {"kind": "user", "name": "spare"},
    "purge": {"name": "mine"}, "undeclare": {"name": "nothing"}, "stream-purge": {"name": "mine"},
    "stream-delete": {"name": "nothing"}, "user-change": {"name": "spare", "client_id": "x"},
    "user-disable": {"name": "locked"}, "user-delete": {"name": "nobody"},
    "receipts": {"id": "all", "prefix": "device"}, "cancel-all": {"id": "b"},
    "unsubscribe": {"id": "away", "filter": "more"},
    # That receipt is final, so nothing waits for it.
    "send": {"client": "away", "topic": "news/a", "id": "final"},
    "receipt": {"client": "away", "id": "final"}}
# These make the dry runs of an operator's commands get past their first check.
DRY = {"tenant": {"name": TENANT}, "role": {"name": "kept"}, "token": {"name": "own-read"},
       "sink": {"name": "out"}, "mute": {"kind": "sink_lags"}, "unmute": {"kind": "sink_lags"},
       "sink-add": {"name": "new", "filter": "a", "url": "http://127.0.0.1:1/"},
       "bridge-add": {"name": "new", "addresses": ["127.0.0.1:1"], "topics": ["a out"]},
       "bridge": {"name": "far"},
       "limit": {"tenant": TENANT, "name": "MaxSessionExpirySeconds", "value": "1"}}
FILTERS = ("filter", "filters", "topics")

# `beyond` is the limit that the refusal must name, or None if the parameter is within its bounds.
Request = collections.namedtuple("Request", "token name method key parameters beyond")


class Shop(Site):
    """One node. The tenant TENANT has `count` things of each kind; the others have a few."""

    def __init__(self, count):
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        super().__init__(1, OF_THE_OPERATOR)
        self.api.timeout, self.links = 60, threading.local()
        with contextlib.ExitStack() as on_error:
            on_error.push(self)
            for tenant, mark in (("rival", PRIVATE), ("default", PRIVATE), (TENANT, "mine")):
                populate(self, tenant, mark)
            self.kinds = dict(self.tokens)
            for role in ("read", "watch", "operate", "publish", "send"):
                self.kinds[f"{role} of {TENANT}"] = self.add(
                    "token", f"own-{role}", "--role", role, "--tenant", TENANT)
                if role not in self.kinds:
                    self.kinds[role] = self.add("token", role, "--role", role)
            self.fill(count, min(count, most // 2))
            on_error.pop_all()

    def request(self, method, name, token, parameters):
        """Status and text. Even a GET has a body, because a URL cannot be as long."""
        if not hasattr(self.links, "own"):
            self.links.own = self.api.link()
        link = self.links.own
        with contextlib.suppress(ConnectionError):  # a refusal may come before all is sent
            link.request(method, f"/api/{name}", json.dumps(parameters, separators=",:"),
                         {"Authorization": f"Bearer {token}", "Content-Type": "application/json"})
        answer = link.getresponse()
        if name == "messages" and answer.status == 200:
            answer.close()
            link.close()
            return 200, ""
        return answer.status, answer.read().decode()

    def command(self, name, parameters):
        status, text = self.request("POST", name, self.kinds[f"operate of {TENANT}"], parameters)
        equal(status, 200, f"{name}: {text[:300]}")
        return json.loads(text)

    def fill(self, count, connections):
        self.ctl("limit", TENANT, "TotalConnections", str(4 * count + 50))
        self.add("user", f"{TENANT}/spare")
        login = {"user_name": f"{TENANT}/fleet", "password": self.add("user", f"{TENANT}/fleet")}
        stored = {"properties": prop(0x11, 3600), **login}
        self.enrol("device", count, stored)
        wide = self.node.client("wide", **stored)
        for first in range(0, count, 500):
            wide.subscribe(*((f"wide/{i}", 1) for i in range(first, min(count, first + 500))))
        leave(wide)
        writer = self.node.client("writer", **login)
        for form, retain in (("kept/{}", True), ("news/{}", False), ("$delayed/3600/a/{}", False)):
            for first in range(0, count, 200):
                numbers = range(first, min(count, first + 200))
                writer.send(*(publish(form.format(i), json.dumps({"t": [i] * 100}).encode(), 1,
                                      i % 65535 + 1, retain=retain) for i in numbers))
                for _ in numbers:
                    equal(writer.next().type, PUBACK)
        self.command("send", SPARING["send"])
        self.command("cancel", SPARING["receipt"])
        page = {"more": True, "next": ""}
        while page["more"]:
            page = self.command("send-many", {"id": "all", "prefix": "device", "topic": "cmd/%c",
                                              "rate": 100_000, "after": page["next"]})
        for first in range(0, count, 500):
            lines = "\n".join(f"user{i}" for i in range(first, min(count, first + 500)))
            self.command("user-import", {"lines": lines, "generate": True})
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda one: self.command(*one), (one for i in range(count) for one in (
                ("declare", {"name": f"queue{i}", "filter": f"queue/{i}"}),
                ("stream-add", {"name": f"stream{i}", "filter": f"+/stream/{i}", "partitions": 1}),
                ("ban", {"kind": "client", "name": f"thief{i}"})))))
        self.enrol("guest", connections, login)  # last, because each ban reviews them all
        self.links = threading.local()  # the node closes idle connections

    def enrol(self, prefix, count, options):
        """Clients with one subscription each. Those with a persistent session then go away."""
        for first in range(0, count, 200):
            clients = {f"{prefix}{i}": self.node.socket()
                       for i in range(first, min(count, first + 200))}
            for name, client in clients.items():
                client.send(connect(name, **options), subscribe(1, (f"cmd/{name}", 1)))
            for client in clients.values():
                equal((client.next().reason, client.next().codes), (0, [1]))
                if "properties" in options:
                    client.close()

    def perform(self, one):
        """Status and text. It repeats a request that the node has asked to repeat."""
        def answer():
            status, text = self.request(one.method, one.name, self.kinds[one.token], one.parameters)
            return status not in (429, 503) and (status, text)
        return until(answer, f"an answer to {one.name}", 60)


def text_of(key, usual, size):
    """A text of `size` bytes that is valid, if the parameter has such long values at all."""
    if key == "lines":
        return "".join(f"{TENANT}/{i:0120}\n" for i in range(size // 126)).ljust(size, "\n")
    return ("+/" if key in FILTERS else "# " if key == "toml" else usual).ljust(size, "x")[:size]


def list_of(key, schema, count, size):
    """`count` items, whose texts have `size` bytes together."""
    sizes = [size // count + (i < size % count) for i in range(count)]
    texts = [text_of(key, f"{i:x}", one) for i, one in enumerate(sizes)]
    field = {"messages": "topic", "user_properties": "name"}.get(key)
    return [{field: text} for text in texts] if "$ref" in schema["items"] else texts


def values_of(key, schema, usual):
    """The greatest values of a parameter, and the smallest beyond its bounds with their limits."""
    if "oneOf" in schema:
        yield 2**63 - 1, None
    elif schema["type"] == "integer":
        yield schema.get("maximum", 2**63 - 1), None
        if "maximum" in schema:
            yield schema["maximum"] + 1, None if key == "limit" else schema["maximum"]
    elif schema["type"] == "array":
        count, size = schema["maxItems"], schema["x-maxBytes"]
        room = min(size, BODY_BYTES - 2000 - 15 * min(count, 40_000))
        yield list_of(key, schema, count, min(room, 1000 * count)), None
        yield list_of(key, schema, -(-room // 65535), room), None
        yield list_of(key, schema, count + 1, 0), count
        yield list_of(key, schema, 1, size + 1), size
    elif schema["type"] == "string" and "pattern" not in schema:
        size = schema["maxLength"]
        yield text_of(key, usual, size - 12_000 * (size == BODY_BYTES)), None
        yield text_of(key, usual, size + 1), size


def usual_parameters(name, sample, schemas):
    """A command reaches only TENANT. One that concerns the operator is a dry run."""
    if name not in CONFINED:
        if "dry_run" not in schemas:
            return sample
        return {**sample, **DRY.get(name, DRY.get(name.split("-")[0], {})), "dry_run": True}
    usual = SPARING.get(name, CONFINED[name])
    if "tenant" in schemas:
        return {**usual, "tenant": TENANT}
    return {key: f"{TENANT}/{value}" if key in ("name", "lines") else value
            for key, value in usual.items()}


def walk(site):
    """Yields each Request for the caller to perform. The last ones erase the tenant's things."""
    document = site.api.document()
    for name, method, sample in sorted(operations(document), key=lambda one: one[1]):
        schemas = parameters_of(document, name)
        check(name in CONFINED or method == "GET" or name == "diff" or "dry_run" in schemas, name)
        for token, secret in site.kinds.items():
            # The role is checked before the parameters, so this is never carried out.
            if site.request(method, name, secret, {"unknown": 1})[0] == 403:
                continue
            usual = usual_parameters(name, sample, schemas)
            yield Request(token, name, method, "", usual, None)
            for key, schema in schemas.items():
                if key == "toml" and name == "diff" and token != "read":
                    continue  # such a text takes seconds, and `apply` tries it for the operator
                for value, beyond in values_of(key, schema, usual.get(key, "")):
                    yield Request(token, name, method, key, {**usual, key: value}, beyond)
    for name in ("cancel-all", "kick", "end-sessions", "clear", "purge", "stream-purge", "erase"):
        whole = {"cancel-all": {"id": "all"}, "kick": {"kind": "user", "name": "fleet"}}
        yield Request(f"operate of {TENANT}", name, "POST", "all",
                      {**whole.get(name, CONFINED[name]), "yes": True}, None)
