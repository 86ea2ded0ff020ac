"""`skald ctl` on real nodes: what it shows of a cluster, and what it does to one."""
import os
import socket
import stat
import sys
from concurrent import futures

from tests.wire.cluster.helpers import goes_on
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.messages import KEPT
from tools.testbed import (PATIENCE, READY, Cluster, Node, ask, check, ctl, elapse, equal, manage,
                           run, until)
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
def test_a_cluster():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        pictures = []

        def all_agree():
            pictures[:] = [ask(cluster.data(index), "status") for index in range(3)]
            members = [[(one["id"], one["leader"], sorted(one["voters"]))
                        for one in picture["ranges"]] for picture in pictures]
            return members[0] == members[1] == members[2] and \
                all(len(node["address"]) > 0 and node["epoch"] > 0 and node["connected"]
                    for picture in pictures for node in picture["nodes"])
        until(all_agree, f"the same picture on all nodes: {pictures}", READY)
        for picture in pictures:
            equal([node["name"] for node in picture["nodes"]], ["node1", "node2", "node3"], "names")
            check(all(len(one["voters"]) == 3 and one["here"] for one in picture["ranges"]),
                  f"voters: {picture['ranges']}")
        cluster.kill(2)
        until(lambda: not ask(cluster.data(0), "nodes")[2]["connected"], "node3 is missed", READY)
        check("silent for" in ctl(cluster.data(0), "nodes"), "node3 in words")
        until(lambda: ask(cluster.data(0), "nodes")[2]["epoch"] == 0,
              "its liveness epoch has ended", READY)


def members(cluster, index):
    """Of each range, as the node knows them."""
    return [set(one["voters"] + one["learners"]) for one in ask(cluster.data(index), "ranges")]


@slow
@OWN
@memory(400)
def test_a_dead_node_is_removed():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        dead = ask(cluster.data(0), "nodes")[2]
        equal(dead["name"], "node3", "the third node")
        check("itself" in ctl(cluster.data(0), "remove", "node1", fails=True), "not itself")
        check("there are:" in ctl(cluster.data(0), "remove", "node9", fails=True), "no such node")
        cluster.kill(2)
        until(lambda: not ask(cluster.data(0), "nodes")[2]["connected"], "node3 is missed", READY)
        check("2 nodes are left" in ctl(cluster.data(0), "remove", "node3"), "what follows")
        until(lambda: all(dead["id"] not in range for index in (0, 1)
                          for range in members(cluster, index)), "no range names it", READY)
        for index in (0, 1):
            until(lambda index=index: len(ask(cluster.data(index), "nodes")) == 2,
                  "both nodes forget it", READY)
            check(all(len(one["voters"]) == 1 for one in ask(cluster.data(index), "ranges")),
                  "two voters never stand")
        until(lambda: goes_on(cluster.nodes[:2]), "service goes on", READY)
        # It comes back, and is told; also after the others have been started again.
        cluster.nodes[0].stop()
        cluster.start(0)
        cluster.start(2)
        cluster.nodes[0].wait_until_it_serves(READY)
        cluster.nodes[2].wait_for_log("refuses: .*operator has removed it.*empty its data dir")
        until(lambda: "operator has removed" in ctl(cluster.data(2), "status"), "its status", READY)
        until(lambda: len(ask(cluster.data(0), "nodes")) == 2, "it is gone again", READY)
        cluster.kill(2)


@slow
@OWN
@memory(400)
def test_a_living_node_is_removed():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        client = cluster.nodes[0].client("moves", clean=False, properties=KEPT)
        ctl(cluster.data(1), "remove", "node1")
        client.expect_end(0x9C)
        until(lambda: len(ask(cluster.data(1), "nodes")) == 2, "the others forget it", READY)
        again = cluster.nodes[1].client("moves", clean=False, properties=KEPT)
        equal(again.connack.present, 1, "its session is at the others")
        until(lambda: goes_on(cluster.nodes[1:]), "service goes on", READY)
        until(lambda: "removed this node" in ctl(cluster.data(0), "status"), "it says so", READY)
        cluster.kill(0)


@slow
@OWN
@memory(400)
def test_a_leader_is_transferred():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        check("no range" in ctl(cluster.data(0), "transfer", "ffff", "node2", fails=True), "range")
        ctl(cluster.data(0), "balancer", "inbox.range_leader", "off")  # it would undo a transfer
        for place in (0, 4, 9):  # dist, inbox, retain
            one = ask(cluster.data(1), "ranges")[place]
            target = next(node for node in one["voters"] if node != one["leader"])
            manage(cluster.data(1), "transfer", one["id"], target)
            until(lambda place=place, target=target:
                  ask(cluster.data(2), "ranges")[place]["leader"] == target, "it leads", READY)
        until(lambda: goes_on(cluster.nodes), "service goes on", READY)


@slow
@OWN
@memory(400)
def test_a_range_that_is_too_narrow_is_not_split():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)

        def is_refused_as_narrow():
            first = next(one for one in ask(cluster.data(0), "ranges") if one["store"] == "inbox")
            return "too narrow" in run("ctl", "--data", cluster.data(0), "split", first["id"])[2]
        until(is_refused_as_narrow, "a refusal", READY)


@slow
@OWN
@memory(400)
def test_ranges_are_split_under_load():
    """Clients see no error, and each message arrives once and in order."""
    sessions, messages = 8, 60
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        check("only ranges of the inbox" in ctl(
            cluster.data(0), "split", ask(cluster.data(0), "ranges")[0]["id"], fails=True), "dist")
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
def test_a_large_range_is_split_by_its_balancer():
    with Cluster() as cluster:
        fill_with_sessions(cluster)
        publisher = cluster.nodes[0].client()
        for _ in range(20):  # 2 MiB for each of the eight ranges
            publisher.send(publish("to/all", os.urandom(8192), 1, 1))
            equal(publisher.next(READY).type, 4, "PUBACK")
        equal(len(ask(cluster.data(0), "ranges")), 10, "ranges below the limit")
        ctl(cluster.data(0), "tune", "inbox.range_split", "max_stored_mib", "1")
        until(lambda: len(ask(cluster.data(0), "ranges")) > 10, "a range is split", READY)


@slow
@OWN
@memory(400)
def test_a_balancer_is_tuned_on_all_nodes():
    with Cluster() as cluster:
        def tune(index, *words, fails=False):
            return ctl(cluster.data(index), "tune", "inbox.range_split", *words, fails=fails)

        def all_have(text):
            until(lambda: all(text in tune(index) for index in range(3)), text, READY)

        check("from 8 to 256" in tune(0, "max_ranges", "7", fails=True), "the bounds")
        check("no such setting" in tune(0, "ranges", "9", fails=True), "a wrong name")
        check("--reset" in tune(0, "max_ranges", fails=True), "no value")
        tune(0, "max_commands_per_second", "1")
        all_have("max_commands_per_second = 1 (on all nodes")
        check("inbox.range_split has max_commands_per_second = 1 (configured: 10000)"
              in ctl(cluster.data(1), "status"), "status names the change")
        settings = {one["name"]: one for one in ask(cluster.data(1), "status")["balancer_settings"]}
        equal([(name, one["value"]) for name, one in settings.items() if one["changed"]],
              [("max_commands_per_second", 1)], "the change as JSON")
        check(settings["max_ranges"]["value"] >= 8, "unchanged settings are there, too")
        work_until_a_range_is_split(cluster)
        tune(2, "max_commands_per_second", "--reset")
        all_have("max_commands_per_second = 10000 (as configured)")


@slow
@OWN
@memory(400)
def test_a_balancer_is_switched_off_on_all_nodes():
    with Cluster(spread=True) as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        refused = ctl(cluster.data(0), "balancer", "inbox.leader", "off", fails=True)
        check("inbox.range_leader" in refused, f"names that there are: {refused}")
        ctl(cluster.data(0), "balancer", "inbox.range_leader", "off")
        until(lambda: all("range_leader is switched off" in ctl(cluster.data(index), "status")
                          for index in range(3)), "all nodes know", READY)

        def move(to):
            for one in ask(cluster.data(0), "ranges")[1:9]:
                if one["leader"] != to:
                    manage(cluster.data(0), "transfer", one["id"], to)

        def led(node):
            return sum(one["leader"] == node for one in ask(cluster.data(0), "ranges")[1:9])
        first = ask(cluster.data(0), "nodes")[0]["id"]
        move(first)
        until(lambda: led(first) == 8, "one node leads all", READY)
        elapse(5)  # the balancer would have moved the first one after two
        equal(led(first), 8, "nothing moves them")
        ctl(cluster.data(2), "balancer", "inbox.range_leader", "on")
        until(lambda: led(first) <= 3, "it spreads them again", READY)
        equal(ask(cluster.data(1), "status")["balancers_off"], [], "off")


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
def test_ranges_that_lost_their_quorum_are_recovered():
    with Cluster() as cluster:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        check("can elect" in ctl(cluster.data(0), "recover", fails=True), "nothing to recover")
        until(lambda: goes_on(cluster.nodes), "a session and a retained message", READY)
        cluster.kill(1)
        cluster.kill(2)
        until(lambda: "without a leader: 10" in ctl(cluster.data(0), "status"), "no quorum", READY)
        until(lambda: all(node["silent_ms"] > 3000 for node in ask(cluster.data(0), "nodes")[1:]),
              "they are taken for dead", READY)
        asked = ctl(cluster.data(0), "recover", fails=True)
        check("What is lost" in asked and "--yes" in asked, f"it asks first: {asked}")
        ctl(cluster.data(0), "recover", "--yes")
        survivor = cluster.nodes[0]
        until(lambda: goes_on([survivor]), "service goes on", READY)
        equal(survivor.subscriber("alive").next().payload, b"yes", "what was retained")
        for name in ("node2", "node3"):
            ctl(cluster.data(0), "remove", name)
        until(lambda: len(ask(cluster.data(0), "nodes")) == 1, "one node is left", READY)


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
