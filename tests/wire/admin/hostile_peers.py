"""Peers that mean no good to the ports for operators: floods, requests without an end, handshakes
that stop, random bytes."""
import contextlib
import http.client
import os
import socket
import ssl
import threading
import time

from tests.wire import bounds
from tests.wire.harness import Bystander
from tools.testbed import PATIENCE, check, equal

ANSWERS = 10
HEAD = b"POST /api/publish HTTP/1.1\r\nContent-Length: 131072\r\n\r\n"
# Nothing, half of a head, no token, a large body without one, an answer that nobody reads, bytes.
REQUESTS = (b"", b"GET /api/status HTT", b"GET /api/status HTTP/1.1\r\n\r\n", HEAD + b"x" * 131_000,
            b"GET /chart.js HTTP/1.1\r\n\r\n", os.urandom(4096))


def client_hello():
    """The first words of a TLS client."""
    said = ssl.MemoryBIO()
    stranger = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), said,
                                                                server_hostname="localhost")
    with contextlib.suppress(ssl.SSLWantReadError):
        stranger.do_handshake()
    return said.read()


def unfinished_handshakes():
    """A byte, half of the first message, all of it and no more, a record that is none."""
    hello = client_hello()
    return hello[:1], hello[:len(hello) // 2], hello, hello[:5] + os.urandom(4096)


def careless():
    """An SSL context that trusts everybody."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


@contextlib.contextmanager
def flood(port, shapes, tls=(), threads=4):
    """Connections that send one of the shapes and stay, up to 50 of each thread. Those of `tls` are
    sent after a handshake."""
    stop, context = threading.Event(), careless()
    words = [(shape, False) for shape in shapes] + [(shape, True) for shape in tls]

    def run(number):
        links = []
        while not stop.is_set():
            data, secret = words[(number + len(links)) % len(words)]
            with contextlib.suppress(OSError):
                link = socket.create_connection(("127.0.0.1", port), timeout=5)
                links.append(link)
                if secret:
                    links[-1] = link = context.wrap_socket(link)
                link.sendall(data)
            if len(links) > 50:
                for one in links:
                    one.close()
                links = []
        for one in links:
            one.close()
    running = [threading.Thread(target=run, args=(number,)) for number in range(threads)]
    for one in running:
        one.start()
    try:
        yield
    finally:
        stop.set()
        for one in running:
            one.join()


def besiege(broker, shapes, tls=()):
    """The flood goes against the API of the node `broker`, which is a Served: operators get their
    answers, clients notice nothing, memory is bounded."""
    bystander = Bystander(broker)
    before, served, longest = broker.memory(), 0, 0.0
    with flood(broker.admin, shapes, tls):
        began = time.monotonic()
        # A loaded machine answers slowly, so the flood lasts until there are enough answers.
        while time.monotonic() - began < (5 if served >= ANSWERS else 3 * PATIENCE):
            begun = time.monotonic()
            with contextlib.suppress(OSError, http.client.HTTPException):
                served += broker.call("GET", "clients", broker.token)[0] == 200
            longest = max(longest, time.monotonic() - begun)
            bystander.well("a client beside a flood")
    print(f"{served} answers for the operator, the slowest after {longest:.2f} s")
    check(served >= ANSWERS, f"answers for the operator: {served}")
    bounds.memory(broker.memory() - before, 48 << 20)
    equal(broker.ask("status")["waits"], [], "the node serves")
