"""Commands to one client, and their receipts (docs/guides/commands.md)."""
import concurrent.futures
import json
import os

from tests.wire.admin.devices import device, go_away
from tests.wire.admin.served import Served
from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.messages import quiet
from tests.wire.nodes import node
from tests.wire.tenants.helpers import Lasting
from tools.testbed import READY, Cluster, Node, ask, check, ctl, elapse, equal, until
from tools.testbed.packets import prop, puback, publish, pubrec


def send(data, name, *more, client="door"):
    return ask(data, "send", client, "cmd/a", name, "--id", name, *more)["receipts"][0]["state"]


def state(data, name, *more, client="door"):
    return ask(data, "receipt", client, name, *more)["receipts"][0]["state"]


@slow
@OWN
def test_it_waits_for_an_offline_client_and_an_id_sends_once():
    with Lasting("") as broker:
        data, other = broker.data, broker.subscriber(("cmd/#", 1))
        go_away(data, device(broker))
        equal([send(data, name) for name in ("a", "b", "a")], ["queued"] * 3)
        send(data, "c", "--expiry-s", "1")
        quiet(other)
        ctl(data, "cancel", "door", "b")
        equal(state(data, "c", "--wait", "10"), "expired")
        broker.kill()
        door = device(broker)
        message = door.next()
        equal((message.topic, message.payload), ("cmd/a", b"a"))
        check(3000 < message.properties[0x02] <= 3600, "it expires within an hour")
        equal(state(data, "a"), "unknown")
        check("may have been sent" in ctl(data, "cancel", "door", "a", fails=True), "too late")
        door.send(puback(message.packet_id))
        equal(state(data, "a", "--wait", "10"), "acknowledged")
        check("nothing was sent now" in ctl(data, "send", "door", "cmd/a", "x", "--id", "a"), "id")
        quiet(door)
        equal({one["id"]: one["state"] for one in ask(data, "receipt", "door")["receipts"]},
              {"a": "acknowledged", "b": "cancelled", "c": "expired"})


@OWN
def test_what_was_sent_without_an_ack_neither_expires_nor_ends_as_unsent():
    with node() as (broker, data):
        door = device(broker)
        send(data, "sent", "--expiry-s", "1")
        door.next()
        go_away(data, door)
        send(data, "unsent")
        equal(state(data, "sent", "--wait", "2"), "unknown")
        ctl(data, "cancel", "door", "sent", fails=True)
        ctl(data, "end", "door")
        equal([state(data, name) for name in ("sent", "unsent")], ["unknown", "session_ended"])


@slow
@OWN
def test_each_kind_of_session_tells_its_ack():
    with node() as (broker, data):
        for kept, qos, ack, reason, wanted in (
                (kept, *rest) for kept in (True, False) for rest in (
                    (1, puback, None, "acknowledged"), (2, pubrec, None, "acknowledged"),
                    (1, puback, 0x80, "refused"), (2, pubrec, 0x80, "refused"))):
            name = f"{kept}-{qos}-{reason}"
            client = device(broker, name, kept, qos)
            equal(send(data, "a", "--qos", "2", client=name), "unknown", name)
            message = client.next()
            equal(message.qos, qos, name)
            client.send(ack(message.packet_id, reason))
            equal(state(data, "a", "--wait", "10", client=name), wanted, name)
        gone = device(broker, "gone", kept=False)
        send(data, "a", client="gone")
        gone.close()
        receipt = ask(data, "receipt", "gone", "a", "--wait", "10")["receipts"][0]
        equal((receipt["state"], receipt["is_final"]), ("unknown", True))


@OWN
def test_rights_and_sizes_refuse():
    rules = user("door", rules="subscribe = ['cmd/#']\nreceive = ['cmd/b']")
    with Lasting(rules) as broker:
        for kept in (True, False):
            name = str(kept)
            device(broker, name, kept, properties=prop(0x27, 100), user_name="door",
                   password="sesame")
            for topic, payload, words in (("cmd/a", "x", "no right"), ("cmd/b", "x" * 99, "Size")):
                printed = ctl(broker.data, "send", name, topic, payload, "--wait", "10")
                check("refused" in printed and words in printed, printed)


@slow
@OWN
def test_errors_say_why_and_leave_the_id_free():
    with node({"mqtt.max_queued_messages": 2}) as (broker, data):
        go_away(data, device(broker))
        for name, kept in (("low", True), ("clean", False)):
            device(broker, name, kept, qos=0)
        for name in "ab":
            send(data, name)
        for line, words in (("send nobody cmd/a x", "not connected"),
                            ("send door other x", "no subscription"),
                            ("send low cmd/a x --id a", "no subscription"),
                            ("send clean cmd/a x --id a", "no subscription"),
                            ("send door cmd/a x", "is full"), ("send door cmd/# x", "wildcards"),
                            ("send door cmd/a x --expiry-s 0", "expiry_s"),
                            (f"send door cmd/a x --id {'x' * 129}", "128"),
                            ("send door cmd/a x --tenant none", "no tenant"),
                            ("receipt door none", "no receipt"), ("cancel door c", "no receipt")):
            check(words in ctl(data, *line.split(), fails=True), line)
        equal(send(data, "a"), "queued", "a repeated id needs no room")
        clean = device(broker, "clean", kept=False)
        send(data, "a", client="clean")
        equal(clean.next().payload, b"a")


@OWN
def test_a_list_of_long_topics_is_short():
    with node() as (broker, data):
        go_away(data, device(broker))
        for _ in range(5):
            ask(data, "send", "door", "cmd/" + "a" * 40_000, "x")
        equal(len(ask(data, "receipt", "door")["receipts"]), 2)


@OWN
def test_only_the_client_itself_can_answer():
    with Served() as broker, concurrent.futures.ThreadPoolExecutor() as pool:
        for version, kept in ((5, True), (4, False)):
            name = str(version)
            door = broker.subscriber(("cmd", 1), name=name, version=version, clean=not kept)
            call = pool.submit(broker.command, "send", client=name, topic="cmd", id="a",
                               response_topic="done", wait_s=10)
            message = door.next()
            own = prop(0x09, "a") if version == 5 else b""
            broker.client().ask(publish("done", b"forged", 1, 1, properties=prop(0x09, "a")))
            door.send(puback(message.packet_id), publish("other", b"x", version=version))
            if version == 5:
                equal((message.properties[0x08], message.properties[0x09]), (b"done", b"a"))
                door.send(publish("done", b"of another command", properties=prop(0x09, "b")))
            door.send(publish("done", b"open", version=version, properties=own))
            receipt = call.result()[1]["receipts"][0]
            equal((receipt["state"], receipt["payload"]), ("acknowledged", "open"))
            hidden = broker.call("GET", "receipt", broker.reader_token, client=name, id="a")[1]
            check(hidden["receipts"][0]["answered"] and "open" not in json.dumps(hidden), hidden)


@OWN
def test_receipts_are_in_a_backup_and_end_with_their_tenant():
    with node() as (broker, data), folder() as place:
        go_away(data, device(broker))
        send(data, "a")
        file, copy = os.path.join(place, "backup"), os.path.join(place, "copy")
        ctl(data, "backup", file)
        with Node(arguments=("--port", "0", "--data", copy, "--restore", file)) as restored:
            door = device(restored)
            door.send(puback(door.next().packet_id))
            equal(state(copy, "a", "--wait", "10"), "acknowledged")
        ctl(data, "tenant", "purge", "default", "--yes")
        equal(ask(data, "receipt", "door")["receipts"], [])


@slow
@OWN
@memory(400)
def test_any_node_reaches_any_client():
    with Cluster(spread=True) as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        until(cluster.has_spread_leaders, "leaders stay where they are", READY)
        for at in range(6):
            name = f"door{at}"
            door = device(cluster.nodes[at % 3], name, kept=at < 3)
            send(cluster.data((at + 1) % 3), "a", client=name)
            door.send(puback(door.next().packet_id))
            equal(state(cluster.data((at + 2) % 3), "a", "--wait", "10", client=name),
                  "acknowledged")


@slow
@OWN
def test_the_wait_for_an_answer_ends_with_its_command():
    with node() as (broker, data):
        door = broker.subscriber(("cmd/#", 1), name="door", version=4, clean=False)
        for name, expiry_s in (("ignored", "2"), ("open", "60")):
            send(data, name, "--response-topic", "done", "--expiry-s", expiry_s)
            door.send(puback(door.next().packet_id))
            elapse(3 * (name == "ignored"))
        door.send(publish("done", b"opened", version=4))
        equal(until(lambda: [one["id"] for one in ask(data, "receipt", "door")["receipts"]
                             if one["answered"]], "an answer"), ["open"])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
