"""Users, roles, tenants, tokens and bans that operators change while the nodes run."""
import json
import os
import signal

from tests.wire.admin.served import Served, Stream
from tests.wire.auth.guarded import user
from tests.wire.auth.stored_users import add, call, reason
from tests.wire.harness import OWN, folder, main, memory, slow
from tools.testbed import READY, Cluster, Node, ask, check, ctl, equal, output, until
from tools.testbed.packets import BAD_PASSWORD, NOT_AUTHORIZED, puback, publish, suback, subscribe

BANNED, BY_OPERATOR = 0x8A, 0x98


@slow
@OWN
@memory(200)
def test_a_user_from_its_creation_to_its_deletion():
    with folder() as data, Node(arguments=("--port", "0", "--data", data)) as node:
        anonymous = node.client()
        secret = add(data, "bob")
        anonymous.expect_end(NOT_AUTHORIZED)
        check("exists already" in ctl(data, "user", "add", "bob", fails=True), "twice")
        equal([reason(node, "bob", "wrong"), reason(node, "eve", secret)], [BAD_PASSWORD] * 2)
        bob = node.client(user_name="bob", password=secret)
        ctl(data, "user", "disable", "bob")
        bob.expect_end(NOT_AUTHORIZED)
        equal(reason(node, "bob", secret), NOT_AUTHORIZED)
        ctl(data, "user", "enable", "bob")
        bob = node.client(user_name="default/bob", password=secret)
        equal(reason(node, "bob", "sesame"), BAD_PASSWORD, "which the node remembers")
        ctl(data, "user", "change", "bob", "--ask-password", "--client-id", "one", stdin="sesame\n")
        bob.expect_end(NOT_AUTHORIZED)
        equal([reason(node, "bob", secret, "one"), reason(node, "bob", "sesame", "two")],
              [BAD_PASSWORD, NOT_AUTHORIZED])
        bob = node.client("one", user_name="bob", password="sesame")
        ctl(data, "user", "delete", "bob")
        bob.expect_end(NOT_AUTHORIZED)
        equal([reason(node, "bob", "sesame", "one"), reason(node)], [BAD_PASSWORD, NOT_AUTHORIZED])


@OWN
def test_roles_hold_for_connected_clients_and_through_a_reload():
    with Served() as broker:
        data = broker.data
        bob = broker.subscriber("#", user_name="bob", password=add(data, "bob"))
        check("does not exist" in ctl(data, "user", "add", "eve", "--roles", "own", fails=True), "")
        check("allow read" in ctl(data, "role", "set", "own", "allow read #", fails=True), "")
        ctl(data, "role", "set", "own", "deny publish %u/config", "allow all %u/#")
        ctl(data, "user", "change", "bob", "--roles", "own")
        for _ in range(2):
            broker.client().send(publish("eve/a", "no"), publish("bob/config", "yes"))
            equal(bob.next().payload, b"yes")
            bob.exchange(publish("bob/config", "x", 1, 1), puback(1, NOT_AUTHORIZED))
            bob.exchange(subscribe(1, "eve/#"), suback(1, NOT_AUTHORIZED))
            broker.process.send_signal(signal.SIGHUP)
            broker.wait_for_log("reload: ")
        check("still has" in ctl(data, "role", "delete", "own", fails=True), "a role in use")


@slow
@OWN
def test_tenants_and_the_names_of_files():
    with Served(more=user("home/ann")) as broker:
        data = broker.data
        for words in ("user add home/ann", "user delete home/ann", "tenant disable home",
                      "tenant delete default", "token add ops", "token delete ops"):
            check("configuration" in ctl(data, *words.split(), fails=True), words)
        check("tenant add" in ctl(data, "user", "add", "shop/bob", fails=True), "no tenant")
        ctl(data, "tenant", "add", "shop")
        ctl(data, "limit", "shop", "MaximumQoS", "1")
        login, other = {"user_name": "shop/bob", "password": add(data, "shop/bob")}, broker.client()
        for words, why in (("kick user shop/bob", BY_OPERATOR), ("kick tenant shop", BY_OPERATOR),
                           ("tenant disable shop", NOT_AUTHORIZED)):
            bob = broker.client(**login)
            ctl(data, *words.split())
            bob.expect_end(why)
        other.exchange("c0 00", "d0 00")
        equal(reason(broker, *login.values()), NOT_AUTHORIZED)
        equal([(one["name"], one["source"]) for one in ask(data, "users")["users"]],
              [("home/ann", "file"), ("shop/bob", "stored")])
        check("still has users" in ctl(data, "tenant", "delete", "shop", fails=True), "in use")
        ctl(data, "user", "delete", "shop/bob")
        ctl(data, "tenant", "delete", "shop")
        equal(ask(data, "limits")["limits"], [])


@slow
@OWN
def test_bans():
    with Served() as broker:
        data = broker.data
        secret = add(data, "bob")
        for ban, other in ((("client", "one"), 0), (("user", "bob"), 0),
                           (("address", "127.0.0.0/8"), BANNED)):
            bob = broker.client("one", user_name="bob", password=secret)
            ctl(data, "ban", *ban, "--reason", "a test")
            bob.expect_end(BY_OPERATOR)
            equal([reason(broker, "bob", secret, "one", level) for level in (5, 4)], [BANNED, 5])
            equal(reason(broker), other, "another client")
            ctl(data, "publish", "a", "own clients are not banned")
            check("a test" in ctl(data, "bans"), "the reason")
            ctl(data, "unban", *ban)
        for wrong in (("address", "localhost"), ("user", "typo/bob"), ("topic", "a")):
            ctl(data, "ban", *wrong, fails=True)
        for name, seconds in (("a", "1"), ("b", "3600"), ("c", "0")):
            ctl(data, "ban", "client", name, "--seconds", seconds)
        until(lambda: reason(broker, client="a") == 0, "the end of a ban")
        first = broker.ask("bans", limit=1)
        second = broker.ask("bans", after=first["next"])
        equal([one["name"] for one in first["bans"] + second["bans"]], ["b", "c"])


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

        def create(index, name):
            """A node refuses stored tokens in the moment of an election."""
            answers = []
            until(lambda: answers.append(call(cluster, index, token, "user-add", name=name))
                  or answers[-1][0] != 503, "a lease")
            equal(answers[-1][0], 200, answers[-1][1])
            return answers[-1][1]["secrets"][0]["secret"]
        for number in range(60):
            secret = create(number % 3, f"u{number}")
            equal(reason(cluster.nodes[(number + 1) % 3], f"u{number}", secret), 0)
        for words, why in ((("ban", "user", "eve"), BY_OPERATOR),
                           (("user", "delete", "joe"), NOT_AUTHORIZED)):
            login = {"user_name": words[2], "password": create(1, words[2])}
            clients = [node.client(**login) for node in cluster.nodes]
            ctl(data, *words)
            for client in clients:
                client.expect_end(why)
        for words in ("ban client bad", "limit default MaximumQoS 1", "drain node3",
                      "balancer inbox.range_leader off", "tune inbox.range_split max_ranges 33"):
            ctl(data, *words.split())
        ctl(data, "backup", file)

        def is_whole(node):
            equal(node.client(user_name="u59", password=secret).connack.properties[0x24], 1, "QoS")
            equal([reason(node, "u59", secret, "bad"), reason(node, *login.values()), reason(node)],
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
