"""Sinks to a real PostgreSQL and a real HTTP server. Kafka and long trials: ./dev sinks."""
import glob
import hmac
import json
import pathlib
import re
import select
import socket
import subprocess
import sys
import time
import urllib.parse
import uuid

from tests.docs.page import blocks
from tests.mqtt.connectors.sink.real import cases
from tests.mqtt.connectors.sink.real.cases import Sinking, arrived, numbers, send
from tests.mqtt.connectors.sink.real.targets import PASSWORD, Http, Postgresql
from tests.mqtt.connectors.sink.real.trials import campaign
from tests.wire.auth.guarded import user as user_table
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.sinks.helpers import SERVERS, fresh, started
from tools.testbed import Node, ask, check, elapse, equal, run, until
from tools.testbed.packets import disconnect, prop, publish, subscribe, user
from tools.testbed.relay import Relay


@slow
@OWN
def test_the_statement_of_the_document():
    target = fresh(Postgresql)
    shown = [block.text for block in blocks("docs/guides/sinks.md")]
    at = next(n for n, text in enumerate(shown) if "statement =" in text)
    target.sql(shown[at - 1])
    with Sinking(target, statement=shown[at].split('"""')[1]) as node:
        send(node, [b'{"celsius": 3}', b'{"celsius": "cold"}'])
        node.until(delivered=1, dead_letters=1)
        equal(target.sql("SELECT room, celsius FROM temperatures"), ["0|3"])


@slow
@OWN
@memory(100)
def test_one_bad_message_among_a_thousand():
    for kind in (Http, Postgresql):
        cases.bad_messages(started(kind))


@slow
@OWN
def test_a_fault_of_all_messages_drops_none():
    for kind in (Http, Postgresql):
        cases.faults_of_all(started(kind))


@slow
@OWN
@memory(100)
def test_a_target_that_hangs():
    cases.hanging(started(Postgresql), 2)


@slow
@OWN
def test_ids_are_never_used_again():
    cases.restored(started(Postgresql))


@slow
@OWN
@memory(200)
def test_another_node_takes_over():
    campaign(fresh(Postgresql), 6000, ["node"])


@OWN
def test_a_message_goes_out_as_it_is():
    target = fresh(Http)
    with Sinking(target, more=user_table("bob", "secret"), format="lines",
                 signing_secret="the-key", headers=["X-Site: north"]) as node:
        for retain in (False, True):
            client = node.client("meter", user_name="bob", password="secret",
                                 will=("in/will", b"gone", 1, retain, b""))
            client.send(publish("in/é", b"\xff\0", retain=retain, properties=(
                user("$sink", "forged") + prop(2, 600) + prop(3, "a/b") + prop(9, b"\1"))),
                disconnect(reason=4))
            node.until(delivered=2 + 2 * retain)
    got = [json.loads(line) for _, body in target.requests() for line in body.splitlines()]
    equal([uuid.UUID(one).version for one in {one.pop("id") for one in got}], [7] * 4, "ids")
    check(all(abs(one.pop("time") / 1000 - time.time()) < 600 for one in got), "times")
    equal(sorted(got, key=lambda one: (one["retain"], one["qos"])), [
        {"client_id": "meter", "username": "bob", "retain": retain, **rest}
        for retain in (False, True) for rest in (
            {"topic": "in/é", "qos": 0, "payload_base64": "/wA=", "properties": {
                "content_type": "a/b", "correlation_data": "AQ==",
                "user_properties": [["$sink", "forged"]]}},
            {"topic": "in/will", "qos": 1, "payload": "gone", "properties": {}})])
    headers, body = target.requests()[0]
    stamp, mac = re.fullmatch(r"t=(\d+),v1=(\w+)", headers["Skald-Signature"]).groups()
    equal(mac, hmac.new(b"the-key", f"{stamp}.".encode() + body, "sha256").hexdigest())
    equal(headers["X-Site"], "north")


@OWN
def test_bare_payloads_are_repeated_after_a_pause():
    target, payloads = fresh(Http), [b"once-408", b"once-429", b"once-503", b"", b"\0\xff"]
    with Sinking(target, format="payload") as node:
        began = time.monotonic()
        send(node, payloads)
        node.client().send(publish("in/a b%é", b"last"))
        node.until(delivered=6, failures=3, dead_letters=0)
        check(time.monotonic() - began >= 1, "Retry-After")
    equal([body for _, body in target.requests()], [*payloads, b"last"])
    equal(urllib.parse.unquote(target.requests()[-1][0]["Skald-Topic"]), "in/a b%é")
    equal(target.requests()[-1][0].get("Skald-Username"), "", "the name of an anonymous client")


@OWN
def test_messages_that_have_returned_often_still_go_in_batches():
    target = fresh(Http)
    with Sinking(target, password="wrong") as node:
        send(node, numbers(0, 500))
        for attempt in range(4):
            node.change(password=f"wrong-{attempt}")
            node.until("401")
        node.change()
        node.drained()
    check(len(target.requests()) < 50, f"{len(target.requests())} requests")


@OWN
def test_each_new_sink_gets_the_first_message_after_its_reload():
    target = fresh(Http)
    with Sinking(target, more="[tenant.default]\nMaxGroupFanout = 1\n") as node:
        for n in range(4):
            node.more += cases.sink_table(target, name=f"new-{n}")
            node.change()
            send(node, numbers(n, n + 1))
        until(lambda: arrived(target) == [n for n in range(4) for _ in range(n + 2)], "all copies")


@OWN
def test_check_warns_of_a_missing_secret_and_data_directory():
    table = ("[[sink]]\nname = 's'\nfilter = 's'\nurl = 'http://127.0.0.1:1'\n"
             "headers_file = 'missing'\n")
    code, _, said = run("node", "--check", "--memory", "--config", "/dev/stdin", stdin=table)
    equal(code, 0, said)
    check("sink s: missing" in said and "sink s: with an empty data_dir" in said, said)


@OWN
def test_a_silent_host_is_passed_over():
    target = fresh(Postgresql)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = target.keys["url"].replace("//", f"//127.0.0.1:{silent.getsockname()[1]},")
        with Sinking(target, url=url, timeout_ms=1000) as node:
            node.until(state="running")
        with Sinking(target, url=url + "?connect_timeout=2", timeout_ms=300_000) as node:
            send(node, [b"1"])
            node.until(delivered=1, failures=0)


@OWN
def test_json_that_postgresql_takes():
    target = fresh(Postgresql)
    good = [b"21.5", b' {"a" : [1e999, null, -0.0]}\n', '"é\\ud83d\\ude00\\/"'.encode(), b"[]"]
    other = [b"", b"on", b"01", b"1.", b"[1,]", b'{"a"}', b"{1:2}", b'"\\u0000"', b'"\\ud83d"',
             b'"\xff"', b'"\n"', b"1e999999", b"NaN", b"1 2", b"1\0"]
    with Sinking(target, table="public.made") as node:
        send(node, good + other)
        node.until(delivered=len(good + other))
    equal(target.sql("SELECT payload, payload_json IS NULL FROM made ORDER BY id"),
          [f"\\x{one.hex()}|{'tf'[one in good]}" for one in good + other])
    equal(target.sql("SELECT DISTINCT qos, retain, abs(extract(epoch FROM now() - time)) < 600 "
                     "FROM made"), ["1|f|t"])


@slow
@OWN
def test_tls_and_a_password_from_a_file():
    with Http(tls=True) as https:
        for target in (https, fresh(Postgresql)):
            file = pathlib.Path(target.place, "password")
            keys = dict(zip(("certificate_file", "key_file"), target.authority.sign("sink")),
                        password="", password_file=str(file))
            with Sinking(target, **keys, ca_file=Authority(target.place, "other").file) as node:
                send(node, [b"1"])
                node.until(str(file), state="failing")
                file.write_text(PASSWORD + "\n", encoding="ascii")
                node.until("certificate", state="failing")
                node.change(**keys, ca_file=target.authority.file)
                node.drained()
                equal(arrived(target), [1])


@slow
@OWN
def test_a_full_queue_of_dead_letters_loses_nothing():
    target = fresh(Postgresql)
    with Sinking(target, max_bytes=1024) as node:
        count = 0
        for _ in range(40):
            count += send(node, [b"forbidden"] * 5).count(0)
            node.until(dead_letters=count)
        check(node.sink()["lag_messages"] > 0, "some wait for room")
        target.sql("ALTER TABLE mqtt_messages DROP CONSTRAINT polite")
        node.change()  # with room for all of them
        node.drained()
        node.ctl("requeue", "dead:out")
        until(lambda: len(target.rows()) == count, "all of them")


@OWN
def test_a_reload_ends_and_starts_it_and_no_client_takes_its_messages():
    target = fresh(Http)
    with Sinking(target, more="[tenant.default]\nMaximumQoS = 0\n") as node:
        def threads():
            return [pathlib.Path(name).read_text(encoding="ascii")
                    for name in glob.glob(f"/proc/{node.pid}/task/*/comm")].count("sink\n")
        node.until(state="running")
        equal(threads(), 1)
        node.config.write(preamble=node.more)
        node.ctl("reload", "--yes")
        equal(threads(), 0)
        node.wait_for_log("undeclare sink:out")
        check("SINK" not in node.ctl("status"), "without sinks, status asks no other node")
        client = node.client()
        equal(client.ask(subscribe(1, "$queue/sink:out", "$share/sink:out/in/#")).codes, [0x87] * 2)
        node.until(state="removed")
        node.change()
        client.send(*(publish("in/a", one) for one in numbers(0, 10)))
        until(lambda: len(arrived(target)) == 10, "the sink is fed again")
        node.drained()
        equal(arrived(target), list(range(10)))
        node.config.write(preamble=cases.sink_table(target, tenant="other"))
        check("tenant cannot be changed" in node.ctl("reload", fails=True), "the refusal")
        node.until(state="running")


@slow
@OWN
def test_a_trickle_of_bad_rows_does_not_multiply_the_commits():
    target = fresh(Postgresql)
    with Sinking(target, password="wrong") as node:
        send(node, [b"forbidden" if n % 50 == 7 else b"%d" % n for n in range(3000)])
        target.sql("ALTER TABLE mqtt_messages ADD began timestamptz DEFAULT now()")
        node.change()
        node.until(delivered=2940, dead_letters=60, lag_messages=0)
    equal(arrived(target), [n for n in range(3000) if n % 50 != 7], "the good ones")
    (commits,) = target.sql("SELECT count(DISTINCT began) FROM mqtt_messages")
    check(int(commits) < 60, f"{commits} commits for 60 bad rows")


def slow_backup(data, file):
    """Delays each request, so that the copies of the ranges are opened far apart."""
    with folder() as place, socket.create_server(f"{place}/ctl", family=socket.AF_UNIX) as door, \
            subprocess.Popen([Node.program, "ctl", "--data", place, "backup", file],
                             stdout=subprocess.DEVNULL) as backup:
        others = {}
        while backup.poll() is None:
            for one in select.select([door, *others], [], [], 0.1)[0]:
                if one is door:
                    near, far = door.accept()[0], socket.socket(socket.AF_UNIX)
                    far.connect(f"{data}/ctl")
                    others.update({near: far, far: near})
                elif got := one.recv(1 << 20):
                    elapse(0.05)
                    others[one].sendall(got)
                else:
                    others.pop(one).shutdown(socket.SHUT_WR)


@slow
@OWN
@memory(100)
def test_a_backup_has_each_dead_letter_that_is_being_moved():
    """The sinks have their two queues in either order."""
    target, names = fresh(Http), ["out", *"abcdefg"]
    with Relay(target.port) as link:
        link.forth.delay_s = 0.02
        keys = {"url": target.keys["url"].replace(str(target.port), str(link.port)),
                "batch_messages": 1}
        with Sinking(target, **keys, more="".join(cases.sink_table(target, name=name, **keys)
                                                  for name in names[1:])) as node:
            file, copy = f"{node.config.data}.backup", f"{node.config.data}.copy"
            send(node, [b"status-400"] * 500)
            slow_backup(node.config.data, file)
    with Node(arguments=("--port", "0", "--data", copy, "--restore", file)):
        def has_all():
            held = {one["name"]: one["waiting"] for one in ask(copy, "queues")["queues"]}
            return all(held[f"sink:{name}"] + held[f"dead:{name}"] >= 500 for name in names)
        until(has_all, "each message is in one of the two queues")


if __name__ == "__main__":
    with SERVERS:
        sys.exit(main(globals()))
