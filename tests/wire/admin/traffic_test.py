"""`latest` on a real node. `busiest` and `topics` are in tests/scripts/operators."""
from tests.wire.admin.served import Served
from tests.wire.harness import OWN, main, memory
from tools.testbed import equal
from tools.testbed.packets import publish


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
