"""Streams, rules, sinks, queues and bridges are made and changed in a real browser."""
import json
import os
import pathlib
import re
import tomllib

from tests.docs.reader import imitate_sources
from tests.mqtt.connectors.sink.real.targets import PASSWORD, Http
from tests.wire.admin.chromium import Chromium
from tests.wire.admin.page_steps import drawn, enter, keep, log_in, shows, submit
from tests.wire.admin.served import Served
from tests.wire.harness import OWN, folder, main, slow
from tools.testbed import ROOT, Node, check, ctl, equal, free_ports, until
from tools.testbed.server import Server

HEAT = ("SELECT 'alarms/' || topic_level(topic, 2) AS topic, payload_json->>'$.celsius' AS celsius"
        "\nFROM messages WHERE celsius > 30")


def press(page, selector, text=""):
    """Clicks without the mouse, because the parts of a view may still move."""
    page.until(f"[...document.querySelectorAll({json.dumps(selector)})]"
               f".some((one) => one.textContent.includes({json.dumps(text)}) && !one.click())")


def save(page, **values):
    """Fills in the form, and waits for the view that follows it."""
    for name, value in values.items():
        enter(page, f".editor [name={name}]", value)
    page.until("window.editor = document.querySelector('.editor')")
    press(page, ".editor [type=submit]")
    page.until("!window.editor.isConnected")


def begin(page, kind):
    press(page, "nav a", "Flows")
    press(page, ".flows a", f"New {kind}")
    shows(page, "h1", f"New {kind}")


def send(page, celsius):
    press(page, "nav a", "Topics")
    enter(page, "#target", "sensors/oven")
    enter(page, "#payload", json.dumps({"celsius": celsius}))
    press(page, ".publish button")
    press(page, ".tree a[href*=sensors]", f'"celsius": {celsius}')
    shows(page, "h1", "sensors/oven")


@slow
@OWN
def test_from_dev_run_to_a_stream_a_chart_a_rule_and_a_sink():
    with folder() as place, Http() as target, Chromium(1280) as page:
        imitate_sources(os.path.abspath(Node.program), pathlib.Path(place))
        log, (port, admin) = pathlib.Path(place, "log"), free_ports(2)
        environment = {**os.environ, "PATH": f"{place}/bin:{os.environ['PATH']}",
                       "PYTHONPATH": ROOT, "SKALD_ADMIN__PORT": str(admin)}
        with Server([f"{place}/dev", "run", "--port", str(port), "--data", "data"],
                    log_file=str(log), environment=environment):
            until(lambda: "listens on" in log.read_text(), "it serves", 60)
            page.visit(re.search(r"the page: (\S+)", log.read_text())[1])
            shows(page, "main", "waits for its first message")
            equal(page.run("location.hash"), "#/", "the token has left the address")
            send(page, 19)
            press(page, "a", "Keep its history")
            save(page)
            for celsius in (21, 230):
                send(page, celsius)
            shows(page, ".history", "2 messages from the stream sensors")
            equal(drawn(page), {"sensors/oven": (2, 21, 230)})

            press(page, "a", "New rule")
            enter(page, "[name=select]", "SELECT warmth FROM messages")
            shows(page, ".trial", "no such column: warmth")
            enter(page, "[name=select]", HEAT)
            shows(page, ".trial", 'alarms/oven (QoS 1) {"celsius":230}', "(no row)")
            keep(page, "rule")
            save(page, name="heat")
            begin(page, "sink")
            save(page, name="pager", filter="alarms/#", url=target.keys["url"], user="skald",
                 password=PASSWORD)
            send(page, 240)
            (row,) = json.loads(until(target.requests, "the alarm arrives")[0][1])
            equal((row["topic"], row["payload"]), ("alarms/oven", '{"celsius":240}'))

            press(page, "nav a", "Flows")
            shows(page, "main", "heat", "pager", "running", "No queue yet")
            press(page, "th button", "Lag")
            shows(page, "dialog", "The messages that wait for it")
            page.press("Escape")
            press(page, "nav a", "Clients")
            shows(page, "main", "No client is connected")
            press(page, "nav a", "Overview")
            shows(page, ".tiles", "Clients\n0\n")
            equal([one for one in page.complaints() if not one.endswith("/api/sink")], [])


@slow
@OWN
def test_forms_change_only_what_was_edited():
    def defined(kind):
        return tomllib.loads(broker.ask("export")["toml"]).get(kind)

    with Served() as broker, Node() as far, Chromium(390) as page:
        # As behind a proxy that adds the login.
        page.call("Network.setExtraHTTPHeaders",
                  headers={"Authorization": f"Bearer {broker.token}"})
        page.visit(broker.url())
        for kind, first, change, changed in (
                ("stream", {"filter": "a/#", "key_levels": 3}, {"max_age_s": "2d"},
                 {"max_age_s": 172_800}),
                ("queue", {"filter": "a/#", "prefetch": 3}, {"max_bytes": "5MiB"},
                 {"max_bytes": 5 << 20}),
                ("bridge", {"addresses": [f"127.0.0.1:{far.port}"], "topics": ["a out", "b in"]},
                 {"keep_alive_s": "2m"}, {"keep_alive_s": 120})):
            begin(page, kind)
            save(page, name="n", **{key: "\n".join(value) if isinstance(value, list) else value
                                    for key, value in first.items()})
            save(page, **change)
            equal(defined(kind), [{"name": "n", **first, **changed}])
        begin(page, "queue")
        enter(page, "[name=name]", "n")
        press(page, ".editor [type=submit]")
        shows(page, ".editor", "exists already")

        begin(page, "sink")
        save(page, name="n", filter="a", type="influxdb", url="http://127.0.0.1:1/write?db=a",
             token="sesame", tags="x\ny", linger_ms="2s")
        check("sesame" not in json.dumps(broker.ask("definitions")), "the secret is hidden")
        before = defined("sink")[0]
        equal((before.pop("linger_ms"), before["tags"]), (2000, ["x", "y"]))
        save(page, linger_ms="")
        equal(defined("sink"), [before])
        save(page, type="http", url="http://127.0.0.1:2")
        equal(set(defined("sink")[0]), {"name", "filter", "url"})
        submit(page, "Pause")
        shows(page, "[aria-label=Sinks]", "paused")
        equal(page.run("document.documentElement.scrollWidth"), 390, "the width on a phone")
        submit(page, "Delete")
        shows(page, "main", "No sink yet")
        check("Log out" not in page.text(), "only the proxy can end its login")
        equal(page.complaints(), [], "errors of the page")


@OWN
def test_a_form_with_an_older_view_undoes_nothing():
    def listed(operation):
        rows = broker.ask(operation)[operation]
        return next(one for one in rows if one["name"] in ("n", "default/n"))

    def defined(kind):
        return next(one for one in tomllib.loads(broker.ask("export")["toml"])[kind]
                    if one["name"] == "n")

    def other(operation, name="n", **parameters):
        status, answer = broker.command(operation, name=name, **parameters)
        equal(status, 200, f"{operation}: {answer}")
        return answer

    def open_form(view, button=None):
        page.run(f"document.querySelector('.view').remove(); history.replaceState(null, '', "
                 f"'#/{view}'); dispatchEvent(new Event('hashchange'))")
        if button:
            press(page, "main button", button)
        page.until("document.querySelector('dialog[open], .editor')")

    def send_form(form, *texts, **values):
        for name, value in values.items():
            enter(page, f"{form} [name={name}]", value)
        press(page, f"{form} [type=submit]:enabled")
        if texts:
            shows(page, form, *texts)
        else:
            page.until("!document.querySelector('dialog[open]')")

    with Served() as broker, Chromium() as page:
        other("declare", "dead")
        other("declare", filter="a")
        other("stream-add", filter="a")
        other("sink-add", filter="a", url="http://127.0.0.1:1")
        other("bridge-add", addresses=["127.0.0.1:1"], topics=["a out", "b out"], paused=True)
        log_in(page, broker, broker.token)
        for kind, key, theirs, mine in (("queue", "dead_letters", "dead", "max_age_s"),
                                        ("stream", "replay_rate", 7, "max_age_s"),
                                        ("sink", "max_tries", 7, "max_age_s"),
                                        ("bridge", "topics", ["c out", "d out"], "keep_alive_s")):
            open_form(f"flow?kind={kind}&name=n")
            operation = "declare" if kind == "queue" else f"{kind}-set"
            other(operation, **{key: theirs})
            save(page, **{mine: 5000})
            equal((defined(kind)[key], defined(kind)[mine]), (theirs, 5000), kind)
            page.until("document.querySelector('.editor')")
            other(operation, **{mine: 6000})
            send_form(".editor", "6000", **{mine: 7000})
            equal(defined(kind)[mine], 6000, kind)
        open_form("flow?kind=bridge&name=n")
        save(page, topics="e out")
        equal(defined("bridge")["topics"], ["e out"])

        other("role-set", rules="allow all a\nallow all b")
        other("user-add", roles="n,all")
        (token,) = other("token-add", role="read")["secrets"]
        open_form("users", "Change")
        other("user-change", roles="n")
        send_form("dialog", client_id="meter")
        equal((listed("users")["roles"], listed("users")["client_id"]), ("n", "meter"))
        for kind, operation, key, theirs, mine in (
                ("users", "user-change", "roles", "none", "all"),
                ("roles", "role-set", "rules", "allow all theirs", "allow all mine"),
                ("tokens", "token-change", "role", "disabled", "operate")):
            open_form(f"users?list={kind}", "Change")
            other(operation, **{key: theirs}, yes=True)
            send_form("dialog", theirs, **{key: mine})
            equal(listed(kind)[key], theirs, kind)

        open_form("users?list=roles", "Set role")
        send_form("dialog", "exists already", name="n", rules="allow all #")
        equal(listed("roles")["rules"], "allow all theirs")
        other("ban", kind="client")
        open_form("bans", "Add ban")
        send_form("dialog", "exists already", "again to go on", name="n")
        equal(listed("bans")["until_ms"], 0)
        send_form("dialog")
        check(listed("bans")["until_ms"] > 0, "the second click shortens the ban")
        clients = [broker.client(name) for name in "ab"]
        open_form("bans", "Add ban")
        send_form("dialog", "closes 2 connections", "again to go on", kind="address",
                  name="127.0.0.1")
        equal(len(broker.ask("bans")["bans"]), 1)
        send_form("dialog")
        clients[0].expect_end(0x98)

        other("token-change", role="operate")
        page.run(f"sessionStorage.setItem('skald-token', '{token['secret']}')")
        broker.write([broker.watcher_entry])
        ctl(broker.data, "reload", "--yes")
        open_form("users?list=tokens", "Change")
        send_form("dialog", "again to go on", role="read")
        equal(listed("tokens")["role"], "operate")
        equal([one for one in page.complaints() if "status of 409" not in one], [])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
