"""The HTTP API as backends use it: kept connections, many at once, batches and properties."""
import base64
import concurrent.futures
import json
import socket

from tests.wire.admin.api_site import Site
from tests.wire.admin.served import Secure, Served, send
from tests.wire.harness import OWN, main, memory, slow
from tools.testbed import check, equal, until
from tools.testbed.packets import prop, publish, user


def post(link, token, operation, **parameters):
    """Status and JSON, over a connection that stays."""
    link.request("POST", f"/api/{operation}", json.dumps(parameters),
                 {"Authorization": f"Bearer {token}"})
    answer = link.getresponse()
    return answer.status, json.loads(answer.read())


@OWN
def test_connections_with_a_token_are_kept_alive():
    for kind in (Served, Secure):
        with kind() as broker:
            link, sockets = broker.link(), set()
            for topic, status in (("a", 200), ("a/#", 409), ("b" * 60_000, 200), ("c", 200)):
                equal(post(link, broker.token, "publish", topic=topic)[0], status)
                sockets.add(link.sock)
            check(len(sockets) == 1 and link.sock, "one connection")
            equal(post(link, "skald_wrong", "publish", topic="a")[0], 401)
            equal(link.sock, None, "a request without a valid token ends it")


@OWN
def test_pipelined_requests_are_answered_in_order():
    with Served() as broker:
        head = f"GET /api/%s HTTP/1.1\r\nAuthorization: Bearer {broker.token}\r\n%s\r\n"
        got = send(broker.admin, (head % ("versions", "") + head % ("nothing", "")
                                  + head % ("client", "Connection: close\r\n")).encode())
        equal([one[:3] for one in got.split(b"HTTP/1.1 ")[1:]], [b"200", b"404", b"400"])


@OWN
def test_the_body_of_a_stranger_is_not_awaited():
    with Served() as broker:
        for path, status in ((b"/api/publish", b"401"), (b"/metrics", b"405")):
            got = send(broker.admin, b"POST %s HTTP/1.1\r\nContent-Length: 99999\r\n\r\n" % path)
            equal(got[9:12], status)


@slow
@OWN
def test_many_requests_wait_and_none_fails():
    with Served(descriptors=4096) as broker:
        reader = broker.subscriber("load/#")

        def backend(number):
            link = broker.link()
            statuses = {post(link, broker.token, "publish", topic=f"load/{number}",
                             payload=str(turn), qos=turn)[0] for turn in range(3)}
            statuses.add(post(link, broker.token, "kick", kind="user", name="nobody")[0])
            statuses.add(broker.raw("GET", "/readyz")[0])
            return statuses, link
        with concurrent.futures.ThreadPoolExecutor(128) as pool:
            done = list(pool.map(backend, range(256)))
        equal(set.union(*(statuses for statuses, _ in done)), {200})
        got = {}
        for _ in range(3 * 256):
            one = reader.next()
            got.setdefault(one.topic, []).append(int(one.payload))
        equal(list(got.values()), [[0, 1, 2]] * 256)
        for _, link in done:
            link.close()


@OWN
@memory(64)
def test_probes_have_room_beside_any_number_of_backends():
    with Served(descriptors=1024) as broker:  # 32 places, 28 of them for tokens
        links = [broker.link() for _ in range(40)]
        equal({post(link, broker.token, "publish", topic="a")[0] for link in links}, {200})
        kept = [link for link in links if link.sock]
        equal(len(kept), 28, "the others were asked to close")
        silent = [socket.create_connection(("127.0.0.1", broker.admin)) for _ in range(40)]
        equal(broker.raw("GET", "/livez")[0], 200)
        equal({post(link, broker.token, "publish", topic="a")[0] for link in kept}, {200})
        for one in links + silent:
            one.close()


@OWN
def test_all_properties_arrive():
    sent = (prop(0x01, 1) + prop(0x03, "text/plain") + prop(0x08, "answers/7") + prop(0x09, b"id")
            + user("a", "1") + user("a", "x=y"))
    with Site(1) as site:
        reader, token = site.node.subscriber("to"), site.tokens["operate"]
        message = {"topic": "to", "payload": base64.b64encode(b"hello").decode(), "qos": 0,
                   "encoding": "base64", "payload_is_utf8": True, "content_type": "text/plain",
                   "response_topic": "answers/7", "correlation_data": "aWQ=",
                   "user_properties": [{"name": "a", "value": one} for one in ("1", "x=y")]}
        equal(site.api.call("POST", "publish", token, **message)[0], 200)
        equal(site.api.call("POST", "publish-batch", token, messages=[message])[0], 200)
        site.ctl("publish", "--user-property", "a=1", "--user-property", "a=x=y", "to", "hello",
                 "--utf8", "--content-type", "text/plain", "--response-topic", "answers/7",
                 "--correlation-data", "id")
        for _ in range(3):
            reader.expect(publish("to", b"hello", properties=sent))
        site.ctl("publish", "kept", "x", "--retain", "--message-expiry-s", "600")
        (kept,) = site.ask("retained")["messages"]
        equal(kept["expires_ms"] - kept["received_ms"], 600_000)
        for key, wrong in (("response_topic", "a/#"), ("content_type", "\0"), ("payload", "?"),
                           ("message_expiry_s", 1 << 32), ("encoding", "hex"), ("topic", "a\0"),
                           ("user_properties", [{"name": "\0"}])):
            status, answer = site.api.call("POST", "publish-batch", token,
                                           messages=[message, {**message, key: wrong}])
            text = answer["error"]["message"]
            check(status == 409 and text.startswith("messages[1]") and key in text, text)
        site.ctl("publish", "to", "last")
        equal(reader.next().payload, b"last", "nothing of an invalid batch is published")


@OWN
def test_a_refused_message_harms_no_other():
    with Site(1, "[tenant.default]\nMsgPubPerSec = 5\nMaxUserPayloadBytes = 100\n") as site:
        reader, link = site.node.subscriber("to"), site.api.link()

        def batch(*messages):
            status, answer = post(link, site.tokens["operate"], "publish-batch", messages=messages)
            equal(status, 200, answer)
            return (answer["published"], answer["without_subscribers"],
                    [(one["index"], one["reason"].split()[-1]) for one in answer["failed"]])
        many = [{"topic": "to", "payload": str(number)} for number in range(500)]
        equal(batch({"topic": "to", "payload": "x" * 101}, {"topic": "$SYS/a"}, {"topic": "other"},
                    *many), (501, 1, [(0, "packet_too_large"), (1, "not_authorized")]))
        equal([int(reader.next().payload) for _ in many], list(range(500)))
        site.ctl("limit", "default", "MaximumQoS", "1")
        until(lambda: batch({"topic": "to", "qos": 2}, {"topic": "to"})
              == (1, 0, [(0, "qos_not_supported")]), "the new limit holds")
        link.close()


if __name__ == "__main__":
    raise SystemExit(main(globals()))
