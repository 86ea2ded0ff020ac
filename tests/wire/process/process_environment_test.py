"""What operators and their tools do to a node: signals, environments, pipes, reloads, mistakes."""
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time

from tests.wire.admin.monitored import Seen, hashed, of, two_tenants, user, values_of
from tests.wire.harness import OWN, Skip, folder, main, slow
from tests.wire.nodes import run_config
from tools.testbed import LONG, Configured, Node, check, equal, free_ports, read_file, run, until
from tools.testbed.packets import connect, publish, suback, subscribe
from tools.testbed.processes import freeze


# -- start

@OWN
def test_starts_in_a_cluster_with_a_service_of_its_name():
    injected = {"port": "tcp://10.0.0.7:1883", "service_host": "10.0.0.7", "port_1883_tcp": "x"}
    with Node(1, injected) as broker:
        equal(len(broker.logged(" warning environment: ignored")), 1, "one warning")
        for name in injected:
            check(broker.logged("ignored.*SKALD_" + name.upper()), name)


@OWN
def test_closed_standard_streams_get_no_data():
    """Without them the next files that are opened would be 0, 1 and 2."""
    with folder() as place:
        log = os.path.join(place, "skald.log")
        process = subprocess.Popen(
            ["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh", Node.program, "node", "--port", "0",
             "--data", os.path.join(place, "data")], env={**os.environ, "SKALD_LOG__FILE": log})
        try:
            def listens():
                if not os.path.exists(log):
                    return False
                return "listens on" in read_file(log)
            until(listens, "the start")
            equal([os.readlink(f"/proc/{process.pid}/fd/{fd}") for fd in range(3)],
                  ["/dev/null"] * 3)
        finally:
            process.terminate()
            equal(process.wait(20), 0, "exit code")


@OWN
def test_listens_on_both_addresses_of_localhost():
    probe = socket.socket(socket.AF_INET6)
    try:
        probe.bind(("::1", 0))
    except OSError as why:
        raise Skip(f"no ::1: {why}") from why
    finally:
        probe.close()
    for start in (lambda: Node(1), lambda: Configured("[[listener]]\nport = 0\n", 1)):
        with start() as broker:
            for address in ("127.0.0.1", "::1"):
                with socket.create_connection((address, broker.port), 10) as link:
                    link.sendall(connect("local", 4))
                    equal(link.recv(4), b"\x20\x02\0\0", f"anonymous on {address}")
    port, = free_ports(1)  # otherwise another test may have that port at 127.0.0.1
    with socket.create_server(("::1", port), family=socket.AF_INET6):
        code, _, error = run("node", "--memory", "--port", str(port))
        equal(code, 1, "half of the clients would go elsewhere")
        check("::1" in error and "in use" in error, error)


@OWN
def test_says_who_is_let_in():
    with Node(1) as broker:
        check(broker.logged("anonymous clients may connect from this machine"), "nobody has a name")
    with two_tenants() as broker:
        check(broker.logged("anonymous clients are refused.*: there are 2 users"), "")


@OWN
def test_check_tells_what_has_no_effect():
    code, out, error, _ = run_config("[tenant.a]\nprofile = 'bifromq'\nMaxLastWillBytes = 5\n"
                                     "ResendTimeoutSeconds = 99\n", "--check")
    equal((code, out), (0, "configuration ok\n"), error)
    check("warning: [tenant.a]: these settings" in error and "ResendTimeoutSeconds" in error, error)


@OWN
def test_an_unknown_command_is_named():
    code, _, error = run("nod")
    equal(code, 1)
    check(all(word in error for word in ("nod:", "node", "passwd", "bench")), error)


# -- the log

@OWN
def test_log_levels_have_our_names():
    """Each as `log.level` calls it, in both formats."""
    def levels_of(broker, level_in):
        broker.client("c").exchange(subscribe(1, "a"), suback(1, 0))
        broker.client("gone").reset()
        found = {}
        for line in list(broker.log):
            for word in ("New client connected", "SUB_ACKED", "environment: ignored", "http://"):
                if word in line:
                    found[word] = level_in(line)
        return found
    wanted = {"New client connected": "notice", "SUB_ACKED": "debug",
              "environment: ignored": "warning", "http://": "notice"}
    env = {"log.level": "debug", "port": "x"}
    with Seen(env=env) as broker:
        until(lambda: levels_of(broker, lambda line: line.split(" ")[1]) == wanted, "text")
    with Seen(env={**env, "log.format": "json", "node.name": 'a"b'}) as broker:
        until(lambda: levels_of(broker, lambda line: json.loads(line)["level"]) == wanted, "json")
        equal({json.loads(line)["node"] for line in broker.log}, {'a"b'}, "the node's name")


@slow
@OWN
def test_new_connections_do_not_flood_the_log():
    with Node(1, {"mqtt.connect_timeout_ms": 1000 * LONG}) as broker:
        def come():
            with socket.create_connection(("127.0.0.1", broker.port), 10) as link:
                link.sendall(b"\x10")
        # Without a byte it is a health check, which has no line. The node finds all bytes at once,
        # however slowly they were sent.
        clients = [broker.socket() for _ in range(6000)]
        until(lambda: broker.sockets() >= 6000, "all are accepted")
        freeze(broker.process.pid)
        for client in clients:
            client.send(b"\x10")
        started = time.monotonic()
        broker.process.send_signal(signal.SIGCONT)
        until(lambda: come() or broker.logged("New connections: .* more not written"), "left out")
        lines, took = len(broker.logged("New connection from")), time.monotonic() - started
        check(lines <= 1000 * (took + 2), f"{lines} lines in {took:.1f} s")


@OWN
def test_ends_although_nobody_reads_its_log():
    reader, writer = os.pipe()
    process = subprocess.Popen([Node.program, "node", "--memory", "--port", "0"], stderr=writer)
    try:
        text = b""
        while b"listens on 127.0.0.1:" not in text or not text.endswith(b"\n"):
            text += os.read(reader, 4096)
        port = int(re.search(rb"listens on 127\.0\.0\.1:(\d+) ", text).group(1))
        # A file of its own: the node's end of the pipe goes on to block.
        filler = os.open(f"/proc/self/fd/{writer}", os.O_WRONLY | os.O_NONBLOCK)
        try:
            while True:
                os.write(filler, b"x")
        except BlockingIOError:
            os.close(filler)
        with socket.create_connection(("127.0.0.1", port), 10) as link:
            link.sendall(connect("unseen", 4))
            equal(link.recv(4), b"\x20\x02\0\0", "clients do not notice")
        process.terminate()
        equal(process.wait(20), 0, "exit code")
    finally:
        process.kill()
        process.wait()
        os.close(reader)
        os.close(writer)


# -- signals

@OWN
def test_signals_of_other_brokers():
    with folder() as place:
        path = os.path.join(place, "skald.log")

        def lines(file):
            return read_file(file)
        process = Node(env={"log.file": path}, wait=False).process
        try:
            until(lambda: os.path.exists(path) and "listens on" in lines(path), "the start")
            for name in ("SIGUSR1", "SIGUSR2"):
                process.send_signal(getattr(signal, name))
                until(lambda name=name: f"{name}: ignored" in lines(path), name)
            os.rename(path, path + ".1")
            process.send_signal(signal.SIGRTMIN)
            until(lambda: os.path.exists(path) and "SIGRTMIN" in lines(path), "a new file")
        finally:
            process.terminate()
            equal(process.wait(20), 0, "exit code")


@OWN
def test_reload_names_what_needs_a_restart():
    with Configured("[[listener]]\nport = 0\n[admin]\nsys_interval_s = 5\n", 1) as broker:
        broker.write("[[listener]]\nport = 0\n[admin]\nsys_interval_s = 7\n[mqtt]\n"
                     f"max_inflight = 77\n[[user]]\nname = 'a'\npassword = '{hashed()}'\n")
        broker.process.send_signal(signal.SIGHUP)
        broker.wait_for_log("too: there are 1 users")  # the last line of a reload
        equal([line.split(" ", 2)[2] for line in broker.logged("reload: .*restart")],
              ["reload: needs a restart: [admin] sys_interval_s = 7 (now 5)\n"])
        check(not broker.logged(re.escape(hashed())), "a secret")


@OWN
def test_reload_keeps_the_users_of_a_standard_input():
    with folder() as place:
        with open(f"{place}/toml", "w", encoding="utf-8") as file:
            file.write(f"[[user]]\nname = 'a'\npassword = '{hashed()}'\n")
        for script in ('exec "$@" < "$0"', 'exec "$@" < <(cat "$0")'):
            with Node(1, arguments=("--port", "0", "--config", "/dev/stdin"),
                      wrapper=("bash", "-c", script, f"{place}/toml")) as broker:
                broker.process.send_signal(signal.SIGHUP)
                broker.wait_for_log(r"reload: \d+ users")
                check(broker.logged("reload: 1 users"), script)


# -- stats

@OWN
def test_metrics_of_the_process_and_the_name():
    with Seen(env={"node.name": "here"}) as broker:
        names = [name for name in broker.metrics() if name.startswith("skald_build_info")]
        equal(len(names), 1)
        check('node="here"' in names[0], names[0])
        limit = broker.metric("process_max_fds")
        check(limit >= 1024, f"{limit}")
        until(lambda: abs(broker.metric("process_open_fds") - broker.descriptors()) <= 1, "open")


@OWN
def test_load_counts_from_a_tenants_first_message():
    with two_tenants(env={"admin.sys_interval_s": 2}) as broker:
        watcher = user(broker, "red/u", "w")
        equal(watcher.ask(subscribe(1, "$SYS/broker/uptime")).codes, [0])
        values_of(watcher, lambda got: len(got) == 1)  # the node's first interval has begun
        blue = broker.socket()
        blue.send(connect("b", 5, user_name="blue/u", password="sesame")
                  + b"".join(publish("free", "x") for _ in range(600)))
        equal(blue.next().reason, 0)
        broker.until_metric(of("skald_publishes_received_total", "blue"), 600)
        topic = "$SYS/broker/load/publish/received/1min"
        blue.exchange(subscribe(1, topic), suback(1, 0))
        values_of(blue, lambda got: float(got.get(topic, ("0",))[0]) > 0)


if __name__ == "__main__":
    sys.exit(main(globals()))
