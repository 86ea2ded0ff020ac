"""Taking away never gives (P11), default roles, rules about groups, and denials that show. Each
case runs on one node and on three; commands go to the first node, and clients to the last."""
import pathlib

from tests.wire.auth.guarded import subscribes, user
from tests.wire.auth.stored_users import reason
from tests.wire.auth.tokens import SECRET, token
from tests.wire.certificates import Authority
from tests.wire.harness import main, on_one_and_three, slow
from tests.wire.listeners.transports import TLS, TlsClient, tls_listener
from tests.wire.messages import KEPT, leave, quiet
from tools.testbed import Cluster, ask, check, ctl, equal, until
from tools.testbed.packets import NOT_AUTHORIZED, puback, publish


class Fleet(Cluster):
    """Nodes that take tokens and certificates. A single one has no cluster."""

    def __init__(self, count, auth="", listener="", env=None):
        super().__init__(count, start=False, admin=True)
        self.authority = Authority(self.folder.name)
        pathlib.Path(self.folder.name, "secret").write_text(SECRET, "ascii")
        self.preamble = "[[listener]]\nport = 0\n" + tls_listener(
            self.authority, 'client_certificate = "required"\nuser_from = "common_name"\n'
            f'client_ca_file = "{self.authority.file}"\n{listener}\n'
            f'[auth]\ntoken_file = "{self.folder.name}/secret"\nmax_failures_address = 0\n')
        self.set_auth(auth)
        self.start_all(env={"log.level": "notice", **(env or {})})
        self.wait_until_ready()
        self.node = self.nodes[-1]
        until(lambda: len(self.node.ports) == 2, "both listeners")

    def set_auth(self, text):
        for config, node in zip(self.configs, self.nodes):
            config.write(seeds=self.seeds if len(self.nodes) > 1 else None,
                         preamble=f"{self.preamble}{text}\n")
            if node:
                ctl(config.data, "reload")

    def ctl(self, words, *more, **options):
        return ctl(self.data(0), *words.split(), *more, **options)

    def add(self, name, *rules):
        """A user with a role of the same name."""
        self.ctl(f"role set {name}", *rules)
        self.ctl(f"user add {name} --roles {name}")

    def login(self, name, **claims):
        return {"user_name": "", "password": token(sub=name, **claims)}

    def reason(self, name, client="", **claims):
        return reason(self.node, *self.login(name, **claims).values(), client)

    def certified(self, name, client="", wanted=0, **options):
        one = TlsClient(self.node.ports[TLS], self.authority, own=self.authority.sign(name))
        self.node.clients.append(one)
        equal(one.login(client, **options), wanted, f"CONNACK for {name} as {client}")
        return one


def may_publish(client, *topics):
    return [client.ask(publish(one, "x", 1, 1)).data != puback(1, NOT_AUTHORIZED) for one in topics]


@slow
@on_one_and_three
def test_a_deleted_user_stays_out(count):
    with Fleet(count) as fleet:
        fleet.add("bob", "allow all own/#")
        watcher = fleet.node.subscriber("#", **fleet.login("watcher"))
        will = ("own/will", b"gone", 0, False, b"")
        clients = [fleet.certified("bob", will=will), fleet.node.client(**fleet.login("bob")),
                   fleet.node.client(will=will, **fleet.login("bob", acl={"all": ["#"]}))]
        leave(fleet.certified("bob", "kept", properties=KEPT))
        fleet.ctl("user delete bob")
        for client in clients:
            client.expect_end(NOT_AUTHORIZED)
        fleet.certified("bob", wanted=NOT_AUTHORIZED)
        equal(fleet.reason("bob"), NOT_AUTHORIZED)
        fleet.certified("eve", "kept", clean=False)  # only its client ids become free
        for words in ("enable bob", "delete bob", "change bob --roles bob"):
            check("does not exist" in fleet.ctl("user " + words, fails=True), words)
        check("bob" not in fleet.ctl("users") and "bob" in fleet.ctl("users --deleted"), "lists")
        path = pathlib.Path(fleet.folder.name, "users")
        path.write_text('{"name": "bob"}', "ascii")
        equal(ask(fleet.data(0), "user", "import", str(path))["left_out"], ["bob"])
        equal(fleet.reason("bob"), NOT_AUTHORIZED)
        quiet(watcher)  # no will
        fleet.ctl("user add bob --roles bob")
        equal(may_publish(fleet.certified("bob"), "own/a", "a"), [True, False])
        fleet.ctl("user delete bob --forget")
        equal(fleet.reason("bob"), 0)


@slow
@on_one_and_three
def test_a_user_that_leaves_the_files_stays_out(count):
    with Fleet(count, user("bob", rules='publish = ["own/#"]') + user("ann")) as fleet:
        bob = fleet.certified("bob")
        fleet.set_auth("")
        bob.expect_end(NOT_AUTHORIZED)
        equal([fleet.reason("bob"), fleet.reason("ann")], [NOT_AUTHORIZED, 0])
        fleet.node.wait_for_log("so default/bob is refused")
        fleet.ctl("user delete default/bob")
        check("bob" in fleet.ctl("users --deleted"), "the record")


@slow
@on_one_and_three
def test_the_last_role_leaves_no_rights(count):
    with Fleet(count) as fleet:
        fleet.add("bob", "allow all own/#")
        before = fleet.certified("bob")
        fleet.ctl("user change bob --roles -")
        for client in (before, fleet.node.client(**fleet.login("bob"))):
            equal(may_publish(client, "own/a", "a"), [False, False])
            subscribes(client, "#", NOT_AUTHORIZED)
        equal(ask(fleet.data(0), "users")["users"][0]["roles"], "none")
        check("built in" in fleet.ctl("role set none", "allow all #", fails=True), "none")


@slow
@on_one_and_three
def test_a_deleted_tenant_stays_out(count):
    with Fleet(count) as fleet:
        for words in ("add", "disable", "delete"):
            fleet.ctl(f"tenant {words} shop")
        equal(fleet.reason("bob", tenant="shop"), NOT_AUTHORIZED)
        for words in ("tenant enable shop", "user add shop/bob"):
            check("tenant add" in fleet.ctl(words, fails=True), words)
        check("shop" not in fleet.ctl("tenants"), "the list")
        fleet.ctl("tenant add shop")
        bob = fleet.node.client(**fleet.login("bob", tenant="shop"))
        fleet.ctl("tenant delete shop")
        bob.expect_end(NOT_AUTHORIZED)


@slow
@on_one_and_three
def test_default_roles_and_client_ids(count):
    with Fleet(count, listener='default_role = "device"') as fleet:
        fleet.certified("d1", "d1", NOT_AUTHORIZED)
        until(lambda: "default role device does not exist" in fleet.ctl("status"), "a missing role")
        fleet.ctl("role set device", "allow client-id %u", "allow client-id %u-*", "allow all %u/#",
                  "--yes")
        fleet.ctl("user add bob")
        until(lambda: "default role all" in fleet.ctl("status"), "the warning")
        check("all (default)" in fleet.ctl("users"), "the visible default")
        for client in ("d1", "d1-a"):
            equal(may_publish(fleet.certified("d1", client), "d1/a", "d2/a"), [True, False])
        for client in ("d2", "d10", ""):
            fleet.certified("d1", client, NOT_AUTHORIZED)
        check("default role" in fleet.ctl("role delete device", fails=True), "a role in use")
        check(fleet.ctl("may d1 publish d1/a").startswith("allowed: role device"), "may")
        other = fleet.node.client(**fleet.login("d1"))
        for auth, wanted in (("", False), ('token_role = "all"', True)):
            fleet.set_auth(f'default_role = "none"\n{auth}')
            equal(may_publish(other, "a"), [wanted])
        until(lambda: "role_mistake" not in fleet.ctl("status"), "no warning", 60)


@slow
@on_one_and_three
def test_rules_name_the_consumers_of_a_queue(count):
    with Fleet(count) as fleet:
        fleet.ctl("declare jobs jobs/#")
        fleet.add("board", "allow subscribe jobs/#")
        board = {"clean": False, "properties": KEPT, **fleet.login("board")}
        clients = [fleet.node.client(name, **board) for name in ("here", "away")]
        for client in clients:
            subscribes(client, "$queue/jobs", 0)
        leave(clients[1])
        fleet.ctl("role set board", "allow subscribe jobs/#", "deny subscribe $queue/#")
        clients[1] = fleet.node.client("away", **board)
        for one in ("$queue/jobs", "$queue/jobs/jobs/#", "$share/jobs/jobs/#", "$oshare/g/jobs/#"):
            subscribes(clients[0], one, NOT_AUTHORIZED)
            check(fleet.ctl("may board subscribe", one).startswith("denied: role board"), one)
        subscribes(clients[0], "jobs/other", 0)
        fleet.add("worker", "allow subscribe $queue/jobs", "allow receive jobs/#")
        writer = fleet.node.client(**fleet.login("writer"))
        may_publish(writer, *["jobs/a"] * 10)
        worker = fleet.node.subscriber("$queue/jobs", **fleet.login("worker"))
        equal([worker.next().topic for _ in range(10)], ["jobs/a"] * 10)
        subscribes(worker, "$share/other/jobs/#", NOT_AUTHORIZED)
        for client in clients:
            quiet(client)
        for client in (worker, clients[1]):
            leave(client)
        fleet.ctl("role set board", "allow subscribe jobs/#")
        until(lambda: may_publish(writer, "jobs/b") and clients[0].readable(0.2), "it is back")
        equal(clients[0].next().topic, "jobs/b")


@slow
@on_one_and_three
def test_placeholders(count):
    with Fleet(count) as fleet:
        fleet.add("bob", "deny publish a/${clientid}", "allow publish a/#",
                  "allow publish sensors/${username}/#")
        equal(may_publish(fleet.certified("bob", "c"), "sensors/bob/1", "sensors/${username}/1",
                          "a/c", "a/d"), [True, False, False, True])
        check("${user}" in fleet.ctl("role set bob", "deny all ${user}", fails=True), "the rule")
        for rules in (("deny all a/$username",), ("allow all #", "deny all a")):
            check("warning" in fleet.ctl("role set bob", *rules), rules)


@slow
@on_one_and_three
def test_denials_show(count):
    with Fleet(count) as fleet:
        fleet.add("bob", "deny publish secret/#", "allow all own/#")
        noisy, bob = (fleet.node.client(name, 4, **fleet.login("bob")) for name in ("noisy", "b"))
        check("denied" not in fleet.ctl("status"), "nothing yet")
        noisy.send(*[publish(f"flood/{number}", version=4) for number in range(3000)])
        quiet(noisy)
        bob.send(*[publish("secret/a", version=4)] * 170)
        subscribes(bob, "other", 0x80)
        fleet.node.wait_for_log("SUB_ACTION_DISALLOW.*client_id=b .*other.*no rule in the role bob")
        equal(len(fleet.node.logged("client_id=b .*secret/a.*role bob: deny publish secret/#")), 1)
        equal(len(fleet.node.logged("flood/")), 8)
        until(lambda: "denied" in fleet.ctl("status"), "the status of any node")
        until(lambda: sum(one["count"] for one in ask(fleet.data(-1), "status")["problems"]
                          if one["kind"] == "access_denied") == 3171, "the counts")
        rows = {one["topic"]: one for one in ask(fleet.data(0), "denials")["denials"]}
        equal(rows["secret/a"]["count"], 170)
        for action, topic, decision in (("publish", "secret/a", "denied"),
                                        ("subscribe", "other", "denied"),
                                        ("publish", "own/a", "allowed")):
            answer = ask(fleet.data(0), "may", "bob", action, topic)
            rule = rows[topic]["rule"] if topic in rows else "role bob: allow all own/#"
            equal((answer["decision"], answer["rule"]), (decision, rule))


if __name__ == "__main__":
    raise SystemExit(main(globals()))
