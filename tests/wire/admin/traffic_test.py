"""`busiest`, `topics` and `latest`, over all nodes of a cluster."""
from tests.wire.admin.api_site import Site
from tests.wire.admin.served import Served
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import leave
from tools.testbed import check, equal
from tools.testbed.packets import publish


def send(node, name, *messages):
    client = node.client(name)
    for topic, size in messages:
        equal(client.ask(publish(topic, b"x" * size, 1, 1)).type, 4)
    leave(client)


def names(rows):
    return [one["name"] for one in rows]


@slow
@OWN
def test_the_numbers_of_all_nodes_add_up():
    with Site(3) as site:
        # On each node, another client and topic is the busiest.
        for number, node in enumerate(site.nodes):
            send(node, f"local-{number}", *[(f"site/{number}/state", 1)] * 12)
            send(node, "roamer", *[("site/all", 1)] * 10)
        send(site.node, "camera", ("photo", 50_000))
        found = site.ask("busiest", last="1h", limit=1)
        equal((names(found["clients"]), names(found["topics"])), (["roamer"], ["site/all"]))
        equal([(one["name"], one["connects"]) for one in found["reconnects"]], [("roamer", 3)])
        equal(names(site.ask("busiest", last="1h", by="bytes", limit=1)["clients"]), ["camera"])
        equal(site.ask("busiest", tenant="other")["clients"], [])
        equal(names(site.ask("topics")["topics"]), ["site/", "photo"])
        below = site.ask("topics", prefix="site/")
        equal(sorted(names(below["topics"])), ["site/0/", "site/1/", "site/2/", "site/all"])
        equal((below["more"], site.ask("topics", prefix="site/", limit=3)["more"]), (False, True))
        equal(names(site.ask("topics", prefix="site/", by="name", limit=1)["topics"]), ["site/0/"])
        equal([one["topic"] for one in site.ask("latest", filter="site/#", by="name")["messages"]],
              ["site/0/state", "site/1/state", "site/2/state", "site/all"])
        check("camera" in site.ctl("latest", "--contains", "hot"), "the command")
        check("site/1/state" in site.ctl("topics", "site/1/"), "a leaf")
        check("RECONNECTS" in site.ctl("busiest", "--last", "10m"), "the command")
        for key, wrong in (("last", "2h"), ("last", "0s"), ("last", "soon"), ("by", "size")):
            check(f"{key} must be" in site.ctl("busiest", f"--{key}", wrong, fails=True), wrong)


@OWN
@memory(80)  # with the hashing of a password
def test_the_last_values_are_those_that_were_allowed():
    def latest(**parameters):
        return [(one["topic"], one["payload"])
                for one in broker.ask("latest", by="name", **parameters)["messages"]]

    with Served() as broker:
        broker.command("role-set", name="meter", rules="allow all a/#")
        broker.command("user-add", name="bob", password="sesame", roles="meter")
        broker.command("publish", topic="b", payload="true")
        client = broker.client("meter", user_name="bob", password="sesame")
        for topic, payload in (("a/1", b"old"), ("a/1", b"new"), ("a/2", b"\xff"), ("b", b"forged"),
                               ("a/3", b"x" * 2000)):
            client.ask(publish(topic, payload, 1, 1))
        equal(latest(client="meter"), [("a/1", "new"), ("a/2", "/w=="), ("a/3", "x" * 1024)])
        equal((latest(filter="+"), latest(tenant="other")), ([("b", "true")], []))
        read = broker.call("GET", "latest", broker.reader_token, limit=1)[1]
        equal((read["more"], [one["payload"] for one in read["messages"]]), (True, [""]))


if __name__ == "__main__":
    raise SystemExit(main(globals()))
