"""The programs of docs/guides/applications.md, taken from the page, with crashes on either side.
`./dev clients guide` installs their libraries. tests/docs runs the page's commands.
"""
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys

from tests.docs.page import blocks
from tests.wire.admin.chromium import Chromium
from tests.wire.clients.stock import BUILT, installed
from tests.wire.harness import OWN, folder, from_registries, have, main, slow
from tests.wire.messages import acked, take_one
from tools.testbed import (LONG, ROOT, Configured, Node, Server, ask, check, ctl, equal, free_ports,
                           read_file, until, write_file)
from tools.testbed.packets import prop, string

BLOCKS = blocks("docs/guides/applications.md")
RESPONSE_TOPIC, CORRELATION_DATA, USER_PROPERTY = 0x08, 0x09, 0x26


def example(beginning):
    (text,) = (one.text for one in BLOCKS if one.text.startswith(beginning))
    return text


def python_of_apt():
    installed("/usr/lib/python3/dist-packages/paho")
    return "/usr/bin/python3"


def python_of_pypi():
    return installed(BUILT, "guide", "bin", "python")


def with_skald_on_the_path(**variables):
    programs = os.path.dirname(os.path.abspath(Node.program))
    return {**os.environ, "PATH": f"{programs}:{os.environ['PATH']}", **variables}


class Restaurant(Configured):
    """The page's node on free ports, with its roles and users."""

    def __init__(self):
        self.tcp, self.web = free_ports(2)
        addition, *commands = BLOCKS[0].commands()
        settings = "\n".join(addition.splitlines()[1:-1])
        super().__init__(self.with_ports(f"[[listener]]\nport = 1883\n{settings}\n"), data=True)
        script = "\n".join(one for one in commands if re.search("ctl (role|user)", one))
        subprocess.run(["bash", "-ec", script], check=True, stdout=subprocess.DEVNULL,
                       env=with_skald_on_the_path(SKALD_NODE__DATA_DIR=self.data))

    def with_ports(self, text):
        ports = {"1883": self.tcp, "8080": self.web}
        return re.sub("1883|8080", lambda found: str(ports[found[0]]), text)

    def reader(self, user, topics):
        self.port = self.tcp
        return self.subscriber((topics, 1), user_name=user, password="change-me")

    def wait_for_queue(self, client):
        until(lambda: any(one["name"]["id"] == client and one["queued"]
                          for one in ask(self.data, "clients")["clients"]),
              f"a message waits for {client}", LONG)

    def wait_for_absence(self, client):
        until(lambda: client in ctl(self.data, "clients", "--state", "away"), f"{client} is away")

    @contextlib.contextmanager
    def kitchen(self, python):
        """The service runs within this block. Its session stays."""
        with Server([python, "-c", self.with_ports(example("# kitchen.py"))]):
            until(lambda: "kitchen" in ctl(self.data, "route", "orders/ann/1"), "it has subscribed")
            yield
        self.wait_for_absence("kitchen")

    def crash(self):
        self.forget_clients()
        self.kill()
        Node.started.remove(self)

    def restart(self):
        self.crash()
        self.start()


def service_answers(python):
    def gets(payload):  # after a crash, earlier replies may repeat
        until(lambda: take_one(ann, LONG) == payload, f"the reply {payload}", LONG)

    with Restaurant() as broker:
        ctl(broker.data, "user", "add", "spy", "--roles", "all", "--ask-password",
            stdin="change-me\n")
        with broker.kitchen(python):
            ann, spy = broker.reader("ann", "replies/ann/none"), broker.reader("spy", "replies/#")
            as_bob = bytes([USER_PROPERTY]) + string("$client_username") + string("bob")
            acked(ann, "orders/ann/1", "cake",
                  properties=prop(RESPONSE_TOPIC, "replies/bob/1") + as_bob)
            acked(ann, "orders/ann/2", "soup", properties=as_bob + prop(CORRELATION_DATA, b"\0\xff")
                  + prop(RESPONSE_TOPIC, "replies/ann/here"))
            reply = spy.next()
            equal((reply.topic, reply.payload, reply.properties[CORRELATION_DATA]),
                  ("replies/ann/here", b"soup for ann", b"\0\xff"), "the first reply")
        acked(ann, "orders/ann/3", "tea")
        broker.restart()
        ann = broker.reader("ann", "replies/ann/#")
        with broker.kitchen(python):
            gets(b"tea for ann")
            broker.restart()
            ann = broker.reader("ann", "replies/ann/#")
            acked(ann, "orders/ann/4", "rice")
            gets(b"rice for ann")


@slow
@OWN
def test_guide_service_with_paho_of_apt():
    service_answers(python_of_apt())


@slow
@OWN
@from_registries
def test_guide_service_with_paho_of_pypi():
    service_answers(python_of_pypi())


@slow
@OWN
@from_registries
def test_guide_page_gets_a_reply_that_came_while_it_was_offline():
    modules, python = installed(BUILT, "browser", "node_modules"), python_of_apt()
    (port,) = free_ports(1)
    with Restaurant() as broker, Chromium() as page:
        os.symlink(modules, broker.path("node_modules"))
        write_file(broker.path("index.html"), broker.with_ports(example("<!doctype html>")))
        with Server([sys.executable, "-m", "http.server", "-b", "127.0.0.1", str(port)], port,
                    cwd=broker.place) as site:
            site.wait_until_it_listens()
            page.visit(f"http://127.0.0.1:{port}/")
            page.until("document.querySelector('button:enabled')")
        with broker.kitchen(python):
            page.run("button.click()")
            page.until("output.value === 'tea for ann'")
            both = "Promise.all(['a', 'b'].map(x => request('orders/ann/web', x).then(String)))"
            equal(page.run(both), ["a for ann", "b for ann"], "two requests at once")
        denied = page.run("request('orders/bob/web', 'tea').catch(String)")
        check("Not authorized" in denied, f"a denied request: {denied}")

        page.run("output.value = ''; button.click()")
        broker.wait_for_queue("kitchen")
        settings = read_file(broker.config)
        broker.write(settings.replace(f"port = {broker.web}", "port = 0"))
        broker.restart()
        with broker.kitchen(python):
            broker.wait_for_queue(page.run("clientId"))
        broker.write(settings)
        broker.restart()
        with broker.kitchen(python):
            page.until("output.value === 'tea for ann'")


def outbox(broker):
    """The packets that Paho Go keeps until they are acknowledged."""
    packets = b""
    for file in pathlib.Path(broker.path("outbox")).glob("o.*.msg"):
        with contextlib.suppress(FileNotFoundError):
            packets += file.read_bytes()
    return packets


@slow
@OWN
@from_registries
def test_guide_go_program_loses_neither_orders_nor_replies():
    def till():
        return Server(["sh", "-c", "exec ./till <>keyboard >&2"], cwd=broker.place)

    def orders(dish):
        write_file(broker.path("keyboard"), dish + "\n")

    installed(BUILT, "go")  # so the modules have been downloaded
    python = python_of_apt()
    with Restaurant() as broker:
        for name in ("go.mod", "go.sum"):
            shutil.copy(f"{ROOT}/tests/wire/clients/go/{name}", broker.place)
        write_file(broker.path("main.go"), broker.with_ports(example("package main")))
        subprocess.run([have("go"), "build", "-o", "till", "."], cwd=broker.place, check=True,
                       env={**os.environ, "GOPROXY": "off"})
        os.mkfifo(broker.path("keyboard"))
        with till() as program:
            program.wait_for_log("ready for orders")
            with broker.kitchen(python):
                orders("soup")
                program.wait_for_log(r"^replies/ann/till/\d+ soup for ann")
                broker.restart()
                orders("tea")
                program.wait_for_log("tea for ann", LONG)
            broker.crash()
            orders("rice")
            until(lambda: b"rice" in outbox(broker), "the order is in the outbox")
        broker.start()
        with till():
            until(lambda: b"rice" not in outbox(broker), "the order is acknowledged")
        broker.wait_for_absence("till")
        with broker.kitchen(python):
            broker.wait_for_queue("till")
        with till() as program, broker.kitchen(python):
            program.wait_for_log("rice for ann")


FIXTURE_CASES = """
import os, pathlib, pytest
from paho.mqtt import publish, subscribe

@pytest.mark.parametrize("topic", ["first", "second"])
def test_one_empty_node(mqtt_port, topic):
    children = pathlib.Path(f"/proc/self/task/{os.getpid()}/children").read_text().split()
    assert len(children) == 1
    publish.single(topic, "x", qos=1, retain=True, port=mqtt_port)
    assert subscribe.simple(["first", "second"], port=mqtt_port).topic == topic
"""


@slow
@OWN
@from_registries
def test_guide_fixture_gives_each_test_a_node_and_ends_it():
    def pytest(**variables):
        return subprocess.run([python, "-m", "pytest", "-q", "-W", "error::ResourceWarning"],
                              cwd=place, env=with_skald_on_the_path(**variables), timeout=LONG,
                              capture_output=True, text=True, check=False).stdout

    python = python_of_pypi()
    with folder() as place:
        write_file(f"{place}/conftest.py", example("# conftest.py"))
        write_file(f"{place}/test_menu.py", example("# test_menu.py"))
        write_file(f"{place}/test_fixture.py", FIXTURE_CASES)
        said = pytest(SKALD_CONFIG="another.toml")
        check("3 passed" in said, said)
        said = pytest(SKALD_MQTT__MAX_INFLIGHT="none")
        check("3 errors" in said and "did not start" in said and "MAX_INFLIGHT" in said, said)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
