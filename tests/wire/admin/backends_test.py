"""The HTTP API as backends use it: kept connections, and many requests at once."""
import concurrent.futures
import json
import socket

from tests.wire.admin.served import Secure, Served, send
from tests.wire.harness import OWN, main, memory, slow
from tools.testbed import check, equal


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


if __name__ == "__main__":
    raise SystemExit(main(globals()))
