"""API tokens for one tenant, and the role publish. See also tests/scripts/api."""
import concurrent.futures
import json
import re

from tests.wire.admin.api_site import Site, remote
from tests.wire.admin.neighbours import CONFINED, PRIVATE, attempt, populate, state_of
from tests.wire.admin.served import Stream, make_token, operations, parameters_of
from tests.wire.harness import OWN, main, slow
from tools.testbed import check, equal, skald, until
from tools.testbed.packets import puback, publish


def text_parameters(document, name):
    return [key for key, schema in parameters_of(document, name).items()
            if schema.get("type") == "string"]


def walk(site, token):
    document = site.api.document()
    methods = {name: method for name, method, _ in operations(document)}
    for name, method, sample in operations(document):
        if name not in CONFINED:
            equal(attempt(site, method, name, token, sample)[0], 403, f"{name} is not in CONFINED")
    for name, own in CONFINED.items():
        status, text = attempt(site, methods[name], name, token, own)
        equal(status, 200, f"{name}: {text}")
        if name == "keys":  # its help speaks of defaults
            equal(json.loads(text), site.ask(name, **own), "the same for all tokens")
            continue
        check(not re.search("rival|default(?![ _]role)", text), f"{name}: {text}")
    for name, own in CONFINED.items():
        for key in set(text_parameters(document, name)) - {"password"}:
            for value in ("rival", "rival/", f"rival/{own.get(key, 'bob')}", "default/bob",
                          "/rival/bob", '{"name": "rival/new"}', ""):
                status, text = attempt(site, methods[name], name, token, {**own, key: value})
                check(status == 403 or key != "tenant" or not value or "confined" in text,
                      f"{name} with the tenant {value}: {text}")
                if "confined" in text:
                    absent = {**own, key: value.replace("rival", "ghost")}
                    equal(attempt(site, methods[name], name, token, absent)[1],
                          text.replace("rival", "ghost"), "the refusal for an absent tenant")
    check("65535" in attempt(site, "POST", "end", token, {"id": "x" * 70_000})[1], "a long id")
    for name, kind, whom in (("kick", "tenant", "rival"), ("ban", "address", "192.0.2.2"),
                             ("unban", "address", "192.0.2.1")):
        text = attempt(site, "POST", name, token, {"kind": kind, "name": whom})[1]
        check("confined" in text, f"{name} {kind}: {text}")


def follow(site, token, clients):
    """A stream and a trace get the messages of the last of the clients only."""
    stream = Stream(site.api, "live/#", token)
    until(lambda: site.ask("route", tenant="shop", topic="live/a")["receivers"], "the stream")
    attempt(site, "GET", "trace", token, {})
    for client in clients:
        topic = "live/mine" if client is clients[-1] else f"live/{PRIVATE}"
        equal(client.ask(publish(topic, b"x", 1, 1)).type, 4)
    equal(stream.event()[1]["topic"], "live/mine")
    until(lambda: "live/mine" in attempt(site, "GET", "trace", token, {})[1], "the trace")
    stream.close()


@slow
@OWN
def test_every_operation_stays_within_the_tenant():
    for count in (1, 3):
        with Site(count, "public_metrics = false\n") as site:
            clients = [populate(site, tenant, mark) for tenant, mark in
                       (("rival", PRIVATE), ("default", PRIVATE), ("shop", "mine"))]
            site.ctl("ban", "address", "192.0.2.1", "--reason", PRIVATE)
            token = site.add("token", "own", "--role", "operate", "--tenant", "shop")
            follow(site, token, clients)
            before = [state_of(site, tenant) for tenant in ("rival", "default")]
            walk(site, token)
            equal([state_of(site, tenant) for tenant in ("rival", "default")], before)
            equal([site.api.raw("GET", "/metrics", one)[0]
                   for one in (None, token, site.tokens["read"])], [401, 403, 200], "metrics")
            site.nodes[-1].wait_for_log('user-delete name="shop/bob" .*"own" of the tenant shop')


@slow
@OWN
def test_a_tenant_gets_half_of_the_streams_and_they_end_when_it_is_disabled():
    filed, entry = make_token("own", "watch", "--tenant", "shop")
    for count in (1, 3):
        with Site(count) as site:
            site.ctl("tenant", "add", "shop")
            stored = site.add("token", "own", "--role", "watch", "--tenant", "shop")
            site.reload(entries=[entry])
            streams = [Stream(site.api, "#", token) for token in (stored, filed) * 2]
            equal([one.status for one in (*streams, Stream(site.api, "#", stored),
                                          Stream(site.api, "#", site.tokens["watch"]))],
                  [200] * 4 + [503, 200])
            site.ctl("tenant", "disable", "shop")
            until(lambda: not site.ask("route", tenant="shop", topic="a")["receivers"], "no stream")


@OWN
def test_the_role_publish_may_only_publish():
    filed, entry = make_token("any", "publish")
    with Site(1, entries=[entry]) as site:
        for name, method, sample in operations(site.api.document()):
            equal(attempt(site, method, name, filed, sample)[0],
                  200 if name.startswith("publish") else 403)


@OWN
def test_skald_token_drops_no_restriction_in_silence():
    for wrong in (("--tenant", ""), ("--tenant", "a b"), ("--topics", "a")):
        done = skald("token", "a", *wrong, text=False)
        check(done.returncode != 0 and not done.stdout, f"{wrong}")


@OWN
def test_a_tenant_cannot_change_the_sinks_and_bridges_of_the_operator():
    with Site(1, "[[sink]]\nname = 'out'\ntype = 'http'\nfilter = 't'\n"
                 "url = 'http://127.0.0.1:1/'\n[[bridge]]\nname = 'far'\n"
                 "addresses = ['127.0.0.1:1']\ntopics = ['t out 1']\n") as site:
        token = site.add("token", "own", "--role", "operate", "--tenant", "default")
        until(lambda: "$bridge/far" in site.ctl("route", "t"), "the bridge has subscribed")
        site.node.client().exchange(publish("t", b"x", 1, 1), puback(1))
        for operation, parameters in (
                ("end", {"id": "$bridge/far"}), ("disconnect", {"id": "$bridge/far"}),
                ("unsubscribe", {"id": "$bridge/far", "filter": "t"}),
                ("purge", {"name": "sink:out"}), ("drop", {"name": "sink:out", "number": 1}),
                ("purge", {"name": "$queue/sink:out"}), ("purge", {"name": "$share/sink:out/t"}),
                ("reject", {"name": "sink:out", "number": 1}),
                ("ban", {"kind": "client", "name": "$bridge/far"}),
                ("send", {"client": "$bridge/far", "topic": "t"}),
                ("send-many", {"clients": ["a", "$bridge/far"], "topic": "t", "id": "a"}),
                ("erase", {"clients": ["$bridge/far"]}),
                ("undeclare", {"name": "dead:out"})):
            equal(site.api.call("POST", operation, token, **parameters)[0], 403, operation)

        def waiting():
            return [len(one["messages"]) + len(one.get("held", [])) for one in (
                site.ask("peek", name="sink:out"), site.ask("queue", id="$bridge/far"))]
        for operation, parameters in (
                ("end-sessions", {"offline": "0s"}), ("clear", {"filter": "#"}),
                ("kick", {"kind": "tenant", "name": "default"}), ("erase", {"filters": ["#"]})):
            answer = {"more": True}
            while answer.get("more"):
                status, answer = site.api.call("POST", operation, token, **parameters)
                equal(status, 200, f"{operation}: {answer}")
            equal(waiting(), [1, 1], f"the operator's messages after {operation}")
        equal(answer["unsearched"], [f"{one}, which only the operator may change" for one in
                                     ("the queue sink:out", "the session $bridge/far")])
        check("$bridge/far" in site.ctl("route", "t"), "the bridge keeps its session")
        equal(site.api.call("POST", "requeue", token, name="dead:out")[0], 200, "dead letters")
        check("not searched" in remote(site, token, "erase", "--filter", "#", "--yes", fails=True),
              "the exit code")
        site.ctl("erase", "--filter", "#", "--yes", "--no-wait")
        equal(waiting(), [0, 0], "after the operator's own erasure")
        check("not rewritten" in remote(site, token, "erase", "--filter", "#", "--yes"), "files")


@OWN
def test_a_publish_token_may_send_a_large_body():
    with Site(1) as site:
        token = site.add("token", "till", "--role", "publish", "--topics", "d/#")
        reader = site.node.subscriber("d/#")
        equal(site.api.call("POST", "publish", token, topic="d/1", payload="b" * 200_000)[0], 200)
        equal(reader.next().payload, b"b" * 200_000)


@OWN
def test_imports_at_the_same_time_stay_within_the_share():
    """The rules are in tests/scripts/access/room_of_records.txt."""
    budget = 4 << 20
    with Site(1, env={"node.queue_memory_bytes": str(budget)}) as site:
        site.ctl("tenant", "add", "shop")
        site.add("user", "bob")
        token = site.add("token", "own", "--role", "operate", "--tenant", "shop")

        def taken(batch):
            lines = "\n".join(json.dumps({"name": f"{batch}-{one}".ljust(1000, "n"),
                                          "client_id": "c" * 1000}) for one in range(50))
            status, answer = site.api.answer("POST", "user-import", token, lines=lines)
            check(status == 200 or "queue_memory_bytes" in str(answer), str(answer))
            return 50 * (status == 200)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            users = sum(pool.map(taken, range(120)))
        check(0.5 * budget < 2000 * users <= 0.8 * budget, f"{users} of 6000 users are taken")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
