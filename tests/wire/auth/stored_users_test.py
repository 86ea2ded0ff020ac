"""Stored users and tokens on real nodes: standard input, the audit log, large imports and backups.
The rules are in tests/scripts/access/stored_users.txt."""
import json
import os

from tests.wire.admin.served import Served, Stream
from tests.wire.auth.stored_users import add, call, reason
from tests.wire.harness import OWN, folder, main, memory, slow
from tools.testbed import READY, Cluster, Node, check, ctl, equal, output, until
from tools.testbed.packets import BAD_PASSWORD, NOT_AUTHORIZED

BANNED = 0x8A


@OWN
@memory(200)
def test_a_password_from_standard_input_replaces_a_secret():
    with folder() as data, Node(arguments=("--port", "0", "--data", data)) as node:
        secret = add(data, "bob")
        bob = node.client(user_name="bob", password=secret)
        ctl(data, "user", "change", "bob", "--ask-password", "--client-id", "one", "--yes",
            stdin="sesame\n")
        bob.expect_end(NOT_AUTHORIZED)
        equal([reason(node, "bob", secret, "one"), reason(node, "bob", "sesame", "two"),
               reason(node, "bob", "sesame", "one")], [BAD_PASSWORD, NOT_AUTHORIZED, 0])


@slow
@OWN
@memory(200)
def test_tokens_and_the_audit_line():
    with Served() as broker:
        data = broker.data
        ctl(data, "log", "error")
        token = add(data, "robot", "--role", "operate", noun="token")
        equal(broker.call("POST", "user-add", token, name="bob", password="sesame")[0], 200)
        equal(reason(broker, "bob", "sesame"), 0)
        refusals = [broker.command("user-add", name="eve", hash="sesame"),
                    broker.command("user-import", lines="eve:sesame")]
        equal([status for status, _ in refusals], [409, 409])
        broker.command("publish", topic="a", payload="sesame")
        broker.command("ban", kind="client", name="two\nlines")
        secret, stream = add(data, "meter"), Stream(broker, "#", token)
        shown = json.dumps([refusals, broker.ask("users"), broker.ask("tokens")])
        for role, status in (("read", 403), ("disabled", 401)):
            ctl(data, "token", "change", "robot", role)
            equal(broker.call("POST", "user-delete", token, name="bob")[0], status)
        stream.answer.read()  # it ends
        ctl(data, "level")
        ctl(data, "token", "delete", "robot")
        broker.wait_for_log('audit: token-delete name="robot" by skald ctl')
        for line in (r'user-add name="bob" password=\(hidden\).* token "robot" from 127.0.0.1',
                     'refused or not confirmed: user-add name="eve"', "ban .*two.*lines"):
            check(broker.logged("audit: " + line), line)
        check(not broker.logged("audit: level"), "showing the level is not audited")
        for hidden in ("sesame", "$argon2", secret, token):
            check(hidden not in shown + "".join(broker.log), "a secret is shown")


@slow
@OWN
@memory(200)
def test_an_import_in_pieces():
    with Served() as broker:
        data, path = broker.data, broker.path("names")
        with open(path, "w", encoding="ascii") as file:
            file.writelines(f"d{number:04}\n" for number in range(2500))
        lines = ctl(data, "user", "import", path, "--generate").split()
        equal((len(lines), reason(broker, *lines[-1].split(":"))), (2500, 0))
        check("exists" in ctl(data, "user", "import", path, "--generate", fails=True), "again")
        page = broker.ask("users", prefix="d1", after="d1997", limit=1)
        equal(([one["name"] for one in page["users"]], page["more"]), (["default/d1998"], True))
        os.remove(path)
        output("passwd", "d0000", "--pbkdf2", "--file", path, stdin="sesame\n")
        ctl(data, "user", "import", path)
        equal([reason(broker, "d0000", "sesame"), reason(broker, *lines[0].split(":"))],
              [0, BAD_PASSWORD])
        answer = broker.command("user-import", lines='{"name":"a"}\n\n{"name":"b","role":"x"}')[1]
        check(answer["error"]["message"].startswith("line 3: "), answer)
        equal(broker.ask("users", prefix="a")["users"], [])


@slow
@OWN
@memory(600)
def test_a_cluster_its_stop_and_its_backup():
    with Cluster(admin=True) as cluster:
        cluster.wait_until_ready()
        data, file = cluster.data(0), os.path.join(cluster.folder.name, "backup")
        token = add(data, "robot", "--role", "operate", noun="token")
        secret, deleted = add(data, "bob"), add(data, "joe")
        ctl(data, "user", "delete", "joe")
        for words in ("ban client bad", "limit default MaximumQoS 1", "drain node3",
                      "balancer inbox.range_leader off", "tune inbox.range_split max_ranges 33"):
            ctl(data, *words.split())
        ctl(data, "backup", file)

        def is_whole(node):
            equal(node.client(user_name="bob", password=secret).connack.properties[0x24], 1, "QoS")
            equal([reason(node, "bob", secret, "bad"), reason(node, "joe", deleted), reason(node)],
                  [BANNED, BAD_PASSWORD, NOT_AUTHORIZED])
        for index in range(3):
            cluster.kill(index)
        cluster.start_all()
        until(lambda: cluster.readyz(1)[0] == 200, "node2 is ready", READY)
        is_whole(cluster.nodes[1])
        check("drain" in cluster.readyz(2)[1], "the drain")
        check("max_ranges = 33" in ctl(data, "tune", "inbox.range_split"), "the setting")

        cluster.kill(1)
        cluster.kill(2)
        until(lambda: call(cluster, 0, token, "log", level="info")[0] == 503, "no lease")
        ctl(data, "balancer", "inbox.range_split", "off", "--here")
        equal(call(cluster, 0, token, "status")[1]["balancers_off"],
              ["inbox.range_leader", "inbox.range_split"])
        check("no majority" in ctl(data, "user", "add", "late", fails=True), "a change")
        cluster.kill(0)
        with Node(arguments=("--port", "0", "--data", data + "-new", "--restore", file)) as node:
            is_whole(node)
            equal(reason(node, "new", add(data + "-new", "new")), 0)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
