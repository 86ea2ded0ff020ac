"""Pages of other origins call the HTTP API (CORS), in Chromium."""
import json
import pathlib

from tests.wire.admin.chromium import Chromium
from tests.wire.admin.persons import ISSUER, claims
from tests.wire.admin.served import Served
from tests.wire.auth.service import Service
from tests.wire.auth.tokens import SECRET, token
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.nodes import run_config
from tools.testbed import check, ctl, equal, until

APP = "https://app.example.org"


@OWN
def test_only_a_listed_origin_is_allowed_and_a_reload_changes_the_list():
    for wrong in ("*", "null", APP + "/", APP + ":443", "https://*.example.org", APP.upper()):
        check("as a browser sends it" in run_config(f'[admin]\norigins = ["{wrong}"]\n',
                                                    "--check")[2], wrong)
    with Served() as broker:
        def allowed(origin, method="OPTIONS", path="/api/status"):
            status, headers, _ = broker.raw(method, path, Origin=origin,
                                            Access_Control_Request_Method="GET")
            check("Access-Control-Allow-Credentials" not in headers, headers)
            return status, headers.get("Access-Control-Allow-Origin"), headers.get("Vary")
        equal(allowed(APP), (403, None, None), "none by default")
        broker.more_admin = f'origins = ["{APP}"]\n'
        broker.write([broker.operator_entry])
        ctl(broker.data, "reload")
        until(lambda: allowed(APP) == (200, APP, "Origin"), "it is listed")
        equal(allowed(APP, "GET"), (401, APP, "Origin"), "it still needs a token")
        equal(allowed(APP, "GET", "/metrics"), (200, None, None), "only the API")
        for other in (APP + ".evil.org", APP + ":8443", APP[:-1], "http" + APP[5:], "null"):
            equal(allowed(other), (403, None, "Origin"), other)


@slow
@OWN
@memory(500)
def test_a_page_of_a_listed_origin_calls_with_its_own_token_only():
    with Service(None) as listed, Service(None) as stranger, folder() as place:
        key = pathlib.Path(place, "key")
        key.write_text(SECRET, encoding="ascii")
        admin = f'{ISSUER}login_key_file = "{key}"\norigins = ["{listed.url}"]\n'
        with Served(admin=admin) as broker, Chromium() as browser:
            def visit(site):
                site.answers["/"] = site.answers["/favicon.ico"] = lambda _: {}
                browser.visit(site.url)
                browser.until(f"location.origin == '{site.url}'")

            def fetch(path, secret=broker.token, **options):
                options["headers"] = {"Authorization": f"Bearer {secret}",
                                      "Content-Type": "application/json"} if secret else {}
                return browser.run(
                    f"fetch('http://127.0.0.1:{broker.admin}/api/{path}', {json.dumps(options)})"
                    ".then((one) => [one.status, one.headers.get('Skald-Role')], () => 'blocked')")

            def publish(payload, **options):
                body = json.dumps({"topic": "a", "payload": payload, "retain": True})
                return fetch("publish", method="POST", body=body, **options)
            visit(listed)
            equal(publish("listed"), [200, "operate"])
            equal(fetch("messages?filter=a")[0], 200, "a stream")
            equal(fetch("status", "skald_wrong"), [401, None], "it can read a refusal")
            equal(publish("x" * (1 << 20))[0], 413, "and one of the server")
            equal(publish("cookie", credentials="include"), "blocked")
            equal(fetch("openapi.json", "", credentials="include"), "blocked", "without preflight")
            equal(fetch("status", token(**claims()))[0], 403, "the login of a proxy")
            visit(stranger)
            equal((publish("stranger"), fetch("openapi.json", "")), ("blocked", "blocked"))
            equal([one["payload"] for one in broker.ask("retained")["messages"]], ["listed"])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
