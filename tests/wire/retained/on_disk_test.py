"""Large retained payloads stay on disk, and reach everybody who asks for them."""
import random
import sys

from tests.wire import bounds
from tests.wire.harness import MB, OWN, folder, main, measured, memory, slow
from tests.wire.messages import silent
from tests.wire.retained.helpers import retain
from tools.testbed import Node, ask, check, equal
from tools.testbed.packets import prop, puback, publish, subscribe


def payload_of(topic, size):
    return topic.encode() * 100 + random.Random(topic).randbytes(size)


def store(node, sizes):
    writer = node.client()
    wanted = {f"t/{at:03}": payload_of(f"t/{at:03}", size) for at, size in enumerate(sizes)}
    for topic, payload in wanted.items():
        retain(writer, topic, payload)
    return wanted


def expect_all(client, wanted):
    left = dict(wanted)
    while left:
        got = client.next()
        check(got.retain and left.pop(got.topic, None) == got.payload, f"{got.topic} is wrong")
        if got.qos:
            client.send(puback(got.packet_id))
    silent(client)


@OWN
@memory(200)
def test_each_kind_of_session_and_the_operator_get_them_also_after_a_start():
    with folder() as data:
        wanted = None
        for name in ("first", "second"):
            with Node(env={"node.data_dir": data}) as node:
                wanted = wanted or store(node, [0, 11, 12, 2000, 70_000] * 40 + [900_000])
                expect_all(node.subscriber(("#", 0)), wanted)
                narrow = node.client(properties=prop(0x21, 3))
                narrow.ask(subscribe(1, ("t/+", 1)))
                expect_all(narrow, wanted)
                expect_all(node.subscriber(("#", 1), version=4, name=name, clean=False), wanted)
                page = ask(data, "retained", "--limit", "150")
                check(page["more"], "there are more")
                equal([(one["topic"], one["bytes"], one["payload"]) for one in page["messages"]],
                      [(topic, len(payload), payload[:256].decode())
                       for topic, payload in list(wanted.items())[:150]], "the page")


@OWN
def test_they_come_before_what_the_client_publishes_after_its_subscribe():
    with folder() as data, Node(env={"node.data_dir": data}) as node:
        wanted = store(node, [0, 1000, 1000] * 20)
        owned = {node.client(f"c{at}", 4, clean=at % 2 == 0): list(wanted)[at:at + 3]
                 for at in range(0, 60, 3)}
        for client, topics in owned.items():
            client.send(subscribe(1, *[(topic, 1) for topic in topics], version=4),
                        publish(topics[-1], "later", 1, 2, 4))
        for client, topics in owned.items():
            got = [one.payload for one in (client.next() for _ in range(6)) if one.type == 3]
            check(got == [*map(wanted.get, topics), b"later"], f"the order of {topics}")


@slow
@OWN
@memory(400)
@measured
def test_they_take_no_memory_even_if_replaced_while_a_client_does_not_read():
    no_burst = {"mqtt.max_queued_bytes": MB}  # the live copies would wait for the client
    with folder() as data, Node(env={"node.data_dir": data, **no_burst}) as node:
        empty = node.memory()
        store(node, [200_000] * 500)
        node.subscriber(("#", 0))
        wanted = store(node, [200_001] * 500)
        bounds.memory_returns(lambda: node.memory() - empty, 70 * MB, "memory that stays", 60)
        expect_all(node.subscriber(("#", 0)), wanted)


if __name__ == "__main__":
    sys.exit(main(globals()))
