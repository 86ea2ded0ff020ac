"""After `skald ctl erase`, no sink or bridge sends, fetches or shows what it had a copy of."""
import http.server
import json
import signal
import threading

from tests.wire.bridges.ends import Mosquitto, client, deliver, subscriber, take
from tests.wire.harness import OWN, folder, main, slow
from tests.wire.setup.site import SetUpSite, table
from tools.testbed import check, equal, until
from tools.testbed.processes import freeze

ERASE = ("erase", "--client", "gone", "--filter", "dev/gone/#", "--yes", "--no-wait")


class Webhook(http.server.ThreadingHTTPServer):
    """It fails, and quotes the request, until it `works`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            works = self.server.works
            body = self.rfile.read(int(self.headers["Content-Length"]))
            if works:
                self.server.taken += body
            quote = b"" if works else body[:400]
            self.send_response_only(200 if works else 500)
            self.send_header("Content-Length", str(len(quote)))
            self.end_headers()
            self.wfile.write(quote)

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.works, self.taken = False, b""
        threading.Thread(target=self.serve_forever, daemon=True).start()


def bridge(far, line):
    return table("bridge", name="far", addresses=[f"127.0.0.1:{far.port}"], topics=[line],
                 retry_max_s=1)


def await_bridge(site):
    until(lambda: any(one["up"] for one in site.ask("bridges")["bridges"]), "the bridge is up")


def publish_secrets(site, size):
    device = site.node.client("gone")
    for _ in range(20):
        deliver(device, "dev/gone/secret", "secret".ljust(size, "."), 1)
    deliver(site.node.client("stays"), "dev/stays", "neighbour", 1)


def shown(site):
    return [name for name in ("sinks", "bridges", "problems", "journal")
            if "secret" in json.dumps(site.ask(name))]


@slow
@OWN
def test_a_failing_webhook_gets_nothing_and_is_not_quoted():
    # With the larger size the sink has stopped reading, so its node cannot reach it.
    for size in (10, 150_000):
        with Webhook() as hook, SetUpSite(1, table(
                "sink", name="out", filter="dev/#", type="http", retry_max_s=1,
                url=f"http://127.0.0.1:{hook.server_port}/")) as site:
            publish_secrets(site, size)
            until(lambda: {"sinks", "problems"} <= set(shown(site)), "the sink is blocked", 120)
            site.ctl(*ERASE)
            after = shown(site)
            hook.works = True
            until(lambda: b"neighbour" in hook.taken, "the neighbour's message")
            equal((hook.taken.count(b"dev/gone/secret"), after, shown(site)), (0, [], []))
            hook.shutdown()


@slow
@OWN
def test_a_bridge_that_is_behind_sends_nothing():
    with folder() as place, Mosquitto(place) as far, SetUpSite(
            1, bridge(far, "dev/# both 1")) as site:
        await_bridge(site)
        there = subscriber(far.port, 5, ("dev/#", 1))
        freeze(far.process.pid)
        try:
            filler = site.node.client()  # for the socket of the other broker
            for _ in range(8):
                deliver(filler, "dev/filler", "." * 500_000, 1)
            publish_secrets(site, 100_000)
            site.ctl(*ERASE)
        finally:
            far.process.send_signal(signal.SIGCONT)
        topics = []
        while "dev/stays" not in topics:
            topics.append(take(there)[0])
        equal(set(topics), {"dev/filler", "dev/stays"})


@slow
@OWN
def test_a_bridge_does_not_bring_back_an_erased_retained_message():
    with folder() as place, Mosquitto(place) as far, SetUpSite(
            1, bridge(far, "dev/# both 0")) as site:
        def retained():
            return {one["topic"]: one["payload"] for one in site.ask("retained")["messages"]
                    if one["topic"].startswith("dev/")}
        await_bridge(site)
        there = client(far.port)
        deliver(there, "dev/gone/state", "secret", 1, retain=True)
        until(retained, "the value has come")
        site.ctl(*ERASE)
        site.restart(0, "")
        deliver(there, "dev/stays", "neighbour", 1, retain=True)
        site.restart(0, bridge(far, "dev/# both 0"))
        until(lambda: "dev/stays" in retained(), "the copies")
        deliver(there, "dev/last", "x", 1, retain=True)
        until(lambda: "dev/last" in retained(), "all copies")
        check("dev/gone/state" not in retained(), retained())
        deliver(there, "dev/gone/state", "of the next owner", 1, retain=True)
        until(lambda: retained().get("dev/gone/state") == "of the next owner", "a new value")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
