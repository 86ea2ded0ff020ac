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
from tools.testbed.packets import PINGREQ, PINGRESP, QUOTA, publish, user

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
def test_the_packet_id_of_a_refused_publish_lets_no_other_pass():
    with Site(1, ONE_RETAINED + "MaxUserPayloadBytes = 5000\n" + SMALL_QUEUE) as site:
        site.node.client().ask(publish("first", b"x", 1, 1, retain=True))
        reader = site.node.subscriber("large", "small/#")
        for topic, size in (("large", 6000), ("small/a", 3000)):
            for packet in (publish("second", b"x", 2, 7, 4, retain=True),
                           publish(topic, bytes(size), 2, 7, 4)):
                device = site.node.client("device", 4, clean=False)
                device.send(packet)
                device.expect_end()
        reader.exchange(PINGREQ, PINGRESP)


@OWN
def test_qos_0_beyond_the_retained_limit_is_delivered_and_counted():
    with Site(1, ONE_RETAINED) as site:
        site.node.client().ask(publish("first", b"x", 1, 1, retain=True))
        reader, device = site.node.subscriber("status"), site.node.client("device", 4)
        device.send(publish("status", b"online", version=4, retain=True))
        equal(reader.next().payload, b"online")
        device.exchange(PINGREQ, PINGRESP)
        check("status" not in site.ctl("retained", "#"), "it is retained")
        until(lambda: 'skald_retained_refused_total{tenant="default"} 1'
              in site.apis[0].metrics_page(), "it is counted")


@OWN
@slow
@memory(200)
def test_a_delayed_message_shares_the_fate_of_its_author():
    with Site(1, "") as site:
        clients = {name: site.node.client(f"{name}-id", user_name=name,
                                          password=add(site.data(0), name))
                   for name in ("deleted", "banned", "disabled", "renewed")}
        reader = site.node.subscriber("a", user_name="reader", password=add(site.data(0), "reader"))
        for (name, client), command in zip(clients.items(),
                                           ("user delete", "ban user", "user disable",
                                            "user delete")):
            equal(publish_many(client, "$delayed/5/a", [name]), [0])
            site.ctl(*command.split(), name)
        add(site.data(0), "renewed")
        equal(publish_many(reader, "$delayed/6/a", [b"last"]), [0])
        equal(reader.next().payload, b"last", "the only message whose author is in good standing")
        until(lambda: "from the client banned-id of the user banned"
              in site.ctl("peek", "$delayed"), "peek shows the author")
        equal(seen(site.data(0), "$delayed")["dropped"]["rejected"], 2, "counted drops")
        site.node.wait_for_log('delayed message .* is dropped: .*"deleted" is deleted')
        site.ctl("unban", "user", "banned")
        site.ctl("user", "enable", "disabled")
        equal({reader.next(60).payload, reader.next(60).payload}, {b"banned", b"disabled"})


@slow
@OWN
def test_a_delayed_message_that_can_never_pass_is_dropped_and_counted():
    with Site(1, SMALL_QUEUE) as site:
        equal(publish_many(site.node.client(), "$delayed/1/small/a", [bytes(3000)]), [0])
        until(lambda: seen(site.data(0), "$delayed")["dropped"]["rejected"] == 1, "the drop")
        site.node.wait_for_log("is dropped: .*max_bytes of the queue small")


@OWN
def test_a_bridge_drops_what_can_never_pass_at_either_end():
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
        until(lambda: ask(near.data(0), "bridges")["bridges"][0]["dropped"] == 2, "counted drops")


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
def test_delayed_messages_drain_the_total_that_they_have_filled():
    for qos, count in ((0, 7), (1, 10)):
        with Site(1, two_queues("TotalQueueBytes = 100000")) as site:
            workers = [site.node.subscriber((f"$queue/{name}", 1)) for name in "ab"]
            site.node.client().send(*(publish("$delayed/1/new/a", bytes(9000), qos, n + 1)
                                      for n in range(count)))
            for worker in workers * count:
                equal(worker.next().topic, "new/a")


@OWN
def test_rows_leave_a_full_total_for_a_stream_and_an_absent_session():
    with Site(1, two_queues("TotalQueueBytes = 100000") + MOVED +
              "[[stream]]\nname = 's'\nfilter = 'new/#'\n") as site:
        site.node.subscriber(("new/#", 1), name="absent", version=4, clean=False).close()
        reader = site.node.subscriber(("$stream/s", 1))
        equal(publish_many(site.node.client(), "old/new/a", [bytes(45_000)]), [0])
        equal(len(reader.next().payload), 45_000)


@slow
@OWN
def test_copies_of_delayed_messages_stop_at_twice_the_total():
    with Site(1, "[tenant.default]\nTotalQueueBytes = 400000\n") as site:
        stuck = site.node.subscriber(*((f"$share/g{n}/a", 1) for n in range(30)), name="stuck",
                                     version=4, clean=False)
        reader = site.node.subscriber("last")
        writer = site.node.client()
        publish_many(writer, "$delayed/4/last", [b"x"])
        publish_many(writer, "$delayed/2/a", [bytes(10_000)] * 30)
        equal((stuck.next().topic, reader.next().topic), ("a", "last"))
        stored = sum(queue["bytes"] for queue in ask(site.data(0), "queues")["queues"])
        check(stored <= 800_000, f"{stored} bytes are stored")


@OWN
def test_limits_of_fan_out_are_named_and_a_rate_lets_all_copies_pass():
    with Site(1, two_queues("TotalPersistentFanOutBytesPerSeconds = 10000\n"
                            "MaxPersistentFanoutBytes = 30000")) as site:
        writer = site.node.client()
        equal(publish_many(writer, "new/a", [bytes(12_000)]), [0])
        site.node.subscriber(("$share/g/group", 1), ("session", 1), name="kept", version=4,
                             clean=False)
        for topic in ("new/a", "group", "session"):
            words = why(writer.ask(publish(topic, bytes(40_000), 1, 1)))
            check("not fit within MaxPersistentFanoutBytes" in words, f"{topic}: {words}")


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
