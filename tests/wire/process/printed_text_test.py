"""The output of commands and the log repeat no secret, and no character that steers a terminal."""
import os
import signal

from tests.wire.harness import OWN, folder, main, slow
from tests.wire.nodes import run_config
from tools.testbed import Node, ask, check, ctl, equal, run, until, write_file
from tools.testbed.packets import publish, subscribe

# Next line (C1), delete, and a mark for the direction of text.
CONTROLS = "\u0085\u007f\u200f"
SECRETS = """
[auth]
http_url = "https://skald:hunter2@127.0.0.1:1/login?key=hunter2"
http_rights_url = "https://skald:hunter2@127.0.0.1:1/rights"
http_headers = ["Authorization: Bearer hunter2"]
[[bridge]]
name = "far"
addresses = ["127.0.0.1:1"]
topics = ["a"]
password = "hunter2"
"""


def is_plain(text):
    return not any(one in text for one in CONTROLS + "\udc85")


@OWN
def test_the_printed_configuration_has_no_secret():
    user = '[[user]]\nname = "bob"\npassword = "$6$hunter2$hunter2"\n'
    code, out, error, _ = run_config(SECRETS + user, "--print-config")
    equal(code, 0, error)
    check("hunter2" not in out + error, [line for line in out.splitlines() if "hunter2" in line])
    for rest in ('"https://(hidden)@127.0.0.1:1/login?(hidden)"', '["Authorization: (hidden)"]'):
        check(rest in out, f"{rest} is missing")


@OWN
def test_a_reload_logs_no_secret():
    with folder() as place:
        path = os.path.join(place, "node.toml")
        write_file(path, SECRETS)
        with Node(arguments=("--config", path, "--port", "0")) as broker:
            write_file(path, SECRETS.replace("http_url", "http_uri"))
            broker.process.send_signal(signal.SIGHUP)
            broker.wait_for_log("unknown key http_uri")
            equal([line for line in broker.log if "hunter2" in line], [])


@slow
@OWN
def test_text_of_clients_is_escaped():
    name, topic = "id" + CONTROLS, "a/" + CONTROLS
    with folder() as place:
        data = os.path.join(place, "data")
        with Node(arguments=("--port", "0", "--data", data), env={"log.level": "debug"}) as node:
            client = node.client(name)
            client.ask(subscribe(1, ("b/" + CONTROLS, 1)))
            client.send(publish(topic, CONTROLS.encode(), retain=True))
            client.send(publish("bytes", b"\x85", retain=True))
            until(lambda: len(ask(data, "retained")["messages"]) == 2,
                  "both retained messages")
            for command in (("retained",), ("clients",), ("client", name),
                            ("route", "b/" + CONTROLS)):
                for before in (("ctl",), ("ctl", "--json"), ("console",)):
                    code, out, error = run(*before, "--data", data, *command)
                    equal(code, 0, error)
                    check(is_plain(out) and "\\u0085" in out, f"{before} {command}: {out!r}")
            check("\\x85" in ctl(data, "retained", "bytes"), "a byte that is not UTF-8")
            equal(ask(data, "retained")["messages"][0]["topic"], topic)
            check(is_plain(ctl(data, "disconnect", name)), "the answer to a command")
            node.wait_for_log("administrative action")
            equal([line for line in node.log if not is_plain(line)], [])


@OWN
def test_every_line_of_the_log_is_escaped():
    """The line about a listener escapes nothing by itself."""
    for form in ("text", "json"):
        with folder() as place:
            settings = {"log.format": form, "listener.bind": os.path.join(place, "mqtt\u0085")}
            with Node(arguments=("--data", os.path.join(place, "data")), env=settings,
                        wait=False) as one:
                one.wait_for_log("listens on")
                check(one.logged(r"mqtt\\+u0085"), one.log)
                equal([line for line in one.log if not is_plain(line)], [])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
