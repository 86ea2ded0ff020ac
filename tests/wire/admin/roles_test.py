"""What a token of the HTTP API and its streams cannot do to tenants. See also tests/scripts/api."""
import signal

from tests.wire.admin.served import Served, Stream, make_token, operations
from tests.wire.harness import OWN, main
from tools.testbed import check, equal, until
from tools.testbed.packets import puback, publish


def followers(broker):
    return len(broker.ask("route", topic="a")["receivers"])


@OWN
def test_streams_and_commands_take_no_places_of_a_tenant():
    limits = "[tenant.default]\nTotalConnections = 1\nTotalTransientSubscriptions = 1\n"
    with Served(more=limits) as broker:
        streams = [Stream(broker, "a")]
        until(lambda: followers(broker) == 1, "the stream has subscribed")
        subscriber = broker.subscriber("a")
        streams.append(Stream(broker, "a"))
        until(lambda: followers(broker) == 3, "a stream of a tenant that is full")
        equal(broker.command("publish", topic="a", payload="x")[0], 200, "a command likewise")
        equal(subscriber.next().payload, b"x")
        for stream in streams:
            equal(stream.event()[1]["payload"], "x")
            stream.close()
        until(lambda: followers(broker) == 1, "the streams have ended")
        used = {one["name"]: one["used"] for one in broker.ask("limits")["limits"]}
        equal(used, {"TotalConnections": 1, "TotalTransientSubscriptions": 1})


@OWN
def test_no_operation_invents_a_tenant():
    with Served(more="[tenant.home]\n") as broker:
        equal(Stream(broker, "#", tenant="invented").status, 409)
        for name, method, parameters in operations(broker.document()):
            if name != "messages":
                broker.call(method, name, broker.token, tenant="invented", **parameters)
        stream = Stream(broker, "#", tenant="home")
        equal(stream.status, 200)
        until(lambda: b'tenant="home"' in broker.raw("GET", "/metrics", broker.token)[2],
              "newer metrics")
        check(b"invented" not in broker.raw("GET", "/metrics", broker.token)[2],
              "the name is in the metrics")
        stream.close()


@OWN
def test_a_stream_ends_with_its_token():
    with Served() as broker:
        gone, gone_entry = make_token("gone", "operate")
        lowered, lowered_entry = make_token("lowered", "operate")
        broker.write([broker.watcher_entry, gone_entry, lowered_entry])
        broker.process.send_signal(signal.SIGHUP)
        until(lambda: broker.call("GET", "status", gone)[0] == 200, "the new tokens")
        stays, *others = (Stream(broker, "a", token) for token in (None, gone, lowered))
        until(lambda: followers(broker) == 3, "all have subscribed")
        broker.write([broker.watcher_entry, make_token("gone", "operate")[1],
                      lowered_entry.replace(" operate ", " read ")])
        broker.process.send_signal(signal.SIGHUP)
        until(lambda: followers(broker) == 1, "two streams have ended")
        broker.client().exchange(publish("a", b"later", 1, 1), puback(1))
        equal(stays.event()[1]["payload"], "later")
        for stream in others:
            check(b"later" not in stream.answer.read(), "a message after the end")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
