"""Nodes from `skald init` at work: the set-up, growth, and Prometheus."""
import contextlib
import json
import pathlib
import re
import shutil
import socket
import ssl
import time
import types

from tests.docs.page import blocks
from tests.wire.clocks import WallClock, wrong_clock
from tests.wire.harness import OWN, folder, have, main, preloaded, slow
from tests.wire.listeners.transports import TlsClient, WebClient
from tests.wire.messages import acked
from tools.testbed import (LONG, ROOT, Endpoint, Node, Server, ask, check, ctl, equal, free_ports,
                           output, run, until)
from tools.testbed.packets import connect, publish

NOT_AUTHORIZED = 0x87


class Site:
    """A folder of `skald init`. Its nodes run on free ports."""

    def __init__(self, place):
        self.place, self.ports, self.nodes = pathlib.Path(place), {}, {}
        self.authority = types.SimpleNamespace(file=f"{place}/certificates/clients/authority.pem")

    def skald(self, *words):
        return output(*words, cwd=self.place)

    def port(self, written):
        if written not in self.ports:
            self.ports[written] = free_ports(1)[0]
        return self.ports[written]

    def data(self, number):
        return f"{self.place}/node{number}/data"

    def launch(self, *numbers):
        for number in numbers:
            file = self.place / f"node{number}.toml"
            file.write_text(re.sub(r"(?<=port = |\.0\.0\.1:)\d+",
                                   lambda port: str(self.port(int(port[0]))),
                                   (self.place / f"node{number}/skald.toml").read_text()))
            self.nodes[number] = Node(arguments=("--config", str(file)), wait=False)

    def start(self, *numbers):
        self.launch(*numbers)
        self.wait(*numbers)

    def wait(self, *numbers):
        for number in numbers:
            until(lambda n=number: run("ctl", "--data", self.data(n), "health")[0] == 0,
                  f"node{number} is ready", LONG)

    def apply(self):
        ctl(self.data(1), "apply", "--yes", f"{self.place}/set-up.toml")

    def device(self, port):
        """The reason of the CONNACK for the device `meter`, and its client."""
        own = [f"{self.place}/certificates/clients/meter.{kind}" for kind in ("pem", "key")]
        client = TlsClient(self.port(port), self.authority, own=own)
        return client.login("meter"), client

    def answers_to(self, port, name):
        context = ssl.create_default_context(cafile=self.authority.file)
        with socket.create_connection(("127.0.0.1", self.port(port))) as plain:
            try:
                context.wrap_socket(plain, server_hostname=name).close()
            except ssl.SSLError:
                return False
        return True


@contextlib.contextmanager
def site(*words):
    with folder() as place:
        made = Site(place)
        made.skald("init", *words)
        made.skald("cert", "--device", "meter")
        try:
            yield made
        finally:
            for node in made.nodes.values():
                node.kill()


@slow
@OWN
def test_the_role_changes_from_git_without_a_conflict():
    with site() as one:
        one.start(1)
        file = one.place / "set-up.toml"
        file.write_text(file.read_text().replace("devices/", "meters/").replace("= 7", "= 9"))
        one.apply()
        equal(run("ctl", "--data", one.data(1), "diff", f"{one.place}/set-up.toml")[0], 0)
        # The problem is listed only after 10 s, so this also checks for its cause.
        check("role" not in run("ctl", "--data", one.data(1), "diff",
                                f"{one.place}/node1/skald.toml")[1], "the node's file has no role")
        check("file_conflicts" not in run("ctl", "--data", one.data(1), "problems")[1], "conflict")
        acked(one.device(8883)[1], "meters/meter/power", b"1")


@slow
@OWN
def test_it_is_closed_until_the_set_up_is_applied():
    with site("--passwords", "--browsers") as one:
        one.start(1)
        equal(one.device(8883)[0], NOT_AUTHORIZED)
        until(lambda: "`apply`" in run("ctl", "--data", one.data(1), "problems")[1],
              "the step is named", LONG)

        def doors():
            yield TlsClient(one.port(8983), one.authority)
            yield WebClient(one.port(8443), over=TlsClient(one.port(8443), one.authority))
        for client in doors():  # as on any new node, its own machine needs no login
            client.ask(connect(""))
            equal(client.ask(publish("a", b"", qos=1, packet_id=1)).reason, NOT_AUTHORIZED)
        one.apply()
        acked(one.device(8883)[1], "devices/meter/power", b"1")
        ctl(one.data(1), "user", "add", "ann", "--roles", "device", "--ask-password", "--yes",
            stdin="pw\n")
        for client in doors():
            equal(client.ask(connect("ann", user_name="ann", password="pw")).reason, 0)
            acked(client, "devices/ann/power", b"1")
        equal([client.ask(connect("")).reason > 0 for client in doors()], [True, True])


@slow
@OWN
def test_one_node_grows_to_three_and_four_and_gets_a_name():
    with site("--env", "Plant", "--name", "first.example.org") as all_:
        all_.start(1)
        all_.apply()
        ctl(all_.data(1), "publish", "kept", "alone", "--retain", "--qos", "1")
        told = all_.skald("init", "--add", "node2", "node3")
        check("node1/skald.toml has changed: restart" in told, told)
        all_.nodes[1].stop()
        all_.start(2, 3, 1)
        check("changed" not in all_.skald("init", "--add", "node4"), "no node needs a restart")
        all_.start(4)
        check("alone" in ctl(all_.data(4), "retained", "kept"), "the data has stayed")
        acked(all_.device(8886)[1], "devices/meter/power", b"1")
        check(all_.answers_to(9886, "first.example.org"), "a new node has the old names")
        check(not all_.answers_to(9886, "203.0.113.7"), "and no others")
        all_.skald("init", "--add", "--name", "203.0.113.7")
        for port in range(9883, 9887):
            until(lambda port=port: all_.answers_to(port, "203.0.113.7"), "it is reloaded", LONG)
            check(all_.answers_to(port, "first.example.org"), "the old name stays")
        equal(len(ask(all_.data(1), "nodes")), 4)


@slow
@OWN
def test_prometheus_scrapes_by_the_job_of_the_guide():
    program = have("prometheus")
    job = next(one.text for one in blocks("docs/guides/monitoring.md") if one.language == "yaml")
    with site("node1", "node2", "node3") as all_:
        all_.start(1, 2, 3)
        targets = json.dumps([f"localhost:{all_.port(port)}" for port in (9883, 9884, 9885)])
        (all_.place / "job.yml").write_text(
            re.sub(r"(?<=targets: ).*", targets, job).replace("15s", "1s"))
        for file in (all_.authority.file, f"{ROOT}/tools/grafana/alerts.yml"):
            shutil.copy(file, all_.place)
        port = all_.port(9090)
        server = Server([program, "--config.file=job.yml", "--storage.tsdb.path=tsdb",
                         f"--web.listen-address=127.0.0.1:{port}"], port, cwd=all_.place)
        try:
            server.wait_until_it_listens(LONG)

            def series(query):
                status, _, text = Endpoint(port).raw("GET", f"/api/v1/query?query={query}")
                return len(json.loads(text)["data"]["result"]) if status == 200 else 0
            until(lambda: series("skald_reload_failed") == 3, "each node is scraped", LONG)
        finally:
            server.kill()


@OWN
def test_the_token_for_metrics_can_only_read():
    with site() as one:
        one.start(1)
        token, api = (one.place / "metrics.token").read_text().strip(), Endpoint(one.port(9883))
        equal([api.raw("GET", "/metrics", given)[0] for given in (None, token)], [401, 200])
        equal(api.call("POST", "kick", token, client="a")[0], 403)


@slow
@OWN
def test_a_node_that_starts_in_1970_is_named_and_joins_once_its_clock_is_right():
    with site("node1", "node2", "node3") as three:
        def told(number, question):
            return "".join(run("ctl", "--data", three.data(number), question)[1:])

        named = 'clock_wrong "node3".*precedes'
        clock = WallClock(str(three.place))
        three.start(1, 2, 3)
        three.nodes[3].kill()
        clock.step(100 - int(time.time()))
        for is_blank in (False, True):
            if is_blank:
                three.nodes[3].kill()
                shutil.rmtree(three.data(3))
                clock.step(100 - int(time.time()))
            with clock.in_force():
                three.launch(3)
            for number in (3, 1):
                until(lambda n=number: re.search(named, told(n, "problems")),
                      f"node{number} names the clock", LONG)
            check("precedes its certificates" in told(3, "health"), "the reason in its health")
            three.nodes[3].wait_for_log("clock of this node precedes its certificates")
            three.nodes[1].wait_for_log("clock of node3 precedes the certificate of node1")
            clock.step(0)
            three.wait(3)
            until(lambda: "clock_wrong" not in told(1, "problems"), "the problem ends", LONG)


@slow
@OWN
def test_a_node_whose_clock_is_beyond_its_certificates_names_the_clock():
    with site("node1", "node2", "node3") as three:
        three.start(1, 2, 3)
        three.apply()
        until(lambda: "devices/" in run("ctl", "--data", three.data(3), "role", "list")[1],
              "node3 has a stamp", LONG)
        equal(three.nodes[3].stop(), 0, "exit code")
        later = wrong_clock("+11y")
        with preloaded(later.pop("LD_PRELOAD"), **later, FAKETIME_DONT_FAKE_MONOTONIC="1"):
            three.launch(3)
        until(lambda: "no other node confirms" in
              "".join(run("ctl", "--data", three.data(3), "problems")[1:]), "the problem", LONG)
        three.nodes[3].kill()
        three.start(3)


@slow
@OWN
def test_a_node_that_is_reset_to_a_copy_does_not_take_itself_for_its_original():
    """It is among its own seeds, and may hear its own hello once it knows that it is outdated."""
    with site("node1", "node2", "node3") as three:
        three.start(1, 2, 3)
        data, copy = three.data(3), three.data(3) + "-copy"
        equal(three.nodes[3].stop(), 0, "exit code")
        shutil.copytree(data, copy, ignore=shutil.ignore_patterns("ctl", "BALLAST"))
        three.start(3)
        three.apply()
        equal(three.nodes[3].stop(), 0, "exit code")
        shutil.rmtree(data)
        shutil.move(copy, data)
        three.start(3)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
