"""Exports of `skald ctl history` and /api/history, and huge parameters. The rules are in
tests/scripts/streams/history.txt."""
import base64
import csv
import io
import json
import os

from tests.wire.admin.served import Served
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import numbers, store
from tests.wire.nodes import node
from tests.wire.streams.helpers import table
from tools.testbed import ask, check, ctl, equal


@OWN
def test_a_page_of_csv_names_the_next_one_in_a_header():
    with Served(table()) as broker:
        store(broker.client(), "s/a", numbers(5))
        status, headers, text = broker.raw("GET", "/api/history?filter=s/a&format=csv&limit=2",
                                           broker.watcher_token)
        equal((status, headers["Content-Type"].split(";")[0], len(text.splitlines())),
              (200, "text/csv", 3))
        page = broker.ask("history", filter="s/a", limit=1, after=headers["Skald-Next"])
        equal([one["payload"] for one in page["messages"]], ["2"])


@slow
@OWN
@memory(100)
def test_exports_have_all_rows_and_every_byte():
    with node() as (broker, data):
        ctl(data, "stream", "add", "past", "s/#")
        sent = [b'a,"b"\nc', "21 °C".encode(), b"\xff\0", b"\x1b[2J", b"", os.urandom(700_000),
                *numbers(2500)]
        store(broker.client(), "s/a,b", sent)
        csv.field_size_limit(1 << 20)
        lines, text = (ctl(data, "history", "s/#", "--format", one) for one in ("jsonl", "csv"))
        for rows in (map(json.loads, lines.splitlines()), csv.DictReader(io.StringIO(text))):
            got = [(row["topic"], base64.b64decode(row["payload"]) if row["encoding"] == "base64"
                    else row["payload"].encode()) for row in rows]
            check(got == [("s/a,b", one) for one in sent], "the export differs")
        shown = ctl(data, "history", "s/#")
        check("\x1b" not in shown and "There are more: --after " in shown, shown)
        equal(len(ask(data, "history", "s/#", "--limit", "7")["messages"]), 7)


@OWN
def test_a_chart_refuses_huge_parameters():
    with Served(table()) as broker:
        data = broker.data
        broker.command("publish", topic="s/1", payload=json.dumps({"id": "a", "n": [1] * 2000}))
        check("s/1 a " in ctl(data, "chart", "s/1", "--by", "," * 1022 + "id"), "the longest")
        for name, size in (("by", 120_000), ("by", 1025), ("field", 201)):
            said = ctl(data, "chart", "s/1", f"--{name}", "," * size, fails=True)
            check(f"{name} must have at most" in said, said)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
