"""Attacks on what stands before MQTT: TLS, WebSocket, the PROXY protocol; as in attack_test.py."""
import socket
import struct
import subprocess
import sys

from tests.wire import bounds
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, have, main, measured, memory, slow
from tests.wire.listeners.transports import (TLS, WS, Listening, TlsClient, WebClient, frame,
                                             serves, tls_listener)
from tools.testbed import WireError, check, equal, until
from tools.testbed.packets import connect

CROWD = 500
IMPATIENT = "[mqtt]\nconnect_timeout_ms = 2000\n"


def crowd_is_sent_away(broker, port, start, new_client):
    """Connections that begin and do not go on: others get in meanwhile, and all end in time."""
    before = broker.sockets()
    crowd = [socket.create_connection(("127.0.0.1", port)) for _ in range(CROWD)]
    for link in crowd:
        link.sendall(start)
    with bounds.within(1.5, "a client gets in beside the crowd"):
        serves(new_client())
    until(lambda: broker.sockets() <= before + 2, "the crowd is sent away")
    for link in crowd:
        link.close()


@slow
@OWN
@memory(48)
@measured
def test_35_handshakes_that_stop():
    with folder() as place:
        authority = Authority(place)
        with Listening(tls_listener(authority), rest=IMPATIENT) as broker:
            def client():
                new = TlsClient(broker.ports[TLS], authority)
                equal(new.login("punctual"), 0, "CONNACK")
                return new
            # The head of a ClientHello of 512 bytes, and a part of it.
            start = b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + bytes(100)
            crowd_is_sent_away(broker, broker.ports[TLS], start, client)


@OWN
def test_35_renegotiation_and_records():
    with folder() as place:
        authority = Authority(place)
        with Listening(tls_listener(authority)) as broker:
            address = f"127.0.0.1:{broker.ports[TLS]}"
            done = subprocess.run([have("openssl"), "s_client", "-connect", address, "-tls1_2"],
                                  input=b"R\n", capture_output=True, timeout=30, check=False)
            check(b"no renegotiation" in done.stderr, done.stderr[-300:])
            for record in (b"\x16\x03\x01\xff\xff" + bytes(70_000),  # longer than one may be
                           b"\x17\x03\x03\x00\x10" + bytes(16),      # data before the handshake
                           b"\x80\x2e\x01\x00\x02" + bytes(60),      # SSL 2
                           bytes(100)):
                link = socket.create_connection(("127.0.0.1", broker.ports[TLS]), 10)
                try:
                    link.sendall(record)
                    while link.recv(1000):
                        pass
                except ConnectionError:
                    pass
            serves_tls = TlsClient(broker.ports[TLS], authority)
            equal(serves_tls.login("after"), 0, "CONNACK")


@OWN
def test_35_client_certificate_that_has_expired():
    with folder() as place:
        authority = Authority(place)
        listener = tls_listener(authority, 'client_certificate = "optional"\n'
                                f'client_ca_file = "{authority.file}"\n')
        with Listening(listener) as broker:
            try:
                old = TlsClient(broker.ports[TLS], authority, own=authority.sign("old", days=0))
                equal(old.login("old"), "an end", "CONNACK for an expired certificate")
            except (WireError, OSError) as error:
                check("CONNACK for" not in str(error), error)
            broker.wait_for_log("certificate has expired")
            equal(TlsClient(broker.ports[TLS], authority).login("none"), 0, "without a certificate")


@slow
@OWN
@memory(48)
@measured
def test_36_requests_that_stop():
    with Listening('protocol = "ws"\n', rest=IMPATIENT) as broker:
        def client():
            new = WebClient(broker.ports[WS])
            equal(new.ask(connect("punctual")).reason, 0, "CONNACK")
            return new
        start = b"GET / HTTP/1.1\r\nCookie: " + b"x" * 10_000
        crowd_is_sent_away(broker, broker.ports[WS], start, client)


@OWN
@memory(16)
def test_36_frames_that_promise_much_and_pings():
    with Listening('protocol = "ws"\n') as broker:
        bystander = broker.ports[WS]
        greedy = WebClient(bystander)  # a frame of 2^40 bytes is a stream like any other
        greedy.send_raw(b"\x82\xff" + struct.pack(">Q", 1 << 40) + bytes(4) + connect("greedy"))
        equal(greedy.next().reason, 0, "CONNACK")
        flood = WebClient(bystander)
        equal(flood.ask(connect("flood")).reason, 0, "CONNACK")
        flood.socket.settimeout(1)
        pings = frame(0x89, b"x" * 125) * 500
        try:
            for _ in range(400):  # 26 MB; the pongs are not read
                flood.send_raw(pings)
        except (TimeoutError, ConnectionError):
            pass
        other = WebClient(bystander)
        equal(other.ask(connect("other")).reason, 0, "CONNACK")
        serves(other)


@slow
@OWN
@memory(48)
@measured
def test_37_proxy_headers_that_stop():
    with Listening("proxy = true\n", "", rest=IMPATIENT) as broker:
        first, second = (int(line.split(" for ")[0].rsplit(":", 1)[1])
                         for line in broker.logged("listens on"))

        def client():
            broker.port = second
            return broker.client("punctual")
        start = b"\r\n\r\n\0\r\nQUIT\n\x21\x11" + struct.pack(">H", 4000) + bytes(3000)
        crowd_is_sent_away(broker, first, start, client)


if __name__ == "__main__":
    sys.exit(main(globals()))
