"""A message for a shared group belongs to the group, whatever becomes of a member."""
import signal
import sys

from tests.wire.auth.guarded import subscribes
from tests.wire.auth.tokens import Issued, token
from tests.wire.cluster.groups import numbers, work
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import KEPT, leave
from tools.testbed import PATIENCE, Cluster, Node, equal, until
from tools.testbed.packets import PINGREQ, PINGRESP, prop, puback, publish, subscribe

ONE_AT_A_TIME = prop(0x21, 1)


def member(node, name, group, properties=b"", qos=1):
    client = node.client(name, properties=properties)
    equal(client.ask(subscribe(1, (group, qos))).data[-1], qos, "SUBACK")
    return client


def jobs(client, count, topic, qos=1):
    """Publishes 0 to count - 1 to topic(number); all are acknowledged when it returns."""
    client.send(*[publish(topic(n), str(n), qos, n + 1) for n in range(count)])
    equal([client.next().reason for _ in range(count)], [0] * count, "acks")


@slow
@OWN
@memory(400)
def test_jobs_of_a_dead_node_reach_the_living_worker():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", 6 * PATIENCE)
        living = member(cluster.nodes[0], "living", "$share/w/jobs")
        member(cluster.nodes[1], "stopped", "$share/w/jobs")
        jobs(cluster.nodes[1].client(), 1000, lambda _: "jobs")
        cluster.kill(1)
        equal(sorted(numbers(work([living], 1000))), list(range(1000)))


def test_a_worker_that_hangs_holds_one(broker):
    hanging = member(broker, "hanging", "$share/w/hang", ONE_AT_A_TIME)
    working = member(broker, "working", "$share/w/hang")
    jobs(broker.client(), 200, lambda _: "hang")
    done = numbers(work([working], 199))
    held = int(hanging.next().payload)
    hanging.exchange(PINGREQ, PINGRESP)
    equal(sorted(done + [held]), list(range(200)))
    hanging.close()
    equal(numbers(work([working], 1)), [held])


def test_nothing_is_lost_with_the_session_of_a_member(broker):
    ending = member(broker, "ending", "$share/w/end", KEPT)
    away = member(broker, "away", "$share/w/end", KEPT)
    leave(away)
    jobs(broker.client(), 500, lambda _: "end")
    equal(ending.next().payload, b"0")
    broker.client("ending")  # a clean start ends the session
    equal(numbers(work([broker.client("away", clean=False)], 500)), list(range(500)))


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


def test_qos_2_stays_with_a_persistent_member_that_may_have_it(broker):
    first = member(broker, "first-of-2", "$share/w/once", KEPT + ONE_AT_A_TIME, qos=2)
    jobs(broker.client(), 50, lambda _: "once", qos=2)
    sent = first.next()
    first.close()
    second = member(broker, "second-of-2", "$share/w/once", KEPT, qos=2)
    equal(numbers(work([second], 49)), list(range(1, 50)))
    again = broker.client("first-of-2", clean=False).next()
    equal((again.payload, again.packet_id, again.flags & 8), (b"0", sent.packet_id, 8))


def test_a_member_that_keeps_reconnecting_takes_one_window_of_qos_2(broker):
    properties = KEPT + prop(0x21, 5)
    flapping = member(broker, "flapping", "$share/w/flap", properties, qos=2)
    jobs(broker.client(), 100, lambda _: "flap", qos=2)
    equal([int(flapping.next().payload) for _ in range(5)], [0, 1, 2, 3, 4])
    for _ in range(10):
        got = flapping.ask(subscribe(2, ("$share/w/flap", 2)))
        while got.type != 9:  # with SUBACK it has new claims
            got = flapping.next()
        flapping = broker.client("flapping", clean=False, properties=properties)
    other = member(broker, "steady", "$share/w/flap", qos=2)
    broker.client("flapping")
    equal(sorted(numbers(work([other], 95))), list(range(5, 100)))


@OWN
@memory(200)
def test_a_worker_that_hangs_holds_a_small_part_of_the_bytes():
    with Node(env={"mqtt.max_group_bytes": 16 << 20}) as broker:
        member(broker, "hanging", "$share/w/large")
        publisher = broker.client()
        for n in range(20):
            publisher.exchange(publish("large", f"{n:<300000}", 1, 1), puback(1))
        equal(numbers(work([member(broker, "working", "$share/w/large")], 16)), list(range(4, 20)))


@slow
@OWN
@memory(100)
def test_publishes_that_are_stored_first_wait_for_a_small_group():
    """Retained ones, and QoS 2 of persistent sessions."""
    env = {"mqtt.max_group_bytes": 1 << 20, "mqtt.slow_receiver_timeout_ms": 60_000}
    for qos, retain in ((1, True), (2, False)):
        with Node(env=env) as broker:
            worker = member(broker, "worker", "$share/w/job", ONE_AT_A_TIME)
            publishers = [broker.client(f"p{i}", properties=KEPT) for i in range(40)]
            broker.process.send_signal(signal.SIGSTOP)  # so that all is read in one round
            for i, publisher in enumerate(publishers):
                publisher.send(*[
                    publish("job", f"{30 * i + n:<2000}", qos, n + 1, retain=retain)
                    for n in range(30)])
            broker.process.send_signal(signal.SIGCONT)
            equal(sorted(numbers(work([worker], 1200))), list(range(1200)))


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
