"""`skald ctl erase` and `tenant delete`: random markers go through every feature, and afterwards no
file, query or backup has them. Compression leaves random bytes as they are."""
import base64
import contextlib
import json
import os
import pathlib

from tests.wire.admin.api_site import Site
from tests.wire.admin.served import operations
from tests.wire.auth.stored_users import add
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import leave, quiet, work
from tests.wire.nodes import node
from tests.wire.streams.helpers import KEPT
from tools.testbed import READY, Cluster, ask, check, ctl, equal, run, until
from tools.testbed.packets import prop, puback, publish, user

SET_UP = """
[[stream]]
name = "all"
filter = "dev/+/#"
partitions = 2
[[stream]]
name = "rows"
filter = "rows/#"
[[queue]]
name = "dead"
filter = "dev/+/job"
[[queue]]
name = "jobs"
filter = "dev/+/job"
max_deliveries = 1
dead_letters = "dead"
[[queue]]
name = "work"
filter = "dev/+/data"
[[sink]]
name = "down"
filter = "dev/+/data"
type = "http"
url = "http://127.0.0.1:1/"
[[sink]]
name = "copy"
filter = "dev/+/state"
type = "mqtt"
select = "SELECT 'rows/' || topic AS topic, payload FROM messages"
"""


class Markers:
    def __init__(self):
        self.all = {}

    def new(self, where, size=48):
        marker = base64.b32encode(os.urandom(size))[:size]
        self.all[marker[:48]] = where
        return marker

    def found_in(self, data):
        return {where for marker, where in self.all.items()
                if marker[:24] in data or marker[24:] in data}

    def in_files(self, place):
        found = set()
        for path in pathlib.Path(place).rglob("*"):
            with contextlib.suppress(OSError):  # a folder, or gone meanwhile
                found |= {f"{where} in {path}" for where in self.found_in(path.read_bytes())}
        return found


def put(client, topic, payload, **options):
    check(client.ask(publish(topic, payload, 1, 1, **options)).reason < 0x80, topic)
    return payload


def use_everything(broker, data, name, secret, marks):
    """Returns the payloads of the device's topic `data`."""
    device = broker.subscriber((f"cmd/{name}", 1), name=name, user_name=name, password=secret,
                               properties=b"", clean=False, version=4,
                               will=(f"dev/{name}/will", marks.new("will"), 1, True, b""))
    ctl(data, "send", name, f"cmd/{name}", marks.new("command").decode(), "--id", "c",
        "--response-topic", "answers")
    device.send(puback(device.next().packet_id), publish("answers", marks.new("answer"), version=4))
    check(ask(data, "receipt", name, "c", "--wait", "10")["receipts"][0]["answered"], "its answer")
    device = broker.client(name, user_name=name, password=secret, clean=False, properties=KEPT)
    for topic, size in ((f"dev/{name}/state", 48), (f"elsewhere/{name}", 3000)):
        put(device, topic, marks.new("replaced"), retain=True)
        put(device, topic, marks.new("retained", size), retain=True)
    put(device, f"$delayed/3600/later/{name}", marks.new("delayed"))
    put(device, f"dev/{name}/job", marks.new("dead letter"))
    sent = [put(device, f"dev/{name}/data", marks.new("data", size),
                properties=user("k", marks.new("property"))) for size in (48, 200_000) * 4]
    leave(device)
    until(lambda: ask(data, "clients", name, "--state", "away")["clients"], "it is away")
    ctl(data, "send", name, f"cmd/{name}", marks.new("waiting command").decode())
    return sent


def all_queries(data):
    questions = [("retained",), ("history", "dev/+/#"), ("history", "rows/#"), ("journal",),
                 ("queue", "backend"), ("receipt", "gone", "c"), ("receipt", "stays", "c")] + [
        ("peek", name) for name in ("dead", "work", "sink:down", "$delayed")]
    return "".join(run("ctl", "--data", data, "--json", *one)[1] for one in questions).encode()


@slow
@OWN
@memory(400)
def test_markers_go_from_three_nodes_of_which_one_is_away():
    with Cluster(spread=True) as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        broker, data = cluster.nodes[0], cluster.data(0)
        pathlib.Path(data + ".set-up").write_text(SET_UP, encoding="ascii")
        ctl(data, "apply", data + ".set-up")
        app = {"user_name": "app", "password": add(data, "app"), "clean": False, "version": 4}
        readers = {"backend": "dev/+/data", "member": "$share/g/dev/+/data",
                   "chart": "$stream/all/dev/+/data"}
        for name, topics in readers.items():
            leave(broker.subscriber((topics, 1), name=name, **app))
        gone, stays = Markers(), Markers()
        use_everything(cluster.nodes[2], data, "gone", add(data, "gone"), gone)
        leave_after = broker.client("chart", **app)
        work(leave_after, 8)
        leave(leave_after)
        sent = use_everything(broker, data, "stays", add(data, "stays"), stays)
        worker = broker.subscriber(("$queue/jobs", 1), **{**app, "version": 5})
        for _ in range(2):
            worker.send(puback(worker.next().packet_id, 0x80))
        until(lambda: len(ask(data, "history", "rows/#")["messages"]) == 4
              and len(ask(data, "peek", "dead")["messages"]) == 4, "rows and dead letters")
        until(lambda: {one.split(" in ")[0] for one in gone.in_files(cluster.data(2))}
              == set(gone.all.values()), "the third node has them all")
        before, past = all_queries(data), ask(data, "history", "dev/stays/#")["messages"]
        cluster.kill(2)

        command = ("erase", "--client", "gone", "--filter", "dev/gone/#",
                   "--filter", "rows/+/gone/#")
        counted = ctl(data, *command, "--dry-run")
        said = ctl(data, *command, "--yes")
        print(said, end="")
        equal(said.splitlines()[0], counted.splitlines()[0].replace("would erase", "erased"))
        check("away or damaged: node3" in said, said)
        equal(gone.in_files(data) | gone.in_files(cluster.data(1)), set())
        cluster.start(2).wait_until_it_serves(READY)
        until(lambda: all(one["rewritten"] == 1 for one in ask(data, "nodes")), "node3", READY)
        ctl(cluster.data(2), "backup", data + ".backup")
        equal(gone.in_files(cluster.folder.name), set())
        equal((gone.found_in(after := all_queries(data)), stays.found_in(after)),
              (set(), stays.found_in(before)))
        check(len(gone.found_in(before)) >= 7, gone.found_in(before))
        equal(ask(data, "history", "dev/+/#")["messages"], past)
        for client in [broker.client(name, **app) for name in readers] + [
                broker.subscriber(("$queue/work", 1), name="worker", **app)]:
            check(work(client, len(sent)) == sent, f"the neighbour's messages for {client.name}")
            quiet(client)
        check("differ" not in ctl(data, "scrub"), "the replicas are equal")
        print(f"{len(gone.all)} markers are gone; the neighbour's {len(stays.all)} are as before")


def use_topics(site, name, secret, marks):
    """Puts markers into topics, which samples, traces, denials and problems remember."""
    site.ctl("role", "set", "own", "allow all dev/#", "allow all cmd/#", "allow all extra/#")
    site.ctl("user", "change", name, "--roles", "own", "--yes")
    site.ask("trace", id=name)
    device = site.node.client(name, user_name=name, password=secret, clean=False, properties=KEPT,
                              will=(f"dev/{name}/{marks.new('will topic').decode()}", b"", 1, False,
                                    prop(0x18, 3600)))
    device.next()  # the waiting command, which stays without an ack
    device.subscribe((f"dev/{name}/{marks.new('filter').decode()}", 1))
    for start in ("", "$delayed/3600/"):
        put(device, f"{start}dev/{name}/{marks.new('topic').decode()}", b"x", retain=True)
    put(device, f"extra/{name}/{marks.new('topic in a plan').decode()}", b"x")
    site.ctl("role", "set", "own", "allow all dev/#", "allow all cmd/#", "--yes")
    denied = f"not/{name}/{marks.new('denied topic').decode()}"
    equal(device.ask(publish(denied, b"x", 1, 1)).reason, 0x87)
    until(lambda: site.ask("trace", id=name) and denied in json.dumps(site.ask("journal")),
          "the journal has the problem")
    device.close()


# Operations that need other parameters than their samples, or several.
ASKED = {
    "client": [{"id": "gone"}], "queue": [{"id": "gone"}, {"id": "backend"}],
    "trace": [{"id": "gone"}], "receipt": [{"client": "gone"}, {"client": "gone", "id": "c"}],
    "receipts": [{"id": "c"}], "retained": [{"filter": "#"}],
    "peek": [{"name": one} for one in ("dead", "jobs", "work", "sink:down", "$delayed")],
    "history": [{"filter": "dev/+/#"}, {"filter": "rows/#"}], "chart": [{"filter": "dev/+/#"}],
    "topics": [{"prefix": one} for one in ("", "dev/gone/", "not/gone/")],
    "role-set": [{"name": "own", "rules": "allow all other"}],
    "messages": [],  # it has only those that come later
}


def operations_with(site, marks):
    """Asks each operation of the program; commands by their dry run."""
    found = {}
    for name, method, sample in operations(site.api.document()):
        for parameters in ASKED.get(name, [sample]):
            more = {"dry_run": True} if method == "POST" and name != "diff" else {}
            status, answer = site.api.call(method, name, site.tokens["operate"], **parameters,
                                           **more)
            check(name not in ASKED or status in (200, 404, 409), f"{name}: {answer}")
            if where := marks.found_in(json.dumps(answer).encode()):
                found.setdefault(name, set()).update(where)
    return found


@slow
@OWN
def test_no_answer_of_any_operation_has_a_marker():
    with Site(1, SET_UP, env={"auth.default_role": "all"}) as site:
        data, gone, stays = site.data(0), Markers(), Markers()
        app = {"user_name": "app", "password": add(data, "app"), "clean": False}
        leave(site.node.subscriber(("dev/+/data", 1), name="backend", version=4, **app))
        secret = add(data, "gone")
        use_everything(site.node, data, "stays", add(data, "stays"), stays)
        use_everything(site.node, data, "gone", secret, gone)
        worker = site.node.subscriber(("$queue/jobs", 1), **app)
        for _ in range(2):
            worker.send(puback(worker.next().packet_id, 0x80))
        until(lambda: len(site.ask("history", filter="rows/#")["messages"]) == 4
              and len(site.ask("peek", name="dead")["messages"]) == 4, "rows and dead letters")
        use_topics(site, "gone", secret, gone)
        before, of_neighbour = operations_with(site, gone), operations_with(site, stays)
        equal({"busiest", "client", "denials", "history", "journal", "latest", "peek", "problems",
               "queue", "receipt", "retained", "role-set", "topics", "trace"} - set(before), set())
        site.ask("trace", id="gone")
        site.ctl("erase", "--client", "gone", "--filter", "dev/gone/#", "--filter", "rows/+/gone/#",
                 "--filter", "extra/gone/#", "--yes", "--no-wait")
        equal(operations_with(site, gone), {})
        after = operations_with(site, stays)
        for name in ("history", "peek", "queue", "retained"):
            equal(after[name], of_neighbour[name], f"the neighbour's markers in {name}")
        check(site.ask("journal", kind="command")["entries"], "the journal has its other entries")
        print(f"{len(gone.all)} markers are gone from {len(before)} operations")


@OWN
def test_without_a_filter_it_finds_the_client_in_a_stream():
    with node() as (broker, data):
        ctl(data, "stream", "add", "all", "dev/#")
        put(device := broker.client("d"), "dev/d", "secret", retain=True)
        leave(device)
        ctl(data, "erase", "--client", "d", fails=True)  # nobody has confirmed it
        check(all(ask(data, one)["messages"] for one in ("retained", "latest")), "not erased yet")
        code, out, _ = run("ctl", "--data", data, "--json", "erase", "--client", "d", "--yes")
        equal((code, json.loads(out)["retained"], json.loads(out)["stream_messages"]),
              (0, 1, 1))
        equal(ask(data, "latest")["messages"], [])
        check("127.0.0.1" not in run("ctl", "--data", data, "client", "d")[1], "its story")


@slow
@OWN
def test_a_deleted_tenant_leaves_nothing_in_the_files():
    with node() as (broker, data):
        marks = Markers()
        ctl(data, "tenant", "add", "shop")
        ctl(data, "stream", "add", "all", "#", "--tenant", "shop")
        login = {"user_name": "shop/u", "password": add(data, "shop/u")}
        leave(broker.subscriber(("#", 1), ("$share/g/#", 1), (marks.new("filter").decode(), 1),
                                name="away", version=4, clean=False, **login))
        device = broker.client(**login)
        for topic in ("t", "$delayed/3600/t"):
            for size in (48, 500_000):
                put(device, topic, marks.new(topic, size), retain=True)
        ctl(data, "user", "delete", "shop/u")
        check(marks.in_files(data), "before")
        ctl(data, "tenant", "delete", "shop", "--yes")
        equal(marks.in_files(data), set())


if __name__ == "__main__":
    raise SystemExit(main(globals()))
