"""Users' text stays text in exported tables, and in commands that an operator may paste or
complete. Terminals and the log are in tests/wire/process/printed_text_test.py."""
import csv
import io
import json
import os
import pty
import re
import select
import subprocess
import termios

from tests.wire.admin.served import Served
from tests.wire.harness import OWN, folder, main, slow
from tests.wire.messages import store
from tests.wire.nodes import node
from tests.wire.streams.helpers import table
from tools.testbed import PATIENCE, Node, check, ctl, equal, run, until, write_file
from tools.testbed.damage import flip, largest

FORMULAS = ["=1+1", "+A1", "-A1", "@SUM(A1)", "  =1+1", "-1+1", "-inf", "\uff1d1+1", '=A1&","',
            "x;=1+1", 'x;"=1+1"', "x; @A1", "-1;2", "x;-1+1"]
ONLY_PAYLOADS = ["\n=1+1", "x\n=1+1", "-1\n*A1", "x;-1\n*A1"]
UNCHANGED = ["-21.5", "+3", "-1e-3", "21.5;-3.2;-4", "a=b", "a,=b", "it's", '{"a":-1}', "a\n\nb"]
APOSTROPHES = ["'", "'=1", "x;'y"]
# One argument for a shell only if it is quoted well.
HOSTILE = "a b'$(echo c)'`echo d`;\"e\\"


def restored(cell):
    """The rule of docs/guides/streams.md."""
    return re.sub(r"(^|[;\t\r\n])'", r"\1", cell)


def is_formula(cell):
    """With a wrong separator, a comma or the closing quote follows a number: no valid formula."""
    is_number = re.match(r'[-+]\d[.\d]*(e-\d)?("?,|$)', cell)
    return re.match(r"\s*[-=+@\uff1d]", cell) and not is_number


@OWN
def test_no_cell_of_csv_is_a_formula():
    columns = ("topic", "payload", "content_type", "response_topic")
    with Served(table().replace("s/#", "#")) as broker:
        sent = [(one.replace("+", "*"), one, one, one.replace("+", "*"))
                for one in FORMULAS + UNCHANGED[:-1] + APOSTROPHES]
        sent += [("a", one, "", "") for one in ONLY_PAYLOADS + UNCHANGED[-1:]]
        for one in sent:
            given = {name: text for name, text in zip(columns, one, strict=True) if text}
            status, answer = broker.command("publish", **given)
            equal(status, 200, answer)
        store(broker.client(), "binary", [b"\xf8\0\0"])  # its Base64 begins with a plus
        sent.append(("binary", "+AAA", "", ""))

        exact = map(json.loads, ctl(broker.data, "history", "#", "--format", "jsonl").splitlines())
        equal(sorted(tuple(row[name] for name in columns) for row in exact), sorted(sent))
        by_http = broker.raw("GET", "/api/history?filter=%23&format=csv", broker.watcher_token)[2]
        for text in (ctl(broker.data, "history", "#", "--format", "csv"), by_http.decode()):
            for separator in ",;\t":
                cells = (cell for row in csv.reader(io.StringIO(text), delimiter=separator)
                         for cell in row)
                equal([cell for cell in cells if is_formula(cell)], [], f"split at {separator!r}")
            rows = list(csv.DictReader(io.StringIO(text)))
            equal(sorted(tuple(restored(row[name]) for name in columns) for row in rows),
                  sorted(sent))
            equal(set(UNCHANGED) - {row["payload"] for row in rows}, set())


def pasted(said, before, after):
    """The arguments that a shell makes of the text between these two."""
    found = re.search(f"{re.escape(before)}(.*){re.escape(after)}", said)
    check(found, f"{before} is missing: {said}")
    return subprocess.run(["sh", "-c", r"printf '%s\n' " + found[1]], capture_output=True,
                          text=True, check=False).stdout.splitlines()


@slow
@OWN
def test_advice_can_be_pasted_into_a_shell():
    with folder() as place:
        path = os.path.join(place, HOSTILE)
        data, backup, out = path + ".data", path + ".backup", path + ".toml"
        with Node(arguments=("--port", "0", "--data", data)):
            said = ctl(data, "history", HOSTILE, fails=True)
            equal(pasted(said, "stream add NAME ", "\n"), [HOSTILE], "history")
        equal(pasted(run("salvage", data, backup)[1], "`--restore ", "`."), [backup], "salvage")
        flip(largest(data + "/stores/inbox", "MANIFEST*"), 0.3)
        said = run("node", "--port", "0", "--data", data)[2]
        equal(pasted(said, "`skald salvage ", " FILE`, and"), [data], "a damaged directory")

        write_file(path + ".conf", "listener 1883 127.0.0.1\nallow_anonymous true\n")
        said = run("import", path + ".conf", "-o", out)[2]
        equal(pasted(said, "skald node --config ", "\n"), [out], "import")
        os.makedirs(path + "/certificates")
        write_file(path + "/certificates/authority.pem", "")
        said = run("cert", "--renew", "--dir", path)[2]
        equal(pasted(said, "use --dir ", "\n"), [path + "/certificates"], "cert")


@OWN
def test_the_console_completes_no_id_that_holds_options():
    with node() as (broker, data), folder() as home:
        clients = [broker.client(name) for name in ("dev --tenant other", "device")]
        terminal, inner = pty.openpty()
        with subprocess.Popen([Node.program, "console", "--data", data], stdin=inner, stdout=inner,
                              stderr=inner, env={**os.environ, "HOME": home}) as console:
            def read_until(words):
                shown = b""
                while words not in shown:
                    check(select.select([terminal], [], [], PATIENCE)[0], f"no {words}: {shown}")
                    shown += os.read(terminal, 4096)
                return shown

            try:
                read_until(b"> ")
                until(lambda: not termios.tcgetattr(inner)[3] & termios.ECHO, "the editor reads")
                os.write(terminal, b"client de\t!")
                check(b"vice" in (shown := read_until(b"!")), f"of {len(clients)} ids: {shown}")
            finally:
                console.kill()
                os.close(terminal)
                os.close(inner)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
