"""A sink writes values exactly, waits while its target refuses everything, and finishes its last
batch. With a real InfluxDB, PostgreSQL and nginx."""

import contextlib
import http.server
import json
import sys
import threading

from tests.mqtt.connectors.sink.real.cases import SOON, Sinking, arrived, numbers, send, sink_table
from tests.mqtt.connectors.sink.real.stores import Influxdb
from tests.mqtt.connectors.sink.real.targets import Http, Postgresql
from tests.mqtt.connectors.sink.real.trials import runner
from tests.wire.admin.api_site import Site
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, have, main, memory, slow
from tests.wire.sinks.helpers import SERVERS, dead_letters, fresh
from tools.testbed import Node, Server, check, elapse, equal, free_ports, run, until, write_file


def influxdb():
    have("influxd")
    return fresh(Influxdb)


def expect_outage(node, words, count):
    """Sends messages, all of which must wait."""
    send(node, numbers(0, count))
    until(lambda: (now := node.sink())["failures"] >= 3 or now["dead_letters"], "tries", SOON)
    equal(node.sink()["dead_letters"], 0, "dead letters")
    node.until(words, state="failing", lag_messages=count, dead_letters=0)


@slow
@OWN
def test_influxdb_gets_each_value_exactly():
    store = influxdb()
    wanted = {
        b"ON": {"value_text": "ON"},
        b'{"state":"open"}': {"state_text": "open"},
        b"9007199254740993": {"value": 2**53, "value_text": "9007199254740993"},
        b'{"celsius":"21.5"}': {"celsius_text": "21.5"},
        b'{"celsius":21.5}': {"celsius": 21.5},
        b'{"a":{"b":[1,null,"\\"\\t\\\\"]}}': {"a_b_0": 1, "a_b_2_text": '"\t\\'},
        b"two\nlines": {"value_base64": "dHdvCmxpbmVz"},
    }
    with Sinking(store) as node:
        send(node, [*wanted, b"{}"])
        node.drained()
        got = {}
        for one in store.points("mqtt"):
            got.setdefault(one.tags["topic"], {})[one.field] = one.value
        equal(got, {f"in/{n}": fields for n, fields in enumerate(wanted.values())})
        (letter,) = until(lambda: dead_letters(node), "a dead letter")
        check("has no value" in letter["dead_letter_reason"], f"{letter}")
        node.change(text_fields=["value"])  # the field is a float already
        send(node, [b"OFF"])
        node.until("field type conflict", dead_letters=1)


@slow
@OWN
def test_an_influxdb_url_without_db_is_an_outage():
    store = influxdb()
    with Sinking(store, url=f"{store.base}/write") as node:
        check("database is required" in node.ctl("sink", "test", "out", fails=True), "sink test")
        expect_outage(node, "database is required", 20)
        node.change()
        node.until(delivered=20, dead_letters=0)


@slow
@OWN
def test_a_certificate_that_nginx_refuses_is_an_outage():
    target, program, port = fresh(Http), have("nginx"), free_ports(1)[0]
    with folder() as place:
        kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        temporary = "".join(f"{kind}_temp_path {place}/{kind};" for kind in kinds)
        write_file(
            f"{place}/conf",
            f"""daemon off; master_process off; pid {place}/pid; events {{}}
            http {{ access_log off; {temporary} server {{
              listen 127.0.0.1:{port} ssl; ssl_verify_client on;
              ssl_certificate {target.certificate}; ssl_certificate_key {target.key};
              ssl_client_certificate {target.authority.file};
              location / {{ proxy_pass http://127.0.0.1:{target.port}; }} }} }}""",
        )

        def keys(authority):
            files = zip(("certificate_file", "key_file"), authority.sign("sink"), strict=True)
            url = f"https://127.0.0.1:{port}/in"
            return dict(files, url=url, ca_file=target.authority.file)

        command = (program, "-e", f"{place}/errors", "-p", place, "-c", f"{place}/conf")
        with Server(command, port) as nginx:
            nginx.wait_until_it_listens()
            with Sinking(target, **keys(Authority(place, "other"))) as node:
                expect_outage(node, "SSL certificate error", 20)
                problems = ("ctl", "--data", node.config.data, "problems")
                until(lambda: "answers 400" in run(*problems)[1], "the problem", SOON)
                node.change(**keys(target.authority))
                node.drained()
    equal(arrived(target), list(range(20)))


@slow
@OWN
def test_an_error_of_every_write_to_postgresql_is_an_outage():
    serial = "ALTER SEQUENCE mqtt_messages_arrival_seq"
    refusing = """CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN RAISE SQLSTATE ''54000''; END';
        CREATE TRIGGER refuse BEFORE INSERT ON mqtt_messages FOR EACH ROW EXECUTE FUNCTION refuse()
    """
    for code, fault, cure in (
        ("54000", refusing, "DROP TRIGGER refuse ON mqtt_messages"),
        ("2200H", f"{serial} MAXVALUE 5", f"{serial} NO MAXVALUE"),  # in the midst of a batch
    ):
        target = fresh(Postgresql)
        target.sql(fault)
        with Sinking(target) as node:
            send(node, numbers(0, 20))
            until(lambda: (now := node.sink())["failures"] >= 7 or now["dead_letters"], code, SOON)
            equal(node.sink()["dead_letters"], 0, "dead letters")
            node.until(code, state="failing")
            target.sql(cure)
            node.until(delivered=20, dead_letters=0)
        equal(arrived(target), list(range(20)))


@OWN
def test_bad_messages_alone_become_dead_letters():
    for kind, bad in ((Http, b"status-400"), (Postgresql, b"forbidden")):
        target = fresh(kind)
        with Sinking(target) as node:
            for count, more in ((1, 1), (51, 50)):
                send(node, [bad] * more)
                node.until(dead_letters=count, failures=0)
        equal(target.rows(), [])


class SlowWebhook(http.server.ThreadingHTTPServer):
    """Answers only when `may_answer` is set."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self.server.got += [one["payload"] for one in body]
            self.server.may_answer.wait(SOON)
            with contextlib.suppress(OSError):
                self.send_response_only(204)
                self.end_headers()

    def __init__(self, place):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.place, self.got, self.may_answer = place, [], threading.Event()
        self.keys = {"url": f"http://127.0.0.1:{self.server_port}/"}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *error):
        self.may_answer.set()
        self.shutdown()
        super().__exit__(*error)

    @contextlib.contextmanager
    def answering(self, node, name):
        """The block runs while it has the message `name`, and has not answered."""
        self.may_answer.clear()
        send(node, [name.encode()])
        until(lambda: name in self.got, name, SOON)
        yield
        self.may_answer.set()

    def expect(self, node, *names):
        send(node, [b"last"])
        until(lambda: "last" in self.got, "the last message", SOON)
        equal(self.got, [*names, "last"])


@slow
@OWN
def test_the_batch_under_way_comes_once():
    with folder() as place, SlowWebhook(place) as hook:
        with Sinking(hook) as node:
            with hook.answering(node, "pause"):
                node.ctl("sink", "pause", "out")
                node.until(state="paused")
            node.ctl("sink", "resume", "out")
            with hook.answering(node, "save"):
                node.ctl("sink", "set", "out", "--linger-ms", "1")
            with hook.answering(node, "reload"):
                node.change(batch_messages=7)
            with hook.answering(node, "stop"):
                node.process.terminate()
                elapse(3)  # the webhook's time to answer
            node.ended()
        with Node(arguments=("--config", node.config.path)) as node:
            hook.expect(node, "pause", "save", "reload", "stop")


@slow
@OWN
@memory(200)
def test_the_batch_under_way_comes_once_when_the_sink_moves():
    with folder() as place, SlowWebhook(place) as hook, Site(3, sink_table(hook)) as site:
        (first,) = until(lambda: {runner(site)} - {None}, "the sink runs", SOON)
        other = site.nodes[first - 1]
        with hook.answering(other, "drain"):
            site.ctl("drain", f"node{first + 1}")
            others = [site.apis[first - 1], site.apis[first - 2]]
            runs = 'skald_sink_up{sink="out"} 1'
            until(lambda: any(runs in api.metrics_page() for api in others), "the move", SOON)
        hook.expect(other, "drain")


if __name__ == "__main__":
    with SERVERS:
        sys.exit(main(globals()))
