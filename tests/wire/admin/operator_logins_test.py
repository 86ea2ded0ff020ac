"""Tokens that expire or may only send, persons behind a proxy, and the socket of an edge node."""
import pathlib
import time

from tests.wire.admin.devices import device, go_away
from tests.wire.admin.persons import ISSUER, claims
from tests.wire.admin.served import Served
from tests.wire.auth.service import Service
from tests.wire.auth.stored_users import add
from tests.wire.auth.tokens import SECRET, RsaKey, token
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.nodes import run_config
from tools.testbed import READY, Cluster, ask, check, ctl, equal, until
from tools.testbed.packets import puback, publish


@OWN
def test_tokens_expire_and_show_their_last_use():
    with Served() as broker:
        data = broker.data
        short, long = (add(data, name, "--expires", lasts, noun="token")
                       for name, lasts in (("short", "1s"), ("long", "90d")))
        equal(broker.call("GET", "status", long)[0], 200)
        until(lambda: "has expired" in str(broker.call("GET", "status", short)), "its end")
        rows = until(lambda: (rows := {one["name"]: one for one in ask(data, "tokens")["tokens"]})
                     ["long"]["used_ms"] and rows, "its use")
        equal((rows["short"]["expired"], rows["long"]["expired"], rows["grafana"]["used_ms"]),
              (True, False, 0))
        ctl(data, "token", "change", "short", "operate")
        equal(broker.call("GET", "status", short)[0], 401)


@OWN
def test_the_role_send_stays_within_its_topics():
    with Served() as broker:
        data = broker.data
        secret = add(data, "app", "--role", "send", "--topics", "cmd/app/#", noun="token")
        door = device(broker)
        own = {"client": "door", "id": "own", "topic": "cmd/app/x", "payload": "open"}
        equal(broker.call("POST", "send", secret, **own, response_topic="cmd/app/r")[0], 200)
        door.ask(puback(door.next().packet_id), publish("cmd/app/r", "done"))
        equal(broker.call("GET", "receipt", secret, client="door", id="own", wait_s=10)[1]
              ["receipts"][0]["payload"], "done")
        go_away(data, door)
        ctl(data, "send", "door", "cmd/firmware", "x", "--id", "foreign")
        foreign = {"client": "door", "id": "foreign"}
        for status, method, operation, words in (
                (403, "POST", "user-add", {"name": "x"}), (403, "GET", "clients", {}),
                (403, "POST", "publish", {"topic": "cmd/app/x", "payload": "x"}),
                (403, "POST", "send", {**own, "topic": "cmd/firmware"}),
                (403, "POST", "send", {**own, "response_topic": "position"}),
                (403, "POST", "send-many", {"prefix": "d", "id": "m", "topic": "cmd/%c/x"}),
                (200, "POST", "send-many", {"prefix": "d", "id": "m", "topic": "cmd/app/%c"}),
                (409, "POST", "send", {**own, **foreign}), (409, "GET", "receipt", foreign),
                (409, "POST", "cancel", foreign), (409, "POST", "cancel-all", {"id": "foreign"}),
                (200, "POST", "cancel", {"client": "door", "id": "m"})):
            equal(broker.call(method, operation, secret, **words)[0], status, (operation, words))
        check("foreign" not in str(broker.call("GET", "receipt", secret, client="door")), "a list")
        equal(broker.call("GET", "receipts", secret, id="foreign", topics='["#"]')[1]["states"], [])
        equal(ask(data, "receipt", "door", "foreign")["receipts"][0]["state"], "queued")


@OWN
def test_a_person_logs_in_and_a_device_does_not():
    with folder() as place:
        key = pathlib.Path(place, "key")
        key.write_text(SECRET, encoding="ascii")
        admin, auth = ISSUER + f'login_key_file = "{key}"\n', f'[auth]\ntoken_file = "{key}"\n'
        check("a device's token could have it"
              in run_config(f"[admin]\n{admin}{auth}", "--check")[2],
              "devices need an audience of their own")
        with Served(auth + 'token_audience = "devices"\n', admin=admin) as broker:
            def status(signed, **headers):
                return broker.raw("POST", "/api/log?level=notice", signed, **headers)[0]
            equal(status(token(**claims())), 200)
            for change in ({"aud": "devices"}, {"aud": ["skald", "devices"]}, {"aud": "absent"},
                           {"iss": "other"}, {"exp": "absent"}, {"exp": 5}, {"role": "absent"},
                           {"role": "publish"}, {"tenant": None}, {"tenant": "unknown"},
                           {"algorithm": "none"}, {"secret": SECRET + "x"}):
                equal(status(token(**claims(**change))), 401, change)
            for change in ({"role": ["read", "watch"]}, {"tenant": "default"}):
                equal(status(token(**claims(**change))), 403, change)
            for headers in ({"Sec_Fetch_Site": "cross-site"}, {"Origin": "https://example.org"}):
                equal(status(token(**claims()), **headers), 403, headers)
            short = token(**claims(exp=int(time.time()) + 2))
            until(lambda: status(short) == 401, "a remembered token expires")
            until(lambda: 'the person "kim"' in ctl(broker.data, "journal"), "the journal")


@OWN
def test_keys_from_the_issuer_and_groups_in_a_header_of_the_proxy():
    with folder() as place, Service(None) as issuer:
        signer = RsaKey(place, "one")
        issuer.answers["/keys"] = lambda _: {"keys": [signer.jwk]}
        with Served(admin=ISSUER + f'login_jwks_url = "{issuer.url}/keys"\nlogin_role = "groups"\n'
                    'login_header = "X-Assertion"\n'
                    'login_groups = ["watch IoT support"]\n') as broker:
            def ask_as(*groups):
                return broker.raw("GET", "/api/status",
                                  X_Assertion=signer.token(claims(groups=groups)))
            until(lambda: ask_as("x", "IoT support")[1].get("Skald-Role") == "watch", "the keys")
            equal(ask_as("operate")[0], 401)


@slow
@OWN
@memory(400)
def test_the_socket_of_an_edge_node_serves_only_that_node():
    with Cluster(2, start=False) as cluster:
        for index, role in enumerate(("core", "edge")):
            cluster.configure(index, cluster.seeds[:1])
            cluster.start(index, env={"node.role": role})
        cluster.wait()
        edge = cluster.data(1)
        for name, node in zip(("far", "near"), cluster.nodes):
            node.client(name)
        for words in (("backup", edge + ".backup"), ("token", "add", "t", "--role", "operate"),
                      ("user", "add", "u"), ("publish", "t", "x"), ("retained",), ("export",),
                      ("drain", "node1"), ("erase", "--filter", "#", "--yes")):
            check("edge node" in ctl(edge, *words, fails=True), words)
        equal([one["name"]["id"] for one in ask(edge, "clients")["clients"]], ["near"])
        until(lambda: len(ask(cluster.data(0), "clients")["clients"]) == 2, "a core node", READY)
        for words in (("reload",), ("drain", "node2")):
            ctl(edge, *words)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
