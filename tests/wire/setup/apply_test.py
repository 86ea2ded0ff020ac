"""`skald ctl export`, `diff` and `apply`, and what a definition from outside may do."""
import concurrent.futures
import select
import signal
import socket
import subprocess
import tomllib

from tests.mqtt.connectors.sink.real.targets import PASSWORD, Http, Postgresql
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.setup.site import SetUpSite, table
from tools.testbed import Node, check, ctl, equal, run, until
from tools.testbed.processes import freeze

SECRET = "hush-hush"
PATH = f"/{SECRET}"
TLS = {"ca_file": PATH, "certificate_file": PATH, "key_file": PATH}
OF_SHOP = {"tenant": "shop", "filter": "a/#", "max_bytes": "2MiB", "max_age_s": "30d"}
EVERY_KEY = "".join([
    '[tenant.shop]\nprofile = "iot"\nTotalConnections = 7\nRetainEnabled = false\n[tenant."a.b"]\n',
    table("role", name="meter", rules=["allow publish m/%u", "deny all #"]),
    table("queue", name="jobs", ordered=True, when_full="drop_oldest", max_deliveries=3,
          dead_letters="lost", retry_delay_s=2, ack_timeout_s=9, prefetch=1, **OF_SHOP),
    table("queue", name="lost", tenant="shop"),
    table("stream", name="past", replay_rate=5, partitions=2, key_levels=3, **OF_SHOP),
    table("sink", name="hook", url=f"https://localhost:1/{SECRET}?k={SECRET}", user="u",
          password=SECRET, batch_messages=2, batch_bytes=999, linger_ms=1, timeout_ms=999,
          retry_max_s=2, max_tries=2, when_full="drop_newest", format="lines", embed_json=True,
          time_format="rfc3339", headers=[f"Key: {SECRET}"], headers_file=PATH,
          signing_secret=SECRET, paused=True, **TLS, **OF_SHOP),
    table("sink", name="signed", filter="b", url="http://localhost:1", signing_secret_file=PATH),
    table("sink", name="table", filter="b", type="postgresql", table="t", create_table=False,
          url=f"postgresql://u:{SECRET}@localhost:1/d?sslmode=require"),
    table("sink", name="sql", filter="b", type="postgresql", url="postgresql://u@localhost:1/d",
          password_file=PATH, statement='INSERT INTO "t"\n\tSELECT * FROM messages'),
    table("sink", name="log", filter="b", type="kafka", url="kafka://localhost:1", topic="t",
          key="client_id", sasl="SCRAM-SHA-256",
          properties=["client.id: x", f"ssl.key.password: {SECRET}"]),
    *(table("sink", name=key, filter="b", type="influxdb", url="http://localhost:1/write?db=d",
            measurement="m", tags=["a"], text_fields=["b"], resend_s=1, **{key: PATH})
      for key in ("token", "token_file")),
    table("sink", name="rule", filter="b", type="mqtt", select="SELECT 'é' topic FROM messages",
          sparkplug="metrics", descriptor_set="CgMKAWE="),
    table("bridge", name="far", addresses=["localhost:1"], topics=["a/# both 1"], tenant="shop",
          protocol="5", client_id="c", user="u", password=SECRET, tls=True, ca_dir=PATH,
          check_host=False, clean_start=True, session_expiry_s=9, keep_alive_s=9, max_inflight=9,
          retry_max_s=9, set_aside_after=9, outgoing_retain=False, tell_remote=True,
          state_topic="s", paused=True, **TLS),
    table("bridge", name="keyed", addresses=["localhost:1"], topics=["k"], tls=True,
          psk_identity="i", psk=SECRET.encode().hex(), paused=True),
    f'[backup]\ndirectory = "{PATH}"\ncommand = "echo {SECRET}"\ninterval_s = "1h"\nat = "01:00"\n'
    "keep = 2\nrate = 1\npaused = true\n"])


def diff(site, text, *words):
    return run("ctl", "--data", site.data(0), "diff", site.file(text), *words)[:2]


@OWN
def test_an_export_makes_the_same_cluster():
    with SetUpSite(1, EVERY_KEY) as first, SetUpSite(1) as second:
        text = first.ctl("export")
        check(SECRET not in text, text)
        known = tomllib.loads(run("node", "--config", first.config(0), "--print-config")[1])
        for kind in ("role", "queue", "stream", "sink", "bridge"):
            equal({key for one in tomllib.loads(text)[kind] for key in one}, {*known[kind][0]})
        equal([diff(first, one)[0] for one in (text, EVERY_KEY)], [0, 0])
        equal(diff(second, text)[0], 1)
        second.apply(text)
        equal(second.ctl("export"), text)
        equal(second.apply(text, "--prune"), "no change\n")
        equal(second.ask("export", "read")["toml"], text)


@OWN
def test_diff_by_url_needs_the_role_read_and_tells_errors_from_differences():
    with SetUpSite(1) as site:
        keys = {"name": "hook", "filter": "a", "url": "http://localhost:1/", "user": "u"}
        site.apply(table("sink", password=SECRET, **keys))
        text, token = table("sink", password="a guess", **keys), site.tokens["read"]

        def code(text, *words):
            return run("ctl", *words, "diff", site.file(text))[0]

        remote = ("--url", f"http://127.0.0.1:{site.api.admin}", "--token", token)
        equal([code(one, *remote) for one in (text, "[tenant.new]", "[wrong")], [0, 1, 2])
        equal(code(text, *remote[:3], site.tokens["operate"]), 1, "the password differs")
        for words in (("--url", "http://127.0.0.1:1", "--token", token), (*remote[:3], "wrong"),
                      ("--data", site.folder.name + "/none"), (*remote, "--wrong"), ()):
            equal(code(text, *words), 2, words)


@OWN
def test_a_backup_from_outside_names_no_file_or_program():
    with SetUpSite(1) as site:
        said = site.apply('[backup]\ndirectory = "/x"\ncommand = "true"\n')
        check("backup.command, backup.directory" in said, said)
        equal(site.ask("backups")["backups"], [])


@OWN
def test_a_secret_goes_to_no_new_host():
    with Http() as own, Http() as other:
        own.clear()
        other.clear()
        keys = {"filter": "a", "user": "skald", **own.keys}
        with SetUpSite(1, table("secret", name="k", value=PASSWORD, hosts=[f"127.0.0.1:{own.port}"])
                       + table("sink", name="filed", password=PASSWORD, **keys)) as site:
            site.apply(table("sink", name="stored", password=PASSWORD, **keys)
                       + table("sink", name="named", password="${secret:k}", **keys))
            for name in ("filed", "stored"):
                site.ctl("sink", "set", name, "--linger-ms", "1")
                said = site.ctl("sink", "set", name, "--url", other.keys["url"], fails=True)
                check("password: a new address needs it again" in said, said)
            site.ctl("sink", "set", "named", "--password", "(hidden)", fails=True)
            site.send("a")
            until(lambda: len(own.rows()) == 3, "each has its password")
            site.ctl("sink", "set", "named", "--url", other.keys["url"])
            site.ctl("sink", "remove", "filed", "--yes")
            site.apply(table("sink", name="filed", password="(hidden)", **(keys | other.keys)))
            for name in ("filed", "named"):
                check("password" in site.ctl("sink", "test", name, fails=True), name)
            site.send("a")
            until(lambda: len(own.rows()) >= 4, "the third goes on")
            equal(other.requests(), [])
            shown = site.ctl("export") + site.ctl("journal") + "".join(site.node.log)
            check(PASSWORD not in shown, "it is shown nowhere")


@OWN
def test_the_host_of_a_bridge_is_not_read_from_its_path():
    def dialled():
        return [one.getsockname()[0] for one in select.select([listed, unlisted], [], [], 0)[0]]

    with (socket.create_server(("127.0.0.1", 0)) as listed,
          socket.create_server(("127.0.0.2", 0)) as unlisted,
          SetUpSite(1, table("secret", name="k", value=SECRET, hosts=["127.0.0.1"])) as site):
        for name, server, path in (("a", unlisted, "a@127.0.0.1"), ("b", listed, "a@127.0.0.2")):
            host, port = server.getsockname()
            site.apply(table("bridge", name=name, addresses=[f"ws://{host}:{port}/{path}"],
                             topics=["a"], user="u", password="${secret:k}"))
        until(dialled, "a bridge connects")
        equal(dialled(), ["127.0.0.1"], "only the secret's host")


@slow
@OWN
def test_the_password_of_the_environment_is_only_for_the_file():
    with Postgresql() as target:
        target.clear()
        keys = {"filter": "a", "user": "skald", **target.keys}
        with SetUpSite(1, table("sink", name="filed", **keys),
                       environment={"PGPASSWORD": PASSWORD}) as site:
            site.apply(table("sink", name="applied", **keys))
            site.ctl("sink", "test", "filed")
            site.ctl("sink", "test", "applied", fails=True)


@OWN
def test_sql_is_tried_before_it_is_live():
    with SetUpSite(1) as site:
        check("42" in site.ctl("rule", "test", "--topic", "a", "--payload", '{"n": 21}', "--select",
                               "SELECT 2 * (payload ->> '$.n') n FROM messages"), "the row")


@slow
@OWN
@memory(400)
def test_a_role_is_not_deleted_if_a_user_gets_it_during_the_trial():
    """The trial waits for a node that stands still. That does not lead the records."""
    with SetUpSite(3) as site, concurrent.futures.ThreadPoolExecutor() as pool:
        site.ctl("role", "set", "spare", "allow all #")
        site.add("user", "first")  # only the first user has a trial of its own
        status = site.ask("status")
        leaders = {one["leader"] for one in status["ranges"] if one["store"] == "dist"}
        name = next(one["name"] for one in status["nodes"] if one["id"] not in leaders)
        index = [config.name for config in site.configs].index(name)
        still, asked, data = site.nodes[index], site.nodes[index - 1], site.data(index - 1)
        freeze(still.process.pid)
        try:
            deletion = pool.submit(run, "ctl", "--data", data, "role", "delete", "spare")
            asked.wait_for_log("audit: role-delete")
            added = run("ctl", "--data", data, "user", "add", "ann", "--roles", "spare")
            check(added[0] != 0 or deletion.result()[0] != 0, "both commands have succeeded")
        finally:
            still.process.send_signal(signal.SIGCONT)


@OWN
def test_a_set_up_is_read_from_a_standard_input_that_cannot_be_opened_anew():
    ours, theirs = socket.socketpair()
    with folder() as data, Node(1, {"node.data_dir": data}), theirs:
        with ours:
            ours.sendall(table("queue", name="jobs", filter="jobs").encode())
        subprocess.run([Node.program, "ctl", "--data", data, "apply", "-"], stdin=theirs,
                       capture_output=True, check=True)
        check("jobs" in ctl(data, "queues"), "the queue is declared")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
