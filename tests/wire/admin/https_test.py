"""The page and the HTTP API over TLS: certificates, plain HTTP beside it, strangers."""
import signal
import socket

from tests.wire.admin.chromium import Chromium
from tests.wire.admin.hostile_peers import REQUESTS, besiege, unfinished_handshakes
from tests.wire.admin.page_steps import log_in, stays_at_home
from tests.wire.admin.served import Secure, Served, Stream, operations
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, Bystander, folder, main, measured, memory, slow
from tools.testbed import WireError, check, elapse, equal, until, write_file
from tools.testbed.network import Network
from tools.testbed.packets import publish


@slow
@OWN
def test_everything_works_over_tls():
    with Secure() as broker:
        check(broker.logged(r"https://127.0.0.1:\d+/ for operators"), "the log names the address")
        for name, method, parameters in operations(broker.document()):
            equal(broker.call(method, name, **parameters)[0], 401, f"{name} without a token")
        equal(broker.command("publish", topic="a", payload="x" * 100_000)[0], 200, "a large body")
        status, headers, script = broker.raw("GET", "/chart.js")
        equal((status, len(script)), (200, int(headers["Content-Length"])), "a large file")
        check("'self'" in broker.raw("GET", "/")[1]["Content-Security-Policy"], "the page's policy")
        stream = Stream(broker, "home/#")
        until(lambda: broker.ask("route", topic="home/a")["receivers"], "it has subscribed")
        broker.client("publisher").send(publish("home/a", b"one"))
        equal(stream.event()[1]["payload"], "one")
        stream.close()
        until(lambda: not broker.ask("route", topic="home/a")["receivers"], "it has gone")


@OWN
def test_the_page_in_a_browser():
    """Its policy and its requests fit to https, too."""
    with Secure() as broker, Chromium() as page:
        page.call("Security.setIgnoreCertificateErrors", ignore=True)
        log_in(page, broker, broker.reader_token)
        page.run("location.hash = '#/clients'")
        page.until("document.querySelector('#prefix')")
        equal(page.complaints(), [], "errors of the page")
        stays_at_home(page, broker)


@OWN
def test_a_response_ends_with_a_goodbye():
    """Else careful clients take it for one that was cut."""
    with Secure() as broker:
        with socket.create_connection(("127.0.0.1", broker.admin), 20) as raw, \
                broker.trust.wrap_socket(raw, server_hostname="localhost",
                                         suppress_ragged_eofs=False) as link:
            link.sendall(b"GET /metrics HTTP/1.1\r\n\r\n")
            got = b""
            while piece := link.recv(65536):
                got += piece
        check(got.startswith(b"HTTP/1.1 200"), "an answer")


@slow
@OWN
def test_plain_http_is_for_this_machine():
    """In a namespace of its own, whose address looks like that of a client from elsewhere."""
    with Network(1) as network, network.hosts[0].entered():
        far = network.hosts[0].address
        with Secure(bind="0.0.0.0") as broker:
            equal(broker.plain(), (200, "ok\n"), "Prometheus on the same machine")
            status, text = broker.plain(far)
            equal((status, "https://" in text), (400, True), f"plain HTTP from afar: {text}")
            link = broker.link(far)
            link.request("GET", "/livez")
            equal(link.getresponse().status, 200, "HTTPS from elsewhere")
            link.close()


@OWN
def test_certificates_are_read_anew():
    with Secure() as broker:
        def serial():
            with socket.create_connection(("127.0.0.1", broker.admin), 20) as raw, \
                    broker.trust.wrap_socket(raw, server_hostname="localhost") as link:
                return link.getpeercert()["serialNumber"]
        first = serial()
        broker.sign(days=20)
        broker.process.send_signal(signal.SIGHUP)
        until(lambda: serial() != first, "a new certificate")
        broker.wait_for_log("served.pem: the certificate expires in (19|20) days")
        metrics = broker.plain(path="/metrics")[1]
        check('skald_certificate_expires_seconds{file="' in metrics, "a metric")
        write_file(broker.authority.path("served.key"), "damaged")
        broker.process.send_signal(signal.SIGHUP)
        broker.wait_for_log(r"old configuration is kept: \[admin\] key_file .*served.key: holds no")
        equal(broker.raw("GET", "/livez")[0], 200, "the old certificate serves")


@slow
@OWN
def test_configurations_that_cannot_serve():
    with folder() as place:
        authority = Authority(place)
        certificate, _ = authority.sign("a")
        _, other = authority.sign("b")
        for admin, what in (
                (f'certificate_file = "{place}/none.pem"',
                 f"[admin] certificate_file {place}/none.pem: No such file"),
                (f'certificate_file = "{certificate}"\nkey_file = "{place}/none.key"',
                 f"[admin] key_file {place}/none.key: No such file"),
                (f'certificate_file = "{certificate}"\nkey_file = "{other}"',
                 f"[admin] key_file {other}: holds no private key"),
                (f'certificate_file = "{certificate}"',
                 f"[admin] certificate_file {certificate}: holds no private key"),
                (f'key_file = "{other}"', "has no effect without certificate_file")):
            try:
                Served(admin=admin + "\n")
            except WireError as error:
                check(what in str(error), f"{what} is not in: {error}")
            else:
                raise AssertionError(f"starts: {what}")


@slow
@OWN
def test_handshakes_that_stop():
    """Each keeps its place for ten seconds at most."""
    with Secure() as broker:
        bystander, at_rest = Bystander(broker), broker.sockets()
        links = []
        for data in unfinished_handshakes():
            link = socket.create_connection(("127.0.0.1", broker.admin), 20)
            link.sendall(data)
            links.append(link)
        equal(broker.raw("GET", "/livez")[0], 200, "others are served meanwhile")
        bystander.well("beside handshakes that stop")
        elapse(9)
        until(lambda: broker.sockets() <= at_rest, "they are closed")
        for one in links:
            one.close()
        check("skald_http_timeouts_total 3" in broker.plain(path="/metrics")[1], "they are counted")


@slow
@OWN
@memory(64)
@measured
def test_a_flood_of_strangers_keeps_no_operator_out():
    with Secure() as broker:
        besiege(broker, (*REQUESTS, *unfinished_handshakes()), REQUESTS)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
