"""How clients get in: TLS, WebSocket, the PROXY protocol, unix sockets, certificates."""
import os
import pathlib
import signal
import socket
import ssl
import struct
import subprocess
import sys

from tests.wire.certificates import Authority
from tests.wire.clients.stock import Subscriber
from tests.wire.harness import OWN, Skip, folder, have, main, slow
from tests.wire.listeners.transports import (TLS, WS, WSS, Listening, TlsClient, WebClient, frame,
                                             serves, tls_listener)
from tests.wire.messages import leave
from tools.testbed import Client, WireError, check, equal, until, write_file
from tools.testbed.packets import connect, disconnect, puback, publish


@OWN
def test_tls():
    with folder() as place:
        authority = Authority(place)
        with Listening(tls_listener(authority)) as broker:
            for tls12 in (False, True):
                client = TlsClient(broker.ports[TLS], authority, tls12=tls12)
                equal(client.login("tls"), 0, "CONNACK")
                serves(client)
                leave(client)
                equal(client.socket.recv(10), b"", "close_notify, and not an error")
                client.close()


@OWN
def test_tls_clients_that_publish_and_leave_lose_nothing():
    with folder() as place:
        authority = Authority(place)
        with Listening("", tls_listener(authority)) as broker:
            broker.port = broker.ports["MQTT"]
            reader = broker.subscriber("all")
            for _ in range(5):
                client = TlsClient(broker.ports[TLS], authority)
                packets = [publish("all", b"%05d" % i + b"x" * 1000) for i in range(300)]
                equal(client.login("leaves"), 0, "CONNACK")
                client.send(*packets, disconnect())
                client.close()
                for packet in packets:
                    reader.expect(packet)


@OWN
def test_tls_is_required():
    """Plain bytes, and versions that are too old, end with a line that names the reason."""
    with folder() as place:
        authority = Authority(place)
        with Listening(tls_listener(authority)) as broker:
            plain = broker.socket()
            plain.send(connect("plain"))
            try:
                plain.receive()
            except WireError:
                pass  # an alert of TLS is no packet
            broker.wait_for_log(r"Client <unknown> \[127.0.0.1:\d+\] disconnected: protocol error. "
                                r"\(wrong version number\)")
            old = subprocess.run([have("openssl"), "s_client", "-connect",
                                  f"127.0.0.1:{broker.ports[TLS]}", "-tls1_1", "-cipher",
                                  "ALL@SECLEVEL=0"], input=b"", capture_output=True, check=False,
                                 timeout=30)
            check(old.returncode != 0, "TLS 1.1 is served")


@OWN
def test_client_certificates():
    with folder() as place:
        authority = Authority(place)
        stranger = Authority(place, "stranger")
        gone = authority.sign("gone")
        listener = tls_listener(
            authority, f'client_certificate = "required"\nclient_ca_file = "{authority.file}"\n'
            f'revoked_file = "{authority.revoke(gone[0])}"\nuser_from = "common_name"\n')
        acl = os.path.join(place, "acl")
        write_file(acl, "user dev\ntopic write allowed\n")
        with Listening(listener, rest=f'[auth]\nacl_file = "{acl}"\n') as broker:
            client = TlsClient(broker.ports[TLS], authority, own=authority.sign("dev"))
            equal(client.login("any", user_name="ignored", password="wrong"), 0, "CONNACK")
            for topic, reason in (("allowed", 0x10), ("other", 0x87)):
                client.exchange(publish(topic, b"x", 1, 7), puback(7, reason))
            broker.wait_for_log("as any .*u'dev'")
            for own, why in ((None, "did not return a certificate"),
                             (stranger.sign("dev"), "unable to get local issuer certificate"),
                             (gone, "certificate revoked")):
                try:
                    refused = TlsClient(broker.ports[TLS], authority, own=own)
                    refused.login("x")
                    raise AssertionError(f"let in, though {why}")
                except (WireError, ssl.SSLError, ConnectionError):
                    pass
                broker.wait_for_log(why)


def is_let_in(broker, authority, own):
    try:
        client = TlsClient(broker.ports[TLS], authority, own=own)
        broker.clients.append(client)
        return client.login() == 0 and client
    except (WireError, ssl.SSLError, ConnectionError):
        return False


@OWN
def test_a_spiffe_name_is_a_user():
    name = "spiffe://example.org/ns/home/sensor"
    with folder() as place:
        authority = Authority(place)
        listener = tls_listener(
            authority, f'client_certificate = "required"\nclient_ca_file = "{authority.file}"\n'
            'user_from = "uri"\n')
        pathlib.Path(place, "acl").write_text(f"user {name}\ntopic write allowed\n", "ascii")
        with Listening(listener, rest=f'[auth]\nacl_file = "{place}/acl"\n') as broker:
            own = authority.sign("other", f"DNS:sensor.example.org,URI:{name}")
            client = is_let_in(broker, authority, own)
            check(client, "it is refused")
            broker.wait_for_log(f"u'{name}'")
            for topic, reason in (("allowed", 0x10), ("other", 0x87)):
                client.exchange(publish(topic, b"x", 1, 7), puback(7, reason))
            check(not is_let_in(broker, authority, authority.sign("no-uri")), "without a URI")


def join(path, *files):
    """Writes the files one after the other; `path` may be one of them."""
    text = "".join(pathlib.Path(file).read_text(encoding="ascii") for file in files)
    pathlib.Path(path).write_text(text, encoding="ascii")
    return path


def revoking(authority, lists):
    return Listening(tls_listener(
        authority, f'client_certificate = "required"\nclient_ca_file = "{authority.file}"\n'
        f'revoked_file = "{lists}"\n'))


@OWN
def test_a_revoked_authority_takes_its_certificates_with_it():
    with folder() as place, folder() as below:
        root = Authority(place)
        middle = Authority(below, "middle", above=root)
        own = middle.sign("device")
        join(own[0], own[0], middle.file)
        for of_root, good in ((None, True), ((), True), ((middle.file,), False)):
            lists = [middle.revoke()] + ([] if of_root is None else [root.revoke(*of_root)])
            with revoking(root, join(f"{place}/lists.pem", *lists)) as broker:
                equal(bool(is_let_in(broker, root, own)), good, f"the root revokes {of_root}")


@OWN
def test_a_reload_disconnects_clients_whose_certificates_are_revoked():
    with folder() as place:
        authority = Authority(place)
        kept, stolen = authority.sign("kept"), authority.sign("stolen")
        with revoking(authority, authority.revoke()) as broker:
            stays, goes = (is_let_in(broker, authority, own) for own in (kept, stolen))
            authority.revoke(stolen[0])
            broker.process.send_signal(signal.SIGHUP)
            broker.wait_for_log("disconnected: not authorised. .its certificate is revoked")
            equal(goes.next().reason, 0x87, "DISCONNECT")
            check(not is_let_in(broker, authority, stolen), "it comes back")
            serves(stays)


@OWN
def test_certificates_are_read_anew():
    with folder() as place:
        authority = Authority(place)
        with Listening(tls_listener(authority, days=20, file="served")) as broker:
            broker.wait_for_log("served.pem: the certificate expires in (19|20) days")

            def serial():
                client = TlsClient(broker.ports[TLS], authority)
                return client.socket.getpeercert()["serialNumber"], client
            first, client = serial()
            equal(client.login("stays"), 0, "CONNACK")
            authority.sign("localhost", file="served")
            broker.process.send_signal(signal.SIGHUP)
            until(lambda: serial()[0] != first, "a new certificate")
            second, _ = serial()
            write_file(os.path.join(place, "served.pem"), "damaged")
            broker.process.send_signal(signal.SIGHUP)
            broker.wait_for_log("old configuration is kept: .*served.pem: holds no certificate")
            equal(serial()[0], second, "the certificate after a reload that failed")
            serves(client)


@OWN
def test_configurations_that_cannot_serve():
    with folder() as place:
        authority = Authority(place)
        certificate, _ = authority.sign("a")
        _, other = authority.sign("b")
        for files, what in (
                (f'certificate_file = "{place}/none.pem"', "none.pem: No such file"),
                (f'certificate_file = "{certificate}"\nkey_file = "{other}"', "no private key"),
                (f'certificate_file = "{certificate}"', "no private key")):
            try:
                Listening('protocol = "tls"\n' + files)
            except WireError as error:
                check(what in str(error), f"{what} is not in: {error}")
            else:
                raise AssertionError(f"starts: {what}")


# -- PROXY

@OWN
def test_proxy_protocol():
    header = b"PROXY TCP4 203.0.113.9 127.0.0.1 4711 1883\r\n"
    binary = (b"\r\n\r\n\0\r\nQUIT\n\x21\x11" + struct.pack(">H", 12) +
              socket.inet_aton("203.0.113.10") + socket.inet_aton("127.0.0.1") +
              struct.pack(">HH", 4712, 1883))
    with Listening("proxy = true\n", rest="[mqtt]\nallow_anonymous = true\n") as broker:
        for number, start in enumerate((header, binary)):
            client = broker.socket()
            client.send(start[:9])
            client.send(start[9:], connect(f"behind-{number}"))
            equal(client.next().reason, 0, "CONNACK")
            broker.wait_for_log(rf"from 203.0.113.{9 + number}:{4711 + number} as behind-{number}")
            serves(client)
        for start, why in ((b"", "no PROXY header"), (b"PROXY TCP4 x\r\n", "malformed address")):
            client = broker.socket()
            client.send(start, connect("direct"))
            client.expect_end()
            broker.wait_for_log(why)
    with Listening('proxy = true\nproxy_from = "192.0.2.0/24"\n') as broker:
        client = broker.socket()
        client.send(header, connect("forged"))
        client.expect_end()
        broker.wait_for_log("127.0.0.1 may not connect to port")


@OWN
def test_far_clients_of_a_near_proxy_are_not_near():
    """Without users only clients on loopback are let in. A proxy there does not bring others in."""
    with Listening("proxy = true\n") as broker:
        for start, reason in ((b"PROXY TCP4 203.0.113.9 127.0.0.1 4711 1883\r\n", 0x87),
                              (b"PROXY UNKNOWN\r\n", 0x87),
                              (b"PROXY TCP4 127.0.0.1 127.0.0.1 4711 1883\r\n", 0)):
            client = broker.socket()
            client.send(start, connect("c"))
            equal(client.next().reason, reason, f"CONNACK after {start}")


def answers(port):
    try:
        socket.create_connection(("127.0.0.1", port), 1).close()
        return True
    except OSError:
        return False


# -- unix sockets

@OWN
def test_unix_socket():
    with folder() as place:
        path = os.path.join(place, "mqtt.sock")
        broker = Listening("", f'bind = "{path}"\n')

        def login():
            client = Client(path)
            equal(client.ask(connect("local")).reason, 0, "CONNACK")
            serves(client)
            return client
        client = login()
        try:
            Listening(f'bind = "{path}"\n')
            raise AssertionError("two nodes serve one socket")
        except WireError as error:
            check("Address already in use" in str(error), str(error))
        client.close()
        broker.process.kill()
        broker.ended(10)
        check(os.path.exists(path), "the file of the dead node is gone by itself")
        broker = Listening("", f'bind = "{path}"\n')
        login().close()
        equal(broker.stop(), 0, "exit code")
        check(not os.path.exists(path), "the file is left behind")


# -- WebSocket


@OWN
def test_websocket():
    with folder() as place:
        authority = Authority(place)
        wss = tls_listener(authority, protocol="wss")
        with Listening('protocol = "ws"\n', wss) as broker:
            over = TlsClient(broker.ports[WSS], authority)
            for client in (WebClient(broker.ports[WS]), WebClient(broker.ports[WSS], over)):
                equal(client.ask(connect("web")).reason, 0, "CONNACK")
                serves(client)
                packet = publish("own/cut", b"y" * 1000)
                client.send_raw(frame(0x02, packet[:7]) + frame(0x89, b"ping") +
                                frame(0x80, packet[7:]))
                client.expect(packet)
                leave(client)
                equal(client.closed, 1000, "close code")


@OWN
def test_websocket_refusals():
    with Listening('protocol = "ws"\npath = "/mqtt"\norigins = "https://good.example"\n') as broker:
        for path, headers, status in (("/", "", b"404"), ("/mqtt", "Origin: http://x\r\n", b"403"),
                                      ("/mqtt", "Origin: https://good.example\r\n", b"101")):
            client = WebClient(broker.port, path=path, headers=headers, upgraded=False)
            equal(client.answer.split()[1], status, f"{path} {headers}")
        client.send_raw(frame(0x81, b"text"))
        client.expect_end()
        equal(client.closed, 1003, "close code")
        broker.wait_for_log("WebSocket text frame")


# -- software that people use

JAVASCRIPT = """
const [url, ca] = process.argv.slice(1)
const client = require('mqtt').connect(url, {ca: require('fs').readFileSync(ca), keepalive: 5})
client.on('connect', () => client.subscribe('js', () => client.publish('js', 'x'.repeat(50000))))
client.on('message', (topic, message) => { console.log(message.length); client.end() })
client.on('error', (error) => { console.log(String(error)); process.exit(1) })
"""


@slow
@OWN
def test_mqttjs_over_each_transport():
    node = have("node")
    with folder() as place:
        authority = Authority(place)
        with Listening(tls_listener(authority), 'protocol = "ws"\n',
                       tls_listener(authority, protocol="wss")) as broker:
            for scheme, what in (("mqtts", TLS), ("ws", WS), ("wss", WSS)):
                url = f"{scheme}://localhost:{broker.ports[what]}/mqtt"
                done = subprocess.run([node, "-e", JAVASCRIPT, url, authority.file],
                                      capture_output=True, text=True, timeout=30, check=False,
                                      env={**os.environ, "NODE_PATH": "/usr/share/nodejs"})
                if "Cannot find module" in done.stderr:
                    raise Skip("node-mqtt is not installed")
                equal((done.returncode, done.stdout), (0, "50000\n"),
                      f"{url}: {done.stderr[-500:]}")


@OWN
def test_mosquitto_clients_over_tls():
    publisher = have("mosquitto_pub")
    with folder() as place:
        authority = Authority(place)
        with Listening(tls_listener(authority)) as broker:
            lines = [f"line {i}" for i in range(2000)]
            trust = ("--cafile", authority.file, "-t", "lines", "-q", "1")
            with Subscriber(broker, *trust).subscribed() as subscriber:
                subprocess.run([publisher, "-h", "127.0.0.1", "-p", str(broker.port), *trust, "-l"],
                               input="\n".join(lines), text=True, timeout=60, check=True)
                equal(subscriber.wait_for(len(lines)), lines, "lines")


if __name__ == "__main__":
    sys.exit(main(globals()))
