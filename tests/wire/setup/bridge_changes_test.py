"""A change of a bridge to Mosquitto affects only new messages, and a removed one collects none."""
import signal

from tests.wire.bridges.ends import Mosquitto, Near, client, deliver, subscriber, take
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.setup.site import SetUpSite, table
from tools.testbed import check, equal, free_ports, until
from tools.testbed.packets import disconnect, publish
from tools.testbed.processes import freeze
from tools.testbed.relay import Relay


def topics(*lines):
    return [word for line in lines for word in ("--topics", line)]


def add(site, port, *words):
    return site.ctl("bridge", "add", "far", "--addresses", f"127.0.0.1:{port}",
                    "--retry-max-s", "1", *words)


def send(sender, topic, count):
    for number in range(count):
        deliver(sender, topic, str(number), 1)


def expect(receiver, *runs):
    """Each run is a topic and its number of messages."""
    wanted = [(topic, str(number)) for topic, count in runs for number in range(count)]
    equal([take(receiver)[:2] for _ in wanted], wanted)


def is_collected(node, topic):
    return node.client().ask(publish(topic, "0", 1, 1)).reason == 0


@slow
@OWN
def test_the_file_changes_during_an_outage_and_while_the_node_is_stopped():
    for protocol in ("5", "3.1.1"):
        more = f'protocol = "{protocol}"'
        with folder() as place, Mosquitto(place) as far:
            old = ["v1/# out 1 a/ b/", "c1/# in 1 here/ there/", "same out 1 a/ old/"]
            with Near(place, far.port, old, more) as near:
                near.wait_until_up()
                client(near.port, 4, "keeper", False).subscribe(("here/#", 1)).send(disconnect(4))
                client(far.port, 4, "keeper", False).subscribe(
                    ("b/#", 1), ("old/#", 1), ("new/#", 1)).send(disconnect(4))
                far.stop()
                send(near.client(), "a/v1/x", 100)
                send(near.client(), "a/same", 3)
            far.start()
            send(client(far.port), "there/c1/x", 100)
            far.stop()
            far.start()
            new = ["v2/# out 1", "c2/# in 1", "same out 0 a/ new/"]
            with Near(place, far.port, new, more) as near:
                expect(client(near.port, 4, "keeper", False), ("here/c1/x", 100))
                there = client(far.port, 4, "keeper", False)
                expect(there, ("b/v1/x", 100), ("old/same", 3))
                send(near.client(), "a/same", 1)
                expect(there, ("new/same", 1))


@slow
@OWN
@memory(300)
def test_another_node_delivers_by_the_old_lines():
    with folder() as place, Mosquitto(place) as far, Relay(far.port) as link, SetUpSite(3) as site:
        add(site, link.port, *topics("v1/# out 1 a/ b/", "c in 1 old/"))
        link.closed = True
        link.cut()
        until(lambda: not any(one["up"] for one in site.ask("bridges")["bridges"]), "it is down")
        send(site.node.client(), "a/v1/x", 100)
        send(client(far.port), "c", 100)
        site.ctl("bridge", "set", "far", "--yes", *topics("v2/# out 1", "c in 1 new/"))
        check(not is_collected(site.node, "a/v1/x"), "the removed line collects")
        send(site.node.client(), "v2/x", 5)
        [runner] = {one["node"] for one in site.ask("bridges")["bridges"] if one["troubles"]}
        [name] = [one["name"] for one in site.ask("status")["nodes"] if one["id"] == runner]
        dead = [config.name for config in site.configs].index(name)
        site.kill(dead)
        here = site.nodes[dead - 1].client().subscribe(("old/#", 1), ("new/#", 1))
        there = subscriber(far.port, 5, ("b/#", 1), ("v2/#", 1))
        link.closed = False
        expect(there, ("b/v1/x", 100), ("v2/x", 5))
        expect(here, ("old/c", 100))


@OWN
def test_a_paused_bridge_collects_by_its_lines():
    with folder() as place, Mosquitto(place) as far, SetUpSite(1) as site:
        there, sender = subscriber(far.port, 5, ("#", 1)), site.node.client()
        add(site, far.port, "--paused", "true", *topics("a out 1"))
        send(sender, "a", 3)
        site.ctl("bridge", "set", "far", "--yes", *topics("b out 1"))
        send(sender, "a", 3)
        send(sender, "b", 3)
        # For each change, it connects to this node, and leaves without an ack.
        for seconds in range(20, 26):
            site.ctl("bridge", "set", "far", "--keep-alive-s", str(seconds))
            site.ctl("bridge", "set", "far", *topics("b out 1", f"{seconds} out 1"), "--yes")
        equal(site.node.logged("without an ack|keeps disconnecting"), [], "a stuck message")
        site.ctl("bridge", "resume", "far")
        expect(there, ("a", 3), ("b", 3))


@OWN
def test_a_paused_bridge_goes_on_collecting_when_its_session_is_emptied():
    with folder() as place, Mosquitto(place) as far, SetUpSite(1) as site:
        there, sender = subscriber(far.port, 5, ("#", 1)), site.node.client()
        add(site, far.port, "--paused", "true", *topics("a out 1", "b out 1"))
        send(sender, "a", 3)
        until(lambda: "away" in site.ctl("clients", "$bridge/"), "the bridge has left the node")
        site.ctl("end", "$bridge/far", "--yes")
        send(sender, "b", 3)
        site.ctl("bridge", "resume", "far")
        expect(there, ("b", 3))


@slow
@OWN
def test_a_bridge_collects_although_the_other_broker_stands_still():
    with folder() as place, Mosquitto(place) as far, SetUpSite(1) as site:
        there = subscriber(far.port, 5, ("#", 1))
        freeze(far.process.pid)
        try:
            check("not connected yet" in add(site, far.port, *topics("a out 1")), "the note")
            send(site.node.client(), "a", 3)
        finally:
            far.process.send_signal(signal.SIGCONT)
        expect(there, ("a", 3))


@OWN
def test_a_removed_bridge_asks_and_collects_nothing_more():
    with folder() as place, Mosquitto(place) as far, SetUpSite(1) as site:
        there = subscriber(far.port, 5, ("#", 1))
        for remove in (("bridge", "remove", "far"), ("apply", site.file("bridge = []"), "--prune")):
            add(site, far.port, *topics("a out 1"))
            site.ctl("bridge", "pause", "far")
            send(site.node.client(), "a", 7)
            said = site.ctl(*remove, fails=True)
            check("erases 7 unsent messages in the session $bridge/far" in said, said)
            site.ctl(*remove, "--yes")
            check(not is_collected(site.node, "a"), "it collects")
            equal(site.ask("clients", prefix="$bridge/far")["clients"], [], "its session")
            add(site, far.port, *topics("b out 1"))
            send(site.node.client(), "b", 1)
            expect(there, ("b", 1))
            until(lambda: site.ask("client", id="$bridge/far")["client"][0]["queued"] == 0, "acks")
            site.ctl(*remove)


@OWN
def test_a_bridge_or_sink_that_has_left_the_file_collects_nothing_more():
    nowhere = f"127.0.0.1:{free_ports(1)[0]}"
    with SetUpSite(1, table("bridge", name="far", addresses=[nowhere], topics=["a out 1"])
                   + table("sink", name="s", filter="b", url=f"http://{nowhere}/")) as site:
        until(lambda: is_collected(site.node, "a"), "the bridge collects")
        site.send("b")
        site.reload()
        for _ in range(2):
            until(lambda: not is_collected(site.node, "a"), "the bridge has stopped")
            until(lambda: not is_collected(site.node, "b"), "the sink has stopped")
            check(site.ask("client", id="$bridge/far")["client"][0]["queued"] > 0, "its messages")
            check("the bridge was removed" in site.ctl("route", "a"), "`route` tells it")
            check(site.held()["sink:s"] > 0, "those of the sink")
            site.restart(0, "")


@OWN
def test_a_change_that_strands_messages_asks():
    with SetUpSite(1, "[tenant.shop]\n") as site:
        add(site, 1, "--paused", "true", *topics("a both 1"))
        site.send("a", "a")
        for words, loss in (("--tenant shop", "erases 2 unsent messages"),
                            ("--tenant shop", "gives the new tenant any messages"),
                            ("--client-id other", "abandons any messages"),
                            ("--clean-start true", "abandons any messages")):
            said = site.ctl("bridge", "set", "far", *words.split(), fails=True)
            check(loss in said, said)
        site.ctl("bridge", "set", "far", "--keep-alive-s", "9", "--client-id", "far")
        site.ctl("bridge", "set", "far", "--tenant", "shop", "--yes")
        check(not is_collected(site.node, "a"), "it collects in its old tenant")
        check("$bridge/far" in site.ctl("route", "a", "--tenant", "shop"), "the new tenant")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
