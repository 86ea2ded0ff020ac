"""`skald ctl` on real nodes: its socket, and what it does to a cluster. More is in
tests/scripts/operators."""
import os
import socket
import stat
import sys
from concurrent import futures

from tests.wire.cluster.helpers import goes_on
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.messages import KEPT
from tools.testbed import PATIENCE, READY, Cluster, Node, ask, check, ctl, equal, manage, run, until
from tools.testbed.packets import puback, publish, subscribe


@OWN
def test_a_node_alone():
    with folder() as place:
        data = os.path.join(place, "data")
        check("no node runs" in ctl(data, "status", fails=True), "why nobody answers")
        with Node(arguments=("--port", "0", "--data", data)):
            equal(stat.S_IMODE(os.stat(os.path.join(data, "ctl")).st_mode), 0o600, "mode")
            picture = ask(data, "status")
            equal(picture["waits"], [], "what it waits for")
            equal(len(picture["nodes"]), 1, "nodes")
            ranges = picture["ranges"]
            equal([one["store"] for one in ranges], ["dist"] + ["inbox"] * 8 + ["retain"], "stores")
            check(all(one["leader"] == picture["self"] for one in ranges), f"leaders: {ranges}")
            check("clients   served" in ctl(data, "status"), "status in words")
            check("this node" in ctl(data, "nodes"), "nodes in words")
            refused = ctl(data, "publish", "--tenant", "a/b", "topic", "text", fails=True)
            check("invalid tenant name" in refused, f"a name that no tenant has: {refused}")
            equal(len(ctl(data, "ranges").splitlines()), 11, "lines of ranges")
        check("no node runs" in ctl(data, "status", fails=True), "after its end")
        check(not os.path.exists(os.path.join(data, "ctl")), "no socket is left")


@OWN
def test_clients_of_the_socket_that_never_ask_cost_nothing():
    with folder() as place:
        data = os.path.join(place, "data")
        with Node(arguments=("--port", "0", "--data", data)) as broker:
            before = broker.sockets()
            held = []
            for number in range(100):
                held.append(socket.socket(socket.AF_UNIX))
                held[-1].connect(os.path.join(data, "ctl"))
                held[-1].send(b"\0\0\0\x09half" if number % 2 else b"\xff" * 4096)
            equal(ask(data, "status")["waits"], [], "the node serves")
            check(broker.sockets() <= before + 17, "sockets of the node")
            for one in held:
                one.close()


def question_about_status(place):
    """The bytes that `skald ctl status` sends."""
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(os.path.join(place, "ctl"))
        listener.listen()
        with futures.ThreadPoolExecutor(1) as asks:
            asked = asks.submit(run, "ctl", "--data", place, "status")
            connection, _ = listener.accept()
            with connection:
                question = connection.recv(4096)
            asked.result()
    return question


@OWN
def test_a_question_of_another_release_is_refused_by_its_name():
    with folder() as place:
        question = question_about_status(place).replace(b"status", b"future")
        data = os.path.join(place, "data")
        with Node(arguments=("--port", "0", "--data", data)), \
                socket.socket(socket.AF_UNIX) as connection:
            connection.connect(os.path.join(data, "ctl"))
            connection.sendall(question)
            answer = connection.recv(4096)
            check(b'does not know "future"' in answer, f"the answer: {answer}")


@slow
@OWN
def test_a_node_stops_in_order_while_it_is_asked():
    with folder() as place:
        question = question_about_status(place)
        path = os.path.join(place, "data", "ctl")
        answers = []

        def ask_until_it_ends():
            try:
                while True:
                    with socket.socket(socket.AF_UNIX) as connection:
                        connection.connect(path)
                        connection.sendall(question)
                        answers.append(len(connection.recv(4096)))
            except OSError:
                pass

        for _ in range(5):
            with Node(arguments=("--port", "0", "--data", os.path.dirname(path))) as broker, \
                    futures.ThreadPoolExecutor(4) as asks:
                for _ in range(4):
                    asks.submit(ask_until_it_ends)
                until(lambda: len(answers) > 100, "it answers", PATIENCE)
                equal(broker.stop(), 0, "exit code")
                answers.clear()


@slow
@OWN
@memory(400)
def test_a_removed_node_that_comes_back_logs_why_it_is_refused():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        cluster.kill(2)
        until(lambda: not ask(cluster.data(0), "nodes")[2]["connected"], "node3 is missed", READY)
        ctl(cluster.data(0), "remove", "node3")
        until(lambda: len(ask(cluster.data(0), "nodes")) == 2, "it is forgotten", READY)
        cluster.start(2)
        cluster.nodes[2].wait_for_log("refuses: .*operator has removed it.*empty its data dir")
        cluster.kill(2)


@slow
@OWN
@memory(400)
def test_ranges_are_split_under_load():
    """Clients see no error, and each message arrives once and in order."""
    sessions, messages = 8, 60
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        flows = []
        for number in range(sessions):
            node = cluster.nodes[number % 3]
            receiver = node.client(f"r{number}", clean=False, properties=KEPT)
            equal(receiver.ask(subscribe(1, (f"to/{number}", 1))).type, 9, "SUBACK")
            flows.append((cluster.nodes[(number + 1) % 3].client(f"p{number}"), receiver))

        def send(publisher, number):
            for serial in range(1, messages + 1):
                publisher.send(publish(f"to/{number}", str(serial), 1, serial))
                equal(publisher.next(READY).type, 4, "PUBACK")

        def split_all():
            for one in ask(cluster.data(0), "ranges")[1:9]:
                check("has been split" in manage(cluster.data(0), "split", one["id"]), "split")
        with futures.ThreadPoolExecutor(sessions + 1) as pool:
            sent = [pool.submit(send, publisher, number)
                    for number, (publisher, _) in enumerate(flows)]
            pool.submit(split_all).result()
            for one in sent:
                one.result()
        for _, receiver in flows:
            got = []
            while len(got) < messages:
                packet = receiver.next(READY)
                receiver.send(puback(packet.packet_id))
                got.append(int(packet.payload))
            equal(got, list(range(1, messages + 1)), "messages")
        until(lambda: len(ask(cluster.data(1), "ranges")) == 18, "sixteen ranges of inboxes", READY)


def fill_with_sessions(cluster):
    """Of clients that are away, and get what is published to to/all."""
    until(lambda: cluster.has_voters(3), "three voters", READY)
    for number in range(100):
        client = cluster.nodes[number % 3].client(f"away{number}", clean=False,
                                                  properties=KEPT)
        equal(client.ask(subscribe(1, ("to/all", 1))).type, 9, "SUBACK")
        client.close()


def work_until_a_range_is_split(cluster):
    fill_with_sessions(cluster)
    publisher = cluster.nodes[0].client()

    def is_split():
        publisher.send(publish("to/all", "work", 1, 1))
        equal(publisher.next(READY).type, 4, "PUBACK")
        return any("will be split (range_split)" in line for node in cluster.nodes
                   for line in node.logged("range_split"))
    until(is_split, "a range is split", READY)
    check(len(ask(cluster.data(0), "ranges")) > 10, "there are more ranges")


@slow
@OWN
@memory(400)
def test_a_busy_range_is_split_by_its_balancer():
    eager = "[store.inbox.balancer.range_split]\nmax_commands_per_second = 1\n"
    with Cluster(preamble=eager) as cluster:
        work_until_a_range_is_split(cluster)


@slow
@OWN
@memory(400)
def test_a_node_that_stops_leaves_no_range_without_a_leader():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        for _ in range(3):
            leaders = [one["leader"] for one in ask(cluster.data(0), "ranges")]
            leader = max(leaders, key=leaders.count)
            names = [one["id"] for one in ask(cluster.data(0), "nodes")]
            stops = names.index(leader)
            equal(cluster.nodes[stops].stop(), 0, "exit code")
            # At once: an election would take longer than the question.
            after = [one["leader"] for one in ask(cluster.data((stops + 1) % 3), "ranges")]
            check(None not in after and leader not in after, f"{leader} stopped: {after}")
            cluster.start(stops)
            cluster.wait()


@slow
@OWN
@memory(400)
def test_two_nodes_that_are_left_go_on_as_one_cluster():
    """Whoever runs the command, and on how many of them."""
    with Cluster(5, start=False) as cluster:
        cluster.start_all(env={"store.inbox.voter_count": 5,
                               "store.inbox.balancer.range_split.enabled": "false"})
        until(lambda: cluster.has_voters(5), "five voters", READY)
        until(lambda: goes_on(cluster.nodes), "a session and a retained message", READY)
        for index in (2, 3, 4):
            cluster.kill(index)
        left = (0, 1)
        for index in left:
            until(lambda index=index: "without a leader: 10" in ctl(cluster.data(index), "status"),
                  "no quorum", READY)
        until(lambda: sum(node["silent_ms"] > 3000 for node in ask(cluster.data(0), "nodes")) == 3,
              "they are taken for dead", READY)
        with futures.ThreadPoolExecutor() as operators:
            done = list(operators.map(
                lambda index: run("ctl", "--data", cluster.data(index), "recover", "--yes"), left))
        check(any(code == 0 for code, _, _ in done), f"one of them says that it is done: {done}")

        def leaders(index):
            return [one["leader"] for one in ask(cluster.data(index), "ranges")]
        until(lambda: None not in leaders(0) and leaders(0) == leaders(1), "one cluster", READY)
        until(lambda: goes_on([cluster.nodes[index] for index in left]), "service goes on", READY)


@OWN
def test_a_node_that_waits_for_others():
    cluster = Cluster(start=False)
    node = cluster.start(0)
    node.wait_for_log("waiting for 127.0.0.1")
    check(f"waiting for {cluster.seeds[1]}" in ctl(cluster.data(0), "status"), "what it waits for")
    node.process.kill()
    node.ended()
    cluster.folder.cleanup()


if __name__ == "__main__":
    sys.exit(main(globals()))
