"""Each publish passes one admission, and a refusal names its cause (docs/guides/room.md)."""
import json
import os
import pathlib

from tests.wire.admin.api_site import Site
from tests.wire.admin.queues import seen
from tests.wire.auth.stored_users import add
from tests.wire.harness import OWN, folder, main, memory, preloaded, slow
from tests.wire.messages import publish_many
from tools.testbed import Node, ask, check, equal, free_ports, until
from tools.testbed.packets import QUOTA, publish, user

REASON_STRING = 0x1F
ONE_RETAINED = "[tenant.default]\nTotalRetainTopics = 1\n"
SMALL_QUEUE = '[[queue]]\nname = "small"\nfilter = "small/#"\nmax_bytes = 2000\n'
MOVED = """[[sink]]
name = "moved"
filter = "old/#"
type = "mqtt"
select = "SELECT substr(topic, 5) AS topic, payload, qos, retain, properties FROM messages"
"""


def dead_sink(more=""):
    return (f'[[sink]]\nname = "out"\nfilter = "in/#"\ntype = "http"\n'
            f'url = "http://127.0.0.1:{free_ports(1)[0]}/"\n{more}')


def why(ack):
    equal(ack.reason, QUOTA, "the reason code")
    return ack.properties.get(REASON_STRING, b"").decode()


def expect_cause(site, client_id, words):
    site.node.wait_for_log(f"Client {client_id} .*disconnected.*{words}")
    until(lambda: words in json.dumps(ask(site.data(0), "client", client_id)["story"]), "the story")


@slow
@OWN
@memory(100)
def test_a_long_client_id_is_admitted_with_each_message():
    total = 4_000_000
    for topic, queue in (("$delayed/600/a", "$delayed"), ("in/a", "sink:out")):
        for qos in (0, 1):
            with Site(1, f"[tenant.default]\nTotalQueueBytes = {total}\n" + dead_sink()) as site:
                writer = site.node.client("i" * 60_000)
                writer.send(*(publish(topic, b"x", qos, n + 1) for n in range(1500)),
                            publish(topic, b"x", 1, 2000))
                while writer.next().packet_id != 2000:
                    pass
                stored = until(lambda: seen(site.data(0), queue)["bytes"], "some are stored")
                check(stored <= total, f"{queue} has {stored} bytes")


@OWN
def test_a_row_that_cannot_pass_is_a_dead_letter():
    with Site(1, ONE_RETAINED + SMALL_QUEUE + MOVED) as site:
        reader, writer = site.node.subscriber("new/#"), site.node.client()
        for bad in (publish("old/new/a", b"x", 1, 1, properties=user("k", "v") * 1024),
                    publish("old/small/a", bytes(3000), 1, 1),
                    publish("old/new/b", b"x", 1, 1, retain=True)):
            equal(writer.ask(bad).reason, 0, "the ack")
            writer.ask(publish("old/new/good", b"x", 1, 1))
            equal(reader.next().topic, "new/good", "the next row")
        until(lambda: len(ask(site.data(0), "peek", "dead:moved")["messages"]) == 3, "letters")
        for letter, words in zip(ask(site.data(0), "peek", "dead:moved")["messages"],
                                 ("user properties", "the queue small", "TotalRetainTopics")):
            check(words in letter["dead_letter_reason"], letter["dead_letter_reason"])


@OWN
@slow
@memory(200)
def test_the_log_names_the_deleted_author_of_a_delayed_message():
    with Site(1, "") as site:
        author = site.node.client("id", user_name="deleted", password=add(site.data(0), "deleted"))
        equal(publish_many(author, "$delayed/3/a", [b"x"]), [0])
        site.ctl("user", "delete", "deleted")
        site.node.wait_for_log('delayed message .* is dropped: .*"deleted" is deleted')


@slow
@OWN
def test_a_delayed_message_that_can_never_pass_is_dropped_and_counted():
    with Site(1, SMALL_QUEUE) as site:
        equal(publish_many(site.node.client(), "$delayed/1/small/a", [bytes(3000)]), [0])
        until(lambda: seen(site.data(0), "$delayed")["dropped"]["rejected"] == 1, "the drop")
        site.node.wait_for_log("is dropped: .*max_bytes of the queue small")


@OWN
def test_a_bridge_sets_aside_what_can_never_pass_at_either_end():
    with Site(1, SMALL_QUEUE) as far, Site(1, SMALL_QUEUE + f"""[[bridge]]
name = "far"
addresses = ["127.0.0.1:{far.node.port}"]
topics = ["# out 1 up/ small/", "# in 1 small/ down/"]
""") as near:
        for sender, receiver, prefix in ((near, far, "up"), (far, near, "down")):
            reader, writer = receiver.node.subscriber("small/good"), sender.node.client()
            until(lambda: publish_many(writer, f"{prefix}/large", [bytes(3000)]) == [0], "a route")
            publish_many(writer, f"{prefix}/good", [b"x"])
            equal(reader.next().payload, b"x", "the next message")
        until(lambda: len(near.ask("peek", name="dead:bridge:far")["messages"]) == 2, "letters")


@OWN
def test_a_dead_letter_that_can_never_fit_does_not_stop_its_sink():
    larger_queue, small_sink = SMALL_QUEUE.replace("2000", "15000"), MOVED + "max_bytes = 4096\n"
    with Site(1, larger_queue + MOVED) as site:
        reader, writer = site.node.subscriber("new"), site.node.client("w")
        for topic in ("small/a", "old/small/a"):  # the row waits for the full queue
            equal(publish_many(writer, topic, [bytes(10_000)]), [0])
        equal(publish_many(writer, "old/new", [b"x"]), [0])
        site.reload(larger_queue + small_sink)
        until(lambda: seen(site.data(0), "dead:moved")["max_bytes"] < 10_000, "the new limit")
        site.reload(SMALL_QUEUE + small_sink)
        equal(reader.next().payload, b"x", "the next row")
        until(lambda: seen(site.data(0), "dead:moved")["counts"]["refused"] > 0, "it is counted")
        until(lambda: seen(site.data(0), "sink:moved")["counts"]["settled"] == 1, "only it stays")


def two_queues(limit):
    return f"[tenant.default]\n{limit}\n" + "".join(
        f'[[queue]]\nname = "{name}"\nfilter = "new/#"\n' for name in "ab")


@OWN
def test_rows_leave_a_full_total_for_a_stream_and_an_absent_session():
    with Site(1, two_queues("TotalQueueBytes = 100000") + MOVED +
              "[[stream]]\nname = 's'\nfilter = 'new/#'\n") as site:
        site.node.subscriber(("new/#", 1), name="absent", version=4, clean=False).close()
        reader = site.node.subscriber(("$stream/s", 1))
        equal(publish_many(site.node.client(), "old/new/a", [bytes(45_000)]), [0])
        equal(len(reader.next().payload), 45_000)


@OWN
def test_a_full_sink_is_named():
    with Site(1, dead_sink("max_bytes = 4096\n")) as site:
        words, writer = "the queue sink:out has reached its max_bytes", site.node.client()
        publish_many(writer, "in/a", [bytes(1000)] * 5)
        equal(why(writer.ask(publish("in/a", bytes(1000), 1, 1))), words, "the Reason String")
        check(words in site.ctl("publish", "in/a", "x" * 1000, fails=True), "the operator's error")
        device = site.node.client("device", 4)
        device.send(publish("in/a", bytes(1000), 1, 1, 4))
        device.expect_end()
        expect_cause(site, "device", words)


@OWN
@slow
def test_a_timeout_is_named():
    library = os.path.join(os.path.dirname(Node.program), "tests", "wire", "slow_disk.so")
    with folder() as place, preloaded(library, SLOW_DISK_FILE=f"{place}/ms"), \
            Site(1, SMALL_QUEUE) as site:
        words = "timed out: the queue small does not answer"
        writer, device = site.node.client(), site.node.client("device", 4)
        equal(publish_many(writer, "small/a", [b"x"]), [0])
        delay = pathlib.Path(place, "ms")
        delay.write_text("8000", encoding="ascii")
        device.send(publish("small/a", b"x", 1, 1, 4))
        ack = writer.ask(publish("small/a", b"x", 1, 1))
        delay.unlink()
        check(words in why(ack), why(ack))
        device.expect_end()
        expect_cause(site, "device", words)
        check(not site.node.logged("quota exceeded"), "a timeout is no quota")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
