"""A target, broker or client that quotes a payload in its refusal shows it only to operators with
the right to payloads."""
import json
import socket

from tests.mqtt.connectors.sink.real.cases import SOON, send, sink_table
from tests.mqtt.connectors.sink.real.targets import Http, Postgresql
from tests.wire.admin.api_site import Site
from tests.wire.admin.served import operations
from tests.wire.harness import OWN, main, slow
from tools.testbed import Client, check, until
from tools.testbed.packets import block, disconnect, frame, prop

QUOTE = "quote-me"


def expect_shown(site, operation, **parameters):
    until(lambda: QUOTE in json.dumps(site.ask(operation, **parameters)), operation, SOON)


def expect_hidden(site, logged):
    until(lambda: any(node.logged(logged) for node in site.nodes), f"the log has {logged}")
    texts = [("the log", "".join(node.log)) for node in site.nodes]
    for api in site.apis:
        texts.append(("metrics", api.metrics_page()))
        for name, method, sample in operations(api.document()):
            sample = {"name": "dead:out"} if name == "peek" else sample
            texts.append((name, json.dumps(api.call(method, name, site.tokens["read"], **sample))))
    leaks = {where for where, text in texts if QUOTE in text}
    check(not leaks, f"the payload is in {sorted(leaks)}")


def refuse_at(target, count, payload):
    target.clear()
    with Site(count, sink_table(target)) as site:
        until(lambda: site.ask("sinks")["sinks"][0]["state"] == "running", "the sink runs", SOON)
        site.ask("trace")
        send(site.node, [payload.encode()])
        expect_shown(site, "sinks")
        check(QUOTE in site.ctl("sinks"), "skald ctl shows it")
        if "500" not in payload:
            dead = until(lambda: site.ask("peek", name="dead:out")["messages"], "a dead letter")
            check(QUOTE in dead[0]["dead_letter_reason"], f"{dead}")
        expect_hidden(site, "sink out: ")


@slow
@OWN
def test_http_on_one_node():
    with Http() as target:
        for status in (422, 500):
            refuse_at(target, 1, f"status-{status} {QUOTE}")


@slow
@OWN
def test_http_on_three_nodes():
    with Http() as target:
        refuse_at(target, 3, f"status-422 {QUOTE}")


@slow
@OWN
def test_postgresql():
    with Postgresql() as target:
        refuse_at(target, 1, json.dumps({"n": QUOTE}))


@OWN
def test_a_client():
    with Site(1) as site:
        client = site.node.client("worker")
        site.ask("trace")
        client.send(disconnect(reason=0x99, properties=prop(0x1F, QUOTE)))
        expect_shown(site, "trace")
        expect_hidden(site, "worker")


@slow
@OWN
def test_a_bridged_broker():
    words = prop(0x1F, QUOTE)
    for answer in (frame(0x20, b"\0\x87" + block(words)),
                   frame(0x20, b"\0\0\0") + disconnect(reason=0x99, properties=words)):
        with socket.create_server(("127.0.0.1", 0)) as server, Site(1, (
                '[[bridge]]\nname = "cloud"\ntopics = ["up/# out 1"]\n'
                f'addresses = ["127.0.0.1:{server.getsockname()[1]}"]\n')) as site:
            server.settimeout(SOON)
            for _ in range(2):  # a bridge with a new session leaves its first connection at once
                remote = Client.of(server.accept()[0])
                remote.receive()
                remote.send(answer)
            expect_shown(site, "bridges")
            check(QUOTE in site.ctl("bridges"), "skald ctl shows it")
            expect_hidden(site, "down: ")
            remote.close()


if __name__ == "__main__":
    raise SystemExit(main(globals()))
