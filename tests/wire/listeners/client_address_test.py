"""Where a client comes from: no client chooses its address, none from afar counts as one on
loopback, and health checks are no clients."""
import contextlib
import socket
import struct

from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main
from tests.wire.listeners.transports import TLS, WS, Listening, TlsClient, WebClient, tls_listener
from tools.testbed import Client, check, equal, until
from tools.testbed.packets import connect

WEB = 'protocol = "ws"\n'
PROXY_LOCAL = b"\r\n\r\n\0\r\nQUIT\n\x20\0\0\0"
REFUSED = 0x87  # without users, only clients on loopback get in


def comes(broker, headers, reason, address, proxy_header=None):
    """A WebSocket client gets this CONNACK, and the log has this address."""
    name = f"client-{len(broker.clients)}"
    below = broker.socket()
    if proxy_header:
        below.send(proxy_header)
    client = WebClient(broker.port, below, "".join(f"{line}\r\n" for line in headers))
    equal(client.ask(connect(name)).reason, reason, f"CONNACK after {headers}")
    broker.wait_for_log(rf"Client {name} \[{address}:" if reason else f"{address}:.* as {name} ")


@OWN
def test_behind_proxy_headers_a_client_does_not_name_its_address():
    with Listening(WEB + "proxy = true\n") as broker:
        far = b"PROXY TCP4 203.0.113.9 127.0.0.1 4711 1883\r\n"
        comes(broker, ["X-Forwarded-For: 127.0.0.1"], REFUSED, "203.0.113.9", far)
        comes(broker, ["X-Forwarded-For: 192.0.2.1"], REFUSED, "203.0.113.9", far)
        for unknown in (b"PROXY UNKNOWN\r\n", PROXY_LOCAL):
            comes(broker, ["X-Forwarded-For: 127.0.0.5"], REFUSED, "127.0.0.1", unknown)


@OWN
def test_a_relay_on_loopback_passes_on_no_address_of_its_client():
    with Listening(WEB) as broker:
        comes(broker, [], 0, "127.0.0.1")
        for claimed in ("127.0.0.5", "192.0.2.1"):
            comes(broker, [f"X-Forwarded-For: {claimed}"], REFUSED, "127.0.0.1")


@OWN
def test_any_header_of_a_proxy_tells_that_the_client_is_elsewhere():
    with Listening(WEB) as broker:
        for header in ("X-Forwarded-For:", "Forwarded: for=192.0.2.1", "X-Real-IP: 192.0.2.1",
                       "Via: 1.1 proxy"):
            comes(broker, [header], REFUSED, "127.0.0.1")


@OWN
def test_an_http_proxy_tells_its_client():
    with Listening(WEB + "forwarded_for = true\n") as broker:
        comes(broker, ["X-Forwarded-For: 127.0.0.5, 203.0.113.9"], REFUSED, "203.0.113.9")
        comes(broker, ["X-Forwarded-For: 127.0.0.5"], 0, "127.0.0.5")
        for untold in ([], ["X-Forwarded-For: unknown"]):
            comes(broker, untold, REFUSED, "127.0.0.1")
    with Listening(WEB + 'forwarded_for = true\nproxy_from = "192.0.2.0/24"\n') as broker:
        comes(broker, ["X-Forwarded-For: 127.0.0.5"], REFUSED, "127.0.0.1")


@OWN
def test_pages_of_other_sites_are_not_on_loopback():
    with Listening(WEB) as broker:
        for origin in ("http://localhost:8080", "https://127.0.0.1", "http://[::1]:80"):
            comes(broker, [f"Origin: {origin}"], 0, "127.0.0.1")
        for origin in ("https://example.org", "http://localhost.example.org", "null"):
            comes(broker, [f"Origin: {origin}"], REFUSED, "127.0.0.1")
    with Listening(WEB + 'origins = "https://example.org"\n') as broker:
        comes(broker, ["Origin: https://example.org"], 0, "127.0.0.1")


def check_health(port, data=b"", link=None):
    """Connects, sends, and waits until the node has closed, too."""
    with link or socket.create_connection(("127.0.0.1", port), 10) as peer:
        peer.sendall(data)
        peer.shutdown(socket.SHUT_WR)
        with contextlib.suppress(ConnectionError):
            while peer.recv(4096):
                pass


def logs_only_what_follows(broker, port):
    """After the health checks, a peer that makes a mistake has its two lines, and they are the
    only ones."""
    check_health(port, b"\0" * 20)
    until(lambda: broker.logged("disconnected: (protocol error|malformed)"), "the mistake")
    broker.stop()
    equal(len(broker.logged("New connection|disconnected")), 2, "".join(broker.log[-12:]))


@OWN
def test_health_checks_over_tcp_leave_no_line():
    with Listening("") as broker:
        reset = socket.create_connection(("127.0.0.1", broker.port), 10)
        reset.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        reset.close()
        check_health(broker.port)
        logs_only_what_follows(broker, broker.port)


@OWN
def test_health_checks_of_a_proxy_leave_no_line():
    with Listening("proxy = true\n") as broker:
        for header in (b"", PROXY_LOCAL, b"PROXY TCP4 127.0.0.1 127.0.0.1 4711 1883\r\n"):
            check_health(broker.port, header)
        logs_only_what_follows(broker, broker.port)


@OWN
def test_health_checks_over_tls_leave_no_line():
    with folder() as place:
        authority = Authority(place)
        with Listening(tls_listener(authority)) as broker:
            check_health(broker.ports[TLS])
            check_health(0, link=TlsClient(broker.ports[TLS], authority).socket)
            logs_only_what_follows(broker, broker.ports[TLS])


@OWN
def test_health_checks_over_http_leave_no_line():
    with Listening(WEB + 'path = "/mqtt"\n') as broker:
        for request in ("GET /mqtt HTTP/1.1", "GET / HTTP/1.1", "OPTIONS / HTTP/1.0"):
            check_health(broker.ports[WS], f"{request}\r\nHost: x\r\n\r\n".encode())
        check_health(0, link=WebClient(broker.ports[WS], path="/mqtt").socket)
        logs_only_what_follows(broker, broker.ports[WS])


@OWN
def test_a_client_that_leaves_within_its_connect_is_no_health_check():
    with Listening("") as broker:
        client = Client(broker.port)
        check_health(0, connect("cut")[:5], client.socket)
        broker.wait_for_log(f"Client <unknown> .*:{client.port}. disconnected")
        check(broker.logged(f"New connection from 127.0.0.1:{client.port} "), "its first line")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
