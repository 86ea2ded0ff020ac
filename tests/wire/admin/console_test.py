"""`skald console` on a real node, and strangers on its port."""
import contextlib
import json
import os
import re
import signal
import socket
import stat
import subprocess
import sys

from tests.wire import bounds, harness
from tests.wire.admin.hostile_peers import careless, unfinished_handshakes
from tests.wire.harness import OWN, Bystander, folder, main, measured, slow
from tests.wire.nodes import node
from tools.testbed import PATIENCE, Node, ask, check, equal, run, until
from tools.testbed.processes import freeze


def console(data, *arguments, fails=False):
    code, out, error = run("console", "--data", data, *arguments)
    equal(code, 1 if fails else 0, f"exit code of {arguments}: {out}{error}")
    return error if fails else out


class Session:
    """A console that reads its lines from a pipe."""

    def __init__(self, data):
        self.process = subprocess.Popen([Node.program, "console", "--data", data],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, line):
        """The JSON that it answers with."""
        self.process.stdin.write(f"{line} --json\n")
        self.process.stdin.flush()
        answer = ""
        while True:
            part = self.process.stdout.readline()
            check(part, f"the console has ended after {line}: {answer}")
            answer += part
            if part.rstrip() in ("}", "]"):
                return json.loads(answer)

    def end(self):
        self.process.stdin.close()
        self.process.stdout.close()
        return self.process.wait(PATIENCE)


def port_of(broker):
    broker.wait_for_log("console: open on")
    line = broker.logged("console: open on")[-1]
    return int(re.search(r"open on 127.0.0.1:(\d+)", line).group(1))


@OWN
def test_one_command_from_the_shell():
    with folder() as place:
        check("no node runs" in console(os.path.join(place, "data"), "status", fails=True), "why")
    with node() as (broker, data):
        asked = json.loads(console(data, "ranges", "--json"))
        equal([one["id"] for one in asked],
              [one["id"] for one in ask(data, "ranges")], "as skald ctl")
        key = os.path.join(data, "console.pem")
        equal(stat.S_IMODE(os.stat(key).st_mode), 0o600, "mode of the certificate")
        busiest = console(data, "top")  # which actors are among them depends on the node's age
        check(re.search(r"^THREAD +ACTOR +HANDLED +WAITING +STATE\n\S+ +\D+ [1-9]\d* ", busiest,
                        re.MULTILINE), f"top, once: {busiest}")
        check("no node nobody" in console(data, "actors", "nobody", fails=True).replace('"', ""),
              "a complaint")
        equal(broker.stop(), 0, "exit code")
        check(not os.path.exists(key), "no certificate is left")


@OWN
def test_line_by_line():
    with node() as (broker, data):
        broker.subscriber("a", name="reader")
        session = Session(data)
        equal(session.ask("clients reader")["clients"][0]["name"]["id"], "reader", "a client")
        equal(len(session.ask("ranges")), 10, "ranges")
        session.process.stdin.write("nonsense\nhelp\n")
        session.process.stdin.flush()
        check(any("balancers" in line for line in session.process.stdout), "help")
        session.process.kill()  # as a terminal that is closed
        session.process.wait()
        equal(len(json.loads(console(data, "ranges", "--json"))), 10, "the next console")


@OWN
def test_a_console_that_stands_still_costs_nothing():
    with node() as (broker, data):
        bystander = Bystander(broker)
        session = Session(data)
        session.ask("status")
        freeze(session.process.pid)
        for _ in range(5):
            bystander.well()
        check(console(data, "status"), "others can still ask")
        session.process.send_signal(signal.SIGCONT)
        session.ask("status")
        equal(session.end(), 0, "exit code")


@OWN
def test_a_node_ends_although_a_console_stands_still():
    with node() as (broker, data):
        session = Session(data)
        session.ask("clients")
        freeze(session.process.pid)
        equal(broker.stop(), 0, "exit code")
        session.process.kill()
        session.process.wait()


@slow
@OWN
@measured
def test_strangers_on_the_port():
    with node() as (broker, data):
        bystander = Bystander(broker)
        session = Session(data)
        session.ask("status")
        port = port_of(broker)
        sockets, used = broker.sockets(), broker.memory()
        held, words = [], (b"", os.urandom(4096), *unfinished_handshakes())
        for number in range(400):
            stranger = socket.create_connection(("127.0.0.1", port))
            held.append(stranger)
            with contextlib.suppress(OSError):
                stranger.send(words[number % len(words)])
            if number % 50 == 0:
                bystander.well()
                session.ask("nodes")
        until(lambda: broker.sockets() <= sockets + 20, "few connections are kept")
        bounds.memory(broker.memory() - used, 16 * harness.MB)
        # Without the certificate nobody gets further than its request.
        def is_refused(words):
            try:
                with socket.create_connection(("127.0.0.1", port), PATIENCE) as raw, \
                        careless().wrap_socket(raw) as tls:
                    tls.sendall(words)
                    return tls.recv(100) == b""
            except OSError:
                return True
        for words in (b"CAF", b"x" * 100 * harness.MB):
            check(is_refused(words), "a client without a certificate")
        bounds.memory(broker.memory() - used, 16 * harness.MB)
        for one in held:
            one.close()
        session.ask("status")
        check(console(data, "status"), "a new console gets in")
        bystander.well()
        equal(session.end(), 0, "exit code")


if __name__ == "__main__":
    sys.exit(main(globals()))
