"""`skald ctl history` and /api/history."""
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
from tests.wire.tenants.helpers import Lasting
from tools.testbed import ask, check, ctl, elapse, equal, until


def payloads(answer):
    return [one["payload"].encode() for one in answer["messages"]]


@OWN
def test_pages_in_both_directions_and_times():
    with Served(table()) as broker:
        writer = broker.client()
        for key in range(10):
            store(writer, f"s/{key}/t", numbers(25, key * 25))
            elapse(0.01)
        for backward in ("false", "true"):
            got, page = [], {"more": True, "next": ""}
            while page["more"]:
                page = broker.ask("history", filter="s/#", limit=37, newest_first=backward,
                                  after=page["next"])
                got += payloads(page)
            equal(got, numbers(250)[::-1 if backward == "true" else 1])
        elapse(0.2)
        store(writer, "s/3/t", [b"late"])
        time = broker.ask("history", filter="s/3/t", newest_first="true")["messages"][0]["time"]
        equal(payloads(broker.ask("history", filter="s/+/t", since=time)), [b"late"])
        equal(payloads(broker.ask("history", filter="s/3/#", until=time)), numbers(25, 75))
        equal(payloads(broker.ask("history", filter="s/3/#", until="1h")), [])
        equal(broker.call("GET", "history", broker.reader_token, filter="s/#")[0], 403, "payloads")
        status, headers, text = broker.raw("GET", "/api/history?filter=s/3/t&format=csv&limit=2",
                                           broker.watcher_token)
        equal((status, headers["Content-Type"].split(";")[0], len(text.splitlines())),
              (200, "text/csv", 3))
        equal(payloads(broker.ask("history", filter="s/3/t", limit=1, after=headers["Skald-Next"])),
              [b"77"])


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


@slow
@OWN
def test_it_finds_the_stream_or_says_how_to_make_one():
    with node() as (broker, data):
        check("stream add NAME 's/+/t'" in ctl(data, "history", "s/+/t", fails=True), "advice")
        ctl(data, "stream", "add", "all", "#")
        ctl(data, "stream", "add", "sensors", "s/#", "--key-levels", "2")
        ctl(data, "stream", "delete", "all", "--yes")
        store(broker.client(), "s/a", [b"x"])
        equal(ask(data, "history", "s/a")["stream"], "sensors")
        equal(payloads(ask(data, "history", "#", "--stream", "sensors")), [b"x"])
        for line, words in (("#", "sensors keeps"), ("s/#/a", "invalid topic filter"),
                            ("s/a --since yesterday", "since must be"),
                            ("s/a --since 1h --until 2h", "later than"),
                            ("s/a --after 1.2", "after must be"), ("s/a --format xml", "format"),
                            ("s/a --stream none", "no stream"), ("t --stream sensors", "only")):
            check(words in ctl(data, "history", *line.split(), fails=True), line)


@OWN
def test_presence_events_are_kept_by_client_id():
    events = "$SYS/brokers/+/clients/"
    with Lasting("[tenant.default]\npresence = 'events'\n") as broker:
        data = broker.data
        ctl(data, "stream", "add", "presence", events + "#")
        for name in ("one", "other", "one"):
            broker.client(name).close()
        until(lambda: len(ask(data, "history", events + "one/#")["messages"]) == 4, "four events")


@OWN
def test_properties_and_the_chart_by_command():
    with Served(table()) as broker:
        data = broker.data
        sent = {"content_type": "text/plain", "response_topic": "r", "payload_is_utf8": True,
                "user_properties": [{"name": "time", "value": 'a,"b"'}]}
        broker.command("publish", topic="s/1", payload="-2.5", correlation_data="abc", **sent)
        row = json.loads(ctl(data, "history", "s/1", "--format", "jsonl"))
        equal(({name: row[name] for name in sent}, row["correlation_data"]), (sent, "YWJj"))
        (row,) = csv.DictReader(io.StringIO(ctl(data, "history", "s/1", "--format", "csv")))
        equal(json.loads(row["user_properties"]), sent["user_properties"])
        check("content_type=text/plain" in ctl(data, "history", "s/1"), "in the table")
        equal(ctl(data, "chart", "s/1").splitlines()[1].split()[-4:], ["1"] + ["-2.5"] * 3)
        equal(broker.call("GET", "chart", broker.reader_token, filter="s/#")[0], 403, "payloads")
        equal(broker.call("GET", "chart", broker.token, filter="s/#", steps=1)[0], 409)


@OWN
def test_a_chart_refuses_huge_parameters():
    with Served(table()) as broker:
        data = broker.data
        broker.command("publish", topic="s/1", payload=json.dumps({"id": "a", "n": [1] * 2000}))
        check("s/1 a " in ctl(data, "chart", "s/1", "--by", "," * 1022 + "id"), "the longest")
        for name, size in (("by", 120_000), ("by", 1025), ("field", 201)):
            said = ctl(data, "chart", "s/1", f"--{name}", "," * size, fails=True)
            check(f"{name} must not exceed" in said, said)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
