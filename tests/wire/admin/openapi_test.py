"""A client that openapi-python-client makes from the node's own OpenAPI document calls every
operation, in a cluster of three nodes. `./dev api-client` installs the generator and runs this."""
import glob
import importlib
import json
import os
import subprocess
import sys

from tests.wire.admin.served import make_token
from tests.wire.clients.stock import BUILT
from tests.wire.harness import OWN, Skip, import_from, main, memory
from tests.wire.messages import KEPT
from tools.testbed import READY, Cluster, check, equal, free_ports, until
from tools.testbed.packets import puback, publish, subscribe

TOOLS = os.path.join(BUILT, "openapi")


def generate(document, place):
    """The package `made` in this folder. What the generator warns of is a fault of the document."""
    path = os.path.join(place, "openapi.json")
    with open(path, "wb") as file:
        file.write(document)
    tools = os.path.join(TOOLS, "bin")
    done = subprocess.run(
        [os.path.join(tools, "openapi-python-client"), "generate", "--path", path, "--meta", "none",
         "--output-path", os.path.join(place, "made"), "--fail-on-warning"], capture_output=True,
        text=True, check=False, env={**os.environ, "PATH": f"{tools}:{os.environ['PATH']}"})
    equal(done.returncode, 0, f"the generator: {done.stdout}{done.stderr}")


def unknown(model):
    """Names of members that the document does not have."""
    if isinstance(model, list):
        return [name for one in model for name in unknown(one)]
    found = list(getattr(model, "additional_properties", ()))
    for field in getattr(model, "__attrs_attrs__", ()):
        found += unknown(getattr(model, field.name))
    return found


class Api:
    """The generated client. Notes which operations it has called."""

    def __init__(self, place, url, token):
        import_from(place, "made")
        self.models = importlib.import_module("made.models")
        self.client = importlib.import_module("made").AuthenticatedClient(
            url, token, raise_on_unexpected_status=True, timeout=20)
        self.operations = {}
        for path in glob.glob(os.path.join(place, "made", "api", "*", "[a-z]*.py")):
            folder, name = path[:-3].split(os.sep)[-2:]
            self.operations[name] = importlib.import_module(f"made.api.{folder}.{name}")
        self.called = set()

    def call(self, name, /, **parameters):
        """The answer, of the type that the document promises."""
        self.called.add(name)
        title = name.title().replace("_", "")
        operation, body = self.operations[name], getattr(self.models, f"{title}Body", None)
        if body:
            parameters = {"body": body(**parameters)}
        answer = operation.sync_detailed(client=self.client, **parameters)
        kind = getattr(self.models, title, self.models.Done if body else None)
        if answer.status_code != 200:
            kind = self.models.Error
        check(isinstance(answer.parsed, kind), f"{name}: {answer}")
        equal(unknown(answer.parsed), [], f"{name}: not in the document")
        return answer.parsed

    def command(self, name, /, **parameters):
        done = self.call(name, **parameters)
        check(isinstance(done, self.models.Done), f"{name}: {done}")

    def refused(self, name, /, **parameters):
        error = self.call(name, **parameters)
        check(isinstance(error, self.models.Error), f"{name}: {error}")
        equal(error.error.code, "refused", name)

    def first_line(self, name, **parameters):
        """Of a stream, which sync_detailed() would read to its end."""
        self.called.add(name)
        request = self.operations[name]._get_kwargs(**parameters)
        with self.client.get_httpx_client().stream(**request) as stream:
            equal(stream.status_code, 200, name)
            return next(stream.iter_lines())


def ask(api, node):
    """Each question, about a client that is connected and one that is away."""
    subscriber = node.subscriber(("home/#", 1), name="reader")
    away = node.client("pager", clean=False, properties=KEPT)
    away.ask(subscribe(1, ("home/#", 1)))
    away.close()
    until(lambda: not api.call("client", id="pager").client[0].connected, "it is away", READY)
    publisher = node.client("publisher")
    publisher.exchange(publish("home/a", b"text", 1, 1, retain=True), puback(1))
    check(b"text" in subscriber.receive(), "the message")
    equal([one.name.id for one in api.call("clients", prefix="p").clients], ["pager", "publisher"])
    equal([one.payload for one in api.call("queue", id="pager").messages], ["text"], "queue")
    equal({one.client for one in api.call("route", topic="home/a").receivers}, {"reader", "pager"})
    equal([one.topic for one in api.call("retained", filter_="home/+").messages], ["home/a"])
    nodes = {one.name: one.id for one in api.call("status").nodes}
    equal(set(nodes), {"node1", "node2", "node3"}, "nodes")
    until(lambda: len(api.call("stats").nodes) == 3, "stats of all nodes", READY)
    check(api.call("actors", node=nodes["node2"]).actors, "actors of another node")
    check(len({one.node for one in api.call("balancers").balancers}) == 3, "balancers of all nodes")
    check(api.call("listeners").listeners, "listeners")
    check(api.call("busiest").clients and api.call("topics").topics, "traffic")
    equal([one.payload for one in api.call("latest", client_query="publisher").messages], ["text"])
    api.call("backups")
    api.call("sessions")
    api.call("waits")
    api.call("limits", tenant="default")
    api.call("trace", id="reader")
    check(api.first_line("messages", filter_="home/#"), "a stream")


def manage(api):
    """Users, roles, tenants, tokens and bans; and what else the page lists."""
    api.command("tenant_add", name="shop")
    api.command("role_set", name="wide", rules="allow all #")
    check(api.call("user_add", name="shop/bob", roles="wide").secrets[0].secret, "a secret")
    equal(api.call("user_change", name="shop/bob", password="sesame").secrets, [])
    equal(api.call("may", name="shop/bob", action="publish", topic="a").decision, "allowed")
    equal(api.call("login_test", name="shop/bob", password="sesame").ok, True)
    equal(api.call("meters").more, False)
    equal(api.call("denials").denials, [])
    equal(len(api.call("user_import", lines="a\nb", generate=True).secrets), 2)
    check(api.call("token_add", name="robot").secrets[0].secret, "a token")
    api.command("token_change", name="robot", role="watch")
    api.command("ban", kind="client", name="a", seconds=600)
    equal(api.call("kick", kind="tenant", name="shop").closed, 0)
    for name, count in (("users", 3), ("roles", 1), ("tenants", 2), ("tokens", 2), ("bans", 1),
                        ("bridges", 0), ("sinks", 0)):
        equal(len(getattr(api.call(name), name)), count, name)
    check(api.call("usage").budgets, "budgets")
    check(api.call("versions").nodes[0].version, "a version")
    api.refused("sink", name="none")
    api.refused("sink_backfill", name="none", since="1h")
    api.command("unban", kind="client", name="a")
    for noun, name in (("user", "shop/bob"), ("tenant", "shop")):
        for verb in ("disable", "enable", "delete"):
            api.command(f"{noun}_{verb}", name=name)
    api.command("role_delete", name="wide")
    api.command("token_delete", name="robot")
    define(api)


def define(api):
    equal(api.call("diff", toml=api.call("export").toml).differences, [])
    equal(api.call("apply", toml="").more, False)
    for noun, keys in (("sink", {"filter_": "a", "url": "http://localhost:1"}),
                       ("bridge", {"addresses": ["localhost:1"], "topics": ["a"]})):
        for verb, more in (("add", {**keys, "paused": "true"}), ("set", {"retry_max_s": "5"}),
                           ("resume", {}), ("pause", {}), ("remove", {})):
            equal(len(api.call(f"{noun}_{verb}", name="n", **more).differences), 1, verb)
            equal(len(api.call("definitions").definitions), int(verb != "remove"), verb)
        check(api.call("keys", kind=noun).keys, "its keys")


def keep(api):
    """Streams, receipts, and single messages of a queue."""
    api.command("stream_add", name="past", filter_="past")
    api.command("stream_set", name="past", max_age_s="1d")
    api.command("declare", name="work", filter_="past")
    api.command("publish", topic="past", payload="one", qos=1)
    until(lambda: api.call("streams").streams, "it is listed")
    equal([one.payload for one in api.call("history", filter_="past").messages], ["one"])
    api.command("publish", topic="past", payload="1.5", qos=1)
    equal(api.call("chart", filter_="past").series[0].points[0].mean, 1.5)
    for name in ("retry", "reject", "drop"):
        api.call(name, name="work", number=1)
    for name in ("stream_purge", "stream_delete"):
        api.command(name, name="past")
    api.command("undeclare", name="work")
    check(api.call("send", client="pager", topic="home/c", payload="x", id="c").receipts, "sent")
    check(api.call("receipt", client_query="pager", id="c").receipts, "its receipt")
    check(api.call("cancel", client="pager", id="c").receipts, "cancelled")
    check(api.call("send_many", clients=["pager"], topic="home/c", id="m").done, "to many")
    check(api.call("receipts", id="m").states, "their sum")
    api.call("cancel_all", id="m")


def watch(api):
    for name in ("problems", "journal", "timeline", "scrub", "confirm"):
        api.call(name)
    api.call("explain", kind="room_low")
    api.command("mute", kind="room_low")
    api.command("unmute", kind="room_low")


def steer(api, cluster):
    """Each command. Healthy ranges have nothing to skip: the refusal is typed, too."""
    api.command("publish", topic="home/b", payload="more", qos=1)
    batch = [api.models.PublishBatchBodyMessagesItem(topic="home/b", payload="more")]
    equal(api.call("publish_batch", messages=batch).published, 1)
    api.command("declare", name="jobs", filter_="jobs", max_bytes=2 << 30)
    api.command("publish", topic="jobs", payload="one", qos=1)
    until(lambda: [one.waiting for one in api.call("queues").queues] == [1], "it is listed")
    until(lambda: api.call("peek", name="jobs").messages, "its message")
    for name in ("requeue", "purge", "undeclare"):
        api.command(name, name="jobs")
    for name in ("subscribe", "unsubscribe"):
        api.command(name, id="reader", filter_="more/#")
    api.command("disconnect", id="reader")
    api.command("end", id="pager")
    api.call("erase", clients=["pager"], dry_run=True)
    api.call("end_sessions", offline="7d")
    api.call("clear", filter_="home/#", older="7d")
    api.call("tenant_purge", name="default", dry_run=True)
    api.command("log", level="info")
    api.command("limit", name="TotalConnections", value="1000")
    equal([one.name for one in api.call("limits").limits], ["TotalConnections"], "changed limits")
    api.command("limit", name="TotalConnections")
    api.command("balancer", balancer="inbox.range_leader", on=False)
    api.command("tune", balancer="inbox.range_split", setting="max_ranges", value="32")

    def led(store):
        return next(one for one in api.call("status").ranges if one.store == store)

    def about(one):
        return {"store": one.store, "range_": one.id, "conf_ver": one.conf_ver,
                "boundary_ver": one.boundary_ver}
    moved = led("inbox")
    other = next(one for one in moved.voters if one != moved.leader)
    api.command("transfer", **about(moved), node=other)
    until(lambda: led("inbox").leader == other, "another node leads it", READY)
    count = len(api.call("status").ranges)
    api.command("split", **about(led("inbox")))
    until(lambda: len(api.call("status").ranges) == count + 1, "one range more", READY)
    drained = next(one.id for one in api.call("status").nodes if one.name == "node3")
    api.call("may_stop", node=drained)
    api.command("level", to=api.call("status").level)
    api.command("reload")
    api.command("drain", node=drained, rate=10)
    check(any(one.drains for one in api.call("status").nodes), "a node is drained")
    api.command("drain", node=drained, on=False)
    one = led("dist")
    api.refused("skip", store=one.store, range_=one.id, entry=1)
    api.command("recover", store=one.store, range_=one.id)
    cluster.kill(2)
    until(lambda: not all(one.connected for one in api.call("status").nodes), "it is missed", READY)
    dead = next(one for one in api.call("status").nodes if one.name == "node3")
    api.command("remove", node=dead.id)


@OWN
@memory(400)
def test_a_generated_client_calls_every_operation():
    if not os.path.exists(TOOLS):
        raise Skip("no generator of clients is there: ./dev api-client installs it")
    token, entry = make_token("generated", "operate")
    port = free_ports(1)[0]
    with Cluster(start=False) as cluster:
        with open(cluster.config(0), "a", encoding="ascii") as file:
            file.write(f"[admin]\nport = {port}\ntokens = {json.dumps([entry])}\n")
        cluster.start_all()
        until(lambda: cluster.has_voters(3), "three voters", READY)
        url, place = f"http://127.0.0.1:{port}", cluster.folder.name
        with importlib.import_module("urllib.request").urlopen(url + "/api/openapi.json") as answer:
            document = answer.read()
        importlib.import_module("openapi_spec_validator").validate(json.loads(document))
        generate(document, place)
        api = Api(place, url, token)
        ask(api, cluster.nodes[0])
        keep(api)
        watch(api)
        steer(api, cluster)
        manage(api)
        equal(api.called, set(api.operations), "operations that were called")
        equal(len(api.called), len(json.loads(document)["paths"]), "operations of the document")


if __name__ == "__main__":
    if os.path.exists(TOOLS) and os.path.realpath(sys.prefix) != os.path.realpath(TOOLS):
        python = os.path.join(TOOLS, "bin", "python3")  # it has the packages that the client needs
        os.execv(python, [python, *sys.orig_argv[1:]])
    sys.exit(main(globals()))
