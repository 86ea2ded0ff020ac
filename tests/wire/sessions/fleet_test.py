"""Messages to more persistent sessions than a loop serves in one step."""
import os
import sys

from tests.bench.inboxes import used_mb
from tests.wire.harness import OWN, folder, main, memory, slow
from tools.testbed import Client, Node, check, ctl, equal, fleet, write_file
from tools.testbed.packets import connect, disconnect, puback, publish

SESSIONS = 10_100  # above dispatch::FleetOptions::above
SOME = range(0, SESSIONS, 101)


@slow
@OWN
@memory(400)
def test_a_payload_is_stored_rarely_and_survives():
    """The publishes behind it keep their order."""
    news = os.urandom(4000)
    with folder() as place:
        node = Node(env={"node.data_dir": place + "/data"})
        fleet.enrol([node.port], range(SESSIONS))
        live = node.subscriber((fleet.TOPIC, 0), ("+/all", 0), ("live", 0), version=4, name="live",
                               clean=False)
        publisher = node.client()
        publisher.send(publish(fleet.TOPIC, news, 1, 1, retain=True), publish("live", "second"),
                       *(publish(f"fleet/{fleet.name_of(one)}/command", "own", 1, 2 + one)
                         for one in SOME), publish(fleet.TOPIC, "third"), publish("live", "fourth"))
        publisher.expect(puback(1), *(puback(2 + one) for one in SOME))
        equal([live.next().payload[:8] for _ in range(4)],
              [news[:8], b"second", b"third", b"fourth"])
        ctl(place + "/data", "backup", place + "/backup")
        node.kill()
        for data, more in (("/data", ()), ("/restored", ("--restore", place + "/backup"))):
            with Node(arguments=("--port", "0", "--data", place + data, *more)) as node:
                for one in SOME:
                    check(fleet.queued(node, one) == [news, b"own"], f"device {one} of {data}")
            check(used_mb(place + data + "/stores")[0] < 8, "a copy for each would take 40 MB")


@slow
@OWN
@memory(400)
def test_the_limit_of_a_tenant_holds_over_all_slices():
    with folder() as place:
        write_file(place + "/skald.toml", "[tenant.default]\nMaxPersistentFanout = 2500\n")
        with Node(arguments=("--port", "0", "--config", place + "/skald.toml")) as node:
            fleet.enrol([node.port], range(SESSIONS))
            node.client().exchange(publish(fleet.TOPIC, "news", 1, 1), puback(1))
            reached = sum(len(fleet.queued(node, one)) for one in SOME)
            check(10 < reached < 40, f"{reached} of {len(SOME)}, and not about a quarter")


@slow
@OWN
@memory(400)
def test_a_publisher_that_returns_at_once_leaves_no_will():
    with Node() as node:
        fleet.enrol([node.port], range(SESSIONS))
        watcher = node.subscriber("end")
        for _ in range(10):
            client = Client(node.port)
            client.ask(connect("c", will=("end", "will", 0, False, b"")))
            client.send(publish(fleet.TOPIC, "news"), publish("end", "last words"), disconnect())
            client.close()
        equal({watcher.next().payload for _ in range(10)}, {b"last words"})


if __name__ == "__main__":
    sys.exit(main(globals()))
