"""Shared groups with tokens, and at scale. Their rules are in tests/scripts/queues/groups.txt."""
import select
import sys

from tests.wire.auth.guarded import subscribes
from tests.wire.auth.tokens import Issued, token
from tests.wire.harness import OWN, main, memory
from tests.wire.messages import KEPT
from tools.testbed import PATIENCE, Node, check, equal
from tools.testbed.packets import Packet, prop, puback, publish, subscribe


def work(clients, count):
    """Takes and acknowledges `count` messages: (the client, the number) of each."""
    done = []
    while len(done) < count:
        ready = [one for one in clients if one.data or one.readable(0)]
        if not ready:
            check(select.select([one.socket for one in clients], [], [], 3 * PATIENCE)[0],
                  f"only {len(done)} of {count} have come")
        for one in ready:
            got = Packet(one.receive(), 5)
            done.append((one, int(got.payload)))
            one.send(puback(got.packet_id))
    return done


def numbers(done):
    return [number for _, number in done]


def member(node, name, group, properties=b""):
    client = node.client(name, properties=properties)
    equal(client.ask(subscribe(1, (group, 1))).data[-1], 1, "SUBACK")
    return client


def jobs(client, count, topic):
    """Publishes 0 to count - 1 to topic(number); all are acknowledged when it returns."""
    client.send(*[publish(topic(n), str(n), 1, n + 1) for n in range(count)])
    equal([client.next().reason for _ in range(count)], [0] * count, "acks")


@OWN
def test_members_that_may_not_read_take_nothing():
    with Issued() as broker:
        rights = [{"permission": "deny", "action": "subscribe", "topic": "jobs/secret"},
                  {"permission": "allow", "action": "subscribe", "topic": "jobs/#"}]
        for n in range(9):
            other = broker.user("", f"other-{n}", password=token(sub="eve", acl=rights),
                                properties=KEPT)
            subscribes(other, ("$share/w/jobs/#", 1), 1)
            if n % 2:
                other.close()
        worker = broker.user("", "worker", password=token(sub="bob"))
        subscribes(worker, ("$share/w/jobs/#", 1), 1)
        jobs(broker.user("", "boss", password=token(sub="bob")), 100, lambda _: "jobs/secret")
        equal(sorted(numbers(work([worker], 100))), list(range(100)))


def test_an_ordered_group_keeps_each_topic_in_order_and_all_workers_busy(broker):
    workers = [member(broker, "first", "$oshare/w/sensor/+", prop(0x21, 20))]
    jobs(broker.client(), 2000, lambda n: f"sensor/{n % 10}")
    workers += [member(broker, f"late-{n}", "$oshare/w/sensor/+", prop(0x21, 20)) for n in (1, 2)]
    done = work(workers, 2000)
    for sensor in range(10):
        equal([n for n in numbers(done) if n % 10 == sensor], list(range(sensor, 2000, 10)))
    equal({one.name for one, _ in done}, {"first", "late-1", "late-2"})


@OWN
@memory(100)
def test_a_client_in_many_groups():
    with Node() as broker:
        client = broker.subscriber(*[(f"$share/g{n}/many", 1) for n in range(1000)])
        publisher = broker.client()
        equal(publisher.ask(publish("many", "7" * (1 << 20), 1, 1)).reason, 0x97, "a GiB of copies")
        jobs(publisher, 1, lambda _: "many")
        equal(numbers(work([client], 1000)), [0] * 1000)


if __name__ == "__main__":
    sys.exit(main(globals()))
