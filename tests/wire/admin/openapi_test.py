"""Clients that are generated from the node's own OpenAPI document call every operation, in a
cluster of three nodes, and schemathesis compares the answers to its requests with that document.
`./dev api-client` installs the tools and runs this."""
import importlib
import os
import pathlib
import sys

from tests.wire.admin.api_site import Site
from tests.wire.admin.generated_clients import TOOLS, Python, TypeScript, run_tool
from tests.wire.admin.neighbours import populate
from tests.wire.harness import OWN, Skip, main, memory
from tests.wire.messages import KEPT
from tools.testbed import READY, check, equal, until
from tools.testbed.packets import puback, publish, subscribe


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
    for name, count in (("users", 3), ("roles", 1), ("tenants", 2), ("tokens", 4), ("bans", 1),
                        ("bridges", 0), ("sinks", 0)):
        equal(len(getattr(api.call(name), name)), count, name)
    check(api.call("usage").budgets, "budgets")
    check(api.call("versions").nodes[0].version, "a version")
    api.refused("sink", name="none")
    api.refused("sink_backfill", name="none", since="1h")
    api.command("unban", kind="client", name="a")
    for verb in ("adopt", "disown"):
        api.command(f"user_{verb}", name="shop/bob")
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
        for verb, more in (("add", {**keys, "paused": True}), ("set", {"retry_max_s": 5}),
                           ("resume", {}), ("pause", {}), ("remove", {})):
            equal(len(api.call(f"{noun}_{verb}", name="n", **more).differences), 1, verb)
            equal(len(api.call("definitions").definitions), int(verb != "remove"), verb)
            for one in api.call("definitions").definitions if verb == "set" else ():
                values = {key.name: key.value for key in one.keys}
                equal(repr((values["retry_max_s"], values["paused"])), "([5], [True])")
        check(api.call("keys", kind=noun).keys, "its keys")


def keep(api):
    """Streams, receipts, and single messages of a queue."""
    api.command("stream_add", name="past", filter_="past")
    api.command("stream_set", name="past", max_age_s=86400)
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
    batch = [{"topic": "home/b", "payload": "bW9yZQ==", "encoding": "base64"}]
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
    api.command("limit", name="TotalConnections", value=1000)
    equal([one.name for one in api.call("limits").limits], ["TotalConnections"], "changed limits")
    api.command("limit", name="TotalConnections")
    api.command("balancer", balancer="inbox.range_leader", on=False)
    api.command("tune", balancer="inbox.range_split", setting="max_ranges", value=32)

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


def cluster_of_three():
    if not os.path.exists(TOOLS):
        raise Skip("the tools are missing: ./dev api-client installs them")
    return Site(3)


def client_of(kind, site):
    return kind(site.folder.name, site.apis[0].document(), f"http://127.0.0.1:{site.apis[0].admin}",
                site.tokens["operate"])


def call_every_operation(api, site):
    ask(api, site.node)
    keep(api)
    watch(api)
    steer(api, site)
    manage(api)
    equal({"/api/" + name.replace("_", "-") for name in api.called}, set(api.document["paths"]))


@OWN
@memory(400)
def test_a_client_for_python_calls_every_operation():
    with cluster_of_three() as site:
        importlib.import_module("openapi_spec_validator").validate(site.api.document())
        api = client_of(Python, site)
        reader = site.node.subscriber(("bytes", 0))
        api.publish_bytes(b"\0\xff", topic="bytes")
        check(reader.receive().endswith(b"\0\xff"), "a binary body")
        call_every_operation(api, site)


@OWN
@memory(800)
def test_a_client_for_typescript_calls_every_operation():
    with cluster_of_three() as site, client_of(TypeScript, site) as api:
        call_every_operation(api, site)
        api.check_types()


@OWN
@memory(800)
def test_schemathesis_finds_no_answer_that_differs_from_its_declaration():
    checks = ("not_a_server_error,status_code_conformance,content_type_conformance,"
              "response_headers_conformance,response_schema_conformance")
    with cluster_of_three() as site:
        for tenant in ("shop", "default"):
            populate(site, tenant, "mine")
        for method in ("GET", "POST"):  # the queries first, while there is something to show
            said = run_tool(
                site.folder.name, "schemathesis", "run",
                f"http://127.0.0.1:{site.api.admin}/api/openapi.json", "--checks", checks,
                "--header", f"Authorization: Bearer {site.tokens['operate']}",
                "--include-method", method, "--exclude-path", "/api/messages",  # it never ends
                "--phases", "examples,coverage,fuzzing", "--request-timeout", "30",
                "--max-examples", os.environ.get("SKALD_EXAMPLES", "20"),
                "--suppress-health-check", "all", "--continue-on-failure",
                SCHEMATHESIS_HOOKS=str(pathlib.Path(__file__).with_name("schemathesis_hooks.py")))
            print(said[said.rindex("SUMMARY"):])


if __name__ == "__main__":
    if os.path.exists(TOOLS) and os.path.realpath(sys.prefix) != os.path.realpath(TOOLS):
        python = os.path.join(TOOLS, "bin", "python3")  # it has the packages that the client needs
        os.execv(python, [python, *sys.orig_argv[1:]])
    sys.exit(main(globals()))
