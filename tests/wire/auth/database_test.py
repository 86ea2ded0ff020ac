"""Logins and rights from real PostgreSQL, MariaDB and SQLite, by the recipes of the guide.
tests/scripts/access/database.txt has the rules that need no server."""
import contextlib
import functools
import hashlib
import json
import os
import select
import shutil
import signal
import socket
import sqlite3
import subprocess
import sys

from tests.mqtt.connectors.sink.real.targets import PASSWORD
from tests.wire.auth.database_storm import add_devices, storm
from tests.wire.auth.databases import SERVERS, Mariadb, Postgresql, Sqlite, fresh, insert, recipe
from tests.wire.auth.guarded import Guarded, gets, sends, subscribes, user
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, Skip, folder, have, main, memory, slow
from tests.wire.messages import quiet
from tools.testbed import Configured, Node, ask, check, ctl, equal, run, until, write_file
from tools.testbed.packets import BAD_PASSWORD, NOT_AUTHORIZED, connect, prop
from tools.testbed.relay import Relay

SERVER_KINDS = (Postgresql, Mariadb)
ALL_KINDS = (*SERVER_KINDS, Sqlite)
NOBODY_LISTENS, BANNED = 0x10, 0x8A
BOB = ("bob", hashlib.sha256(b"peppersesame").hexdigest(), "pepper")
# By `pw` of mosquitto-go-auth, for "Tulip-42".
GO_AUTH = "PBKDF2$sha256$1000$UjHvZH0Jbj6CYvaPaYHDZg==$uav+l+9Mo7AOQ2j2s++6zbUobM/YxcNau25cSKPoHHM="


class Site(Guarded):
    has_data = True

    def problems(self):
        return run("ctl", "--data", self.data, "problems")[1]

    def trial(self, name, password="sesame"):
        code, out, _ = run("ctl", "--data", self.data, "login", "test", name, "--ask-password",
                           stdin=password + "\n")
        equal(code, int("FAILED" in out), out)
        return out

    def is_kept_out(self, name):
        """The node closes the connection without a CONNACK."""
        equal(self.knock(name).receive(30), None, "the answer to CONNECT")


def on(kinds):
    """Makes one case for each database, which it gets with empty tables."""
    def define(function):
        for kind in kinds:
            case = functools.wraps(function)(lambda kind=kind: function(fresh(kind)))
            case.__name__ = f"test_{function.__name__}_in_{kind.__name__.lower()}"
            globals()[case.__name__] = OWN(case)
    return define


def add_bob(database):
    insert(database, "mqtt_user", "username, password_hash, salt", BOB)
    insert(database, "mqtt_acl", "username, permission, action, topic, qos, retain",
           ("bob", "deny", "publish", "up/secret", None, None),
           ("bob", "deny", "publish", "up/#", None, 1),
           ("bob", "allow", "publish", "up/+", "0,1", None),
           ("bob", "allow", "subscribe", "down/${username}/#", None, None),
           ("bob", "allow", "subscribe", "eq all/#", None, None))


@on(ALL_KINDS)
def tables_of_emqx(database):
    add_bob(database)
    insert(database, "mqtt_user", "username, password_hash, salt, is_superuser",
           ("root", hashlib.md5(b"sesamesalt").hexdigest().upper(), "salt", True))
    with Site(recipe("emqx", database, sql_refresh_s=1)) as node:
        node.refused(BAD_PASSWORD, "bob", "wrong")
        node.refused(BAD_PASSWORD, "eve", "sesame")
        bob, root = node.user("bob"), node.user("root")
        sends(bob, "up/a", NOBODY_LISTENS)
        sends(bob, "up/a", NOT_AUTHORIZED, retain=True)
        sends(bob, "up/secret", NOT_AUTHORIZED)
        sends(bob, "down/bob/a", NOT_AUTHORIZED)
        for topic, code in (("down/bob/#", 0), ("all/#", 0), ("all/a", NOT_AUTHORIZED),
                            ("down/#", NOT_AUTHORIZED), ("up/a", NOT_AUTHORIZED)):
            subscribes(bob, topic, code)
        sends(root, "down/bob/a", 0)
        gets(bob, "down/bob/a")
        database.sql("DELETE FROM mqtt_user WHERE username = 'bob'")
        bob.expect_end(NOT_AUTHORIZED)
        quiet(root)


@on(ALL_KINDS)
def the_next_user_of_a_name_gets_nothing_of_the_last(database):
    """tests/scripts/access/owners_in_a_database.txt has the rules."""
    add_bob(database)
    insert(database, "mqtt_user", "username, password_hash, salt, is_superuser",
           ("root", *BOB[1:], True))
    lasting = {"clean": False, "properties": prop(0x11, 3600)}
    with Site(recipe("emqx", database, sql_refresh_s=1)) as node:
        root = node.user("root")
        subscribes(root, "up/gone", 0)
        bob = node.user("bob", "dev", will=("up/gone", "x", 0, False, b""), **lasting)
        bob.subscribe(("down/bob/#", 1))
        database.sql("DELETE FROM mqtt_user WHERE username = 'bob'")
        bob.expect_end(NOT_AUTHORIZED)
        sends(root, "down/bob/a", 0)
        insert(database, "mqtt_user", "username, password_hash, salt",
               ("bob", hashlib.sha256(b"saltother").hexdigest(), "salt"))
        node.refused(NOT_AUTHORIZED, "bob", "other", 5, "dev", **lasting)
        until(lambda: "owner_changed" in node.problems(), "the problem")
        ctl(node.data, "user", "disown", "bob", "--yes")
        quiet(node.user("bob", "dev", password="other", **lasting))
        quiet(root)


@on(ALL_KINDS)
def tables_of_go_auth(database):
    insert(database, "test_user", "id, username, password_hash, is_admin",
           (1, "bob", GO_AUTH, False), (2, "root", GO_AUTH, True))
    insert(database, "test_acl", "test_user_id, topic, rw",
           (1, "up/%u-%c", 2), (1, "down/#", 4), (1, "down/a", 1))
    with Site(recipe("mosquitto-go-auth", database)) as node:
        node.refused(BAD_PASSWORD, "bob", "Tulip-43")
        bob, root = (node.user(name, name[0], password="Tulip-42") for name in ("bob", "root"))
        sends(bob, "up/bob-b", NOBODY_LISTENS)
        sends(bob, "down/a", NOT_AUTHORIZED)
        subscribes(bob, "down/#", 0)
        subscribes(bob, "up/bob-b", NOT_AUTHORIZED)
        sends(root, "down/b", 0)
        sends(root, "down/a", 0)
        gets(bob, "down/a")


@on(ALL_KINDS)
def tables_of_vernemq(database):
    stored = {Postgresql: "crypt('sesame', gen_salt('bf'))", Mariadb: "PASSWORD('sesame')",
              Sqlite: f"'{hashlib.sha256(b'sesame').hexdigest()}'"}[type(database)]
    publishes = [{"pattern": "up/%u/%c", "max_payload_size": 3, "modifiers": {"qos": 0}}]
    insert(database, "vmq_auth_acl", "mountpoint, client_id, username, publish_acl, subscribe_acl",
           ("", "one", "bob", json.dumps(publishes), '[{"pattern": "down/#"}]'),
           ("", "*", "bob", '[{"pattern": "any"}]', None))
    database.sql(f"UPDATE vmq_auth_acl SET password = {stored}")
    with Site(recipe("vernemq", database)) as node:
        node.refused(BAD_PASSWORD, "bob", "wrong", 5, "one")
        one, other = node.user("bob", "one"), node.user("bob", "ONE")
        sends(one, "up/bob/one", NOBODY_LISTENS, b"123")
        sends(one, "up/bob/one", NOT_AUTHORIZED, b"1234")
        sends(one, "any", NOT_AUTHORIZED)
        subscribes(one, "down/a", 0)
        sends(other, "any", NOBODY_LISTENS)
        sends(other, "up/bob/ONE", NOT_AUTHORIZED)
        subscribes(other, "down/a", NOT_AUTHORIZED)
        node.wait_for_log("the modifiers of .* are left out")


@functools.cache
def made_by_django():
    if subprocess.run(["/usr/bin/python3", "-c", "import django, argon2, bcrypt"],
                      capture_output=True, check=False).returncode:
        raise Skip("Django is not installed")
    site = SERVERS.enter_context(Sqlite())
    subprocess.run(["/usr/bin/python3", "-I", f"{os.path.dirname(__file__)}/django_users.py",
                    site.file], check=True)
    with contextlib.closing(sqlite3.connect(site.file)) as link:
        return site.file, link.execute("SELECT username, password FROM auth_user").fetchall()


@on(ALL_KINDS)
@slow
@memory(150)  # Django's Argon2 takes 100 MB
def users_of_django(database):
    file, rows = made_by_django()
    if isinstance(database, Sqlite):
        shutil.copy(file, database.file)
    else:
        database.sql("CREATE TABLE auth_user (username varchar(150), password varchar(128), "
                     "is_superuser boolean, is_active boolean)")
        insert(database, "auth_user", "username, password, is_superuser, is_active",
               *((name, stored, name == "admin", name != "inactive") for name, stored in rows))
    with Site(recipe("django", database, sql_role="none")) as node:
        for name, _ in rows:
            node.refused(BAD_PASSWORD, name, "Sesame")
            if name in ("inactive", "unusable"):
                node.refused(BAD_PASSWORD, name, "sesame")
            else:
                sends(node.user(name), "a", NOBODY_LISTENS if name == "admin" else NOT_AUTHORIZED)


@on(ALL_KINDS)
def odd_names_change_no_query_and_make_no_second_user(database):
    column = {Postgresql: "citext", Mariadb: "varchar(50) CHARACTER SET utf8mb3",
              Sqlite: "text COLLATE NOCASE"}[type(database)]
    database.sql(f"CREATE TABLE people (username {column}, password_hash text, salt text)")
    insert(database, "people", "username, password_hash, salt", BOB, ("o'brien \"x\"", *BOB[1:]))
    spellings = ("BOB", "bob ", "Bob  ", " bob", "bob\u00a0", "b\u00f3b", "bob\U0001f511",
                 "bob'", "'bob'", "bob\\", "b_b", "%", "${username}", "?", "$1")
    for columns in ("password_hash, salt", "username, password_hash, salt"):
        query = f"SELECT {columns} FROM people WHERE username = ${{username}}"
        with Site(recipe("django", database, sql_login=query)) as node:
            node.user("bob"), node.user("o'brien \"x\"")
            answers = {name: node.login(name).connack.reason for name in spellings}
            check(set(answers.values()) <= {0, BAD_PASSWORD}, answers)
            equal(answers["BOB"] == 0, "username" in columns, "BOB gets in")
            equal({one["user"] for one in ask(node.data, "clients")["clients"]},
                  {"bob", "o'brien \"x\""}, "users")
            check(not node.logged(r"\[auth\] sql_"), "no query fails")


@on(ALL_KINDS)
def a_query_that_ignores_the_spelling_makes_no_second_user(database):
    database.sql("CREATE TABLE people (id int, name varchar(20), word varchar(200))")
    insert(database, "people", "id, name, word", (7, "Bob", GO_AUTH), (8, "Müller", GO_AUTH))
    number = "id = ${username}" + ("::int" if isinstance(database, Postgresql) else "")
    accents = {Postgresql: "translate(name, 'ü', 'u') = translate(${username}, 'ü', 'u')",
               Mariadb: "name = CONVERT(${username} USING utf8mb4) COLLATE utf8mb4_general_ci",
               Sqlite: "replace(name, 'ü', 'u') = replace(${username}, 'ü', 'u')"}[type(database)]
    nested = "id IN (SELECT n FROM (SELECT id AS n, name AS m FROM people) p WHERE {})"
    for condition, name, spellings in (
            ("lower(name) = lower(${username})", "Bob", ("Bob", "bob", "BOB")),
            ("trim(${username}) = name", "Bob", ("Bob", "Bob  ")),
            (number, "7", ("7", "007", "+7")), (accents, "Müller", ("Müller", "Muller")),
            (nested.format("upper(m) = upper(${username})"), "bob", ("Bob", "bob", "BOB"))):
        query = f"SELECT word FROM people WHERE {condition} LIMIT 1"
        with Site(recipe("django", database, sql_login=query)) as node:
            for one in spellings:
                node.user(one, password="Tulip-42")
            equal({one["user"] for one in ask(node.data, "clients")["clients"]}, {name}, query)
            ctl(node.data, "ban", "user", name)
            for one in spellings:
                node.refused(BANNED, one, "Tulip-42")


@on(ALL_KINDS)
def rows_deny_however_names_are_stored(database):
    # The type of the columns, the user's name, and its spelling in the table of rights.
    forms = {Postgresql: (("char(16)", "bob", "bob"), ("citext", "müller", "Müller")),
             Mariadb: (("char(16)", "bob", "bob"), ("varchar(16)", "bob", "BÖB "),
                       ("varchar(16) CHARACTER SET latin1", "müller", "müller"),
                       ("varchar(16) CHARACTER SET utf16", "bob", "bob")),
             Sqlite: (("char(16) COLLATE RTRIM", "bob", "bob   "),
                      ("text COLLATE NOCASE", "bob", "Bob"))}[type(database)]
    for column, name, spelling in forms:
        database.sql("DROP TABLE mqtt_user; DROP TABLE mqtt_acl;"
                     f"CREATE TABLE mqtt_user (username {column}, password_hash char(80), "
                     "salt char(8), is_superuser boolean);"
                     f"CREATE TABLE mqtt_acl (id int, username {column}, permission char(8), "
                     "action char(9), topic char(30), qos int, retain int)")
        insert(database, "mqtt_user", "username, password_hash, salt", (name, *BOB[1:]))
        insert(database, "mqtt_acl", "id, username, permission, action, topic",
               (1, name, "allow", "all", "secret/%u"), (2, spelling, "deny", "all", "secret/#"))
        with Site(recipe("emqx", database, sql_role="all")) as node:
            client = node.user(name)
            sends(client, "secret/a", NOT_AUTHORIZED)
            sends(client, "open", NOBODY_LISTENS)
            if "utf16" not in column:
                sends(client, f"secret/{name}", NOBODY_LISTENS)
            equal([one["user"] for one in ask(node.data, "clients")["clients"]], [name], column)
            node.refused(BAD_PASSWORD, "bob\U0001f511")


@OWN
def test_postgresql_hosts_keep_their_order():
    database = fresh(Postgresql)
    add_bob(database)
    with Relay(database.port) as first, socket.create_server(("127.0.0.1", 0)) as second:
        hosts = f"{first.port},127.0.0.1:{second.getsockname()[1]}/"
        with Site(recipe("emqx", database, sql_connections=1, sql_timeout_ms=4000,
                         sql_url=database.url().replace(f"{database.port}/", hosts))) as node:
            for _ in range(3):
                node.user("bob")
                first.cut()
        equal(select.select([second], [], [], 0)[0], [], "connections to the second host")


@on(SERVER_KINDS)
def the_database_compares(database):
    compare = {Postgresql: "crypt({}, '$2a$06$QAw5uLyUqHkCF45hzdrQlO')", Mariadb: "PASSWORD({})"}
    compare = compare[type(database)].format
    database.sql("INSERT INTO mqtt_user (username, password_hash) VALUES ('bob', "
                 + compare("'sesame'") + ")")
    rest = (" FROM mqtt_user WHERE username = ${username} AND password_hash = "
            + compare("${password}"))
    with Site(recipe("django", database, sql_login="SELECT username" + rest,
                     sql_refresh_s=1, default_role="all") + user("reader")) as node:
        for wrong in ("Sesame", "sesame ", b"sesame\0", b"sesame\xff"):
            node.refused(BAD_PASSWORD, "bob", wrong)
        bob = node.user("bob", will=("gone", b"", 0, False, b""))
        reader = node.user("reader")
        subscribes(reader, "gone", 0)
        database.sql("UPDATE mqtt_user SET password_hash = " + compare("'other'"))
        bob.expect_end(NOT_AUTHORIZED)
        gets(reader, "gone")
        node.reload(recipe("django", database, sql_login="SELECT count(*)" + rest))
        check("FAILED  sql_login: it must return" in node.trial("bob"), "a count admits nobody")
        check(not node.logged("sesame"), "no password in the log")


@on(SERVER_KINDS)
def the_connection_is_checked(database):
    add_bob(database)
    with Site(recipe("emqx", database, sql_url=database.url("wrong-word"))) as node:
        check("FAILED  database: " in node.trial("bob"), "a wrong password of the database")
        write_file(node.path("password"), PASSWORD + "\n")
        keys = {"sql_url": database.url("wrong-word"), "sql_password_file": node.path("password")}
        node.reload(recipe("emqx", database, **keys, sql_ca_file=database.authority.file))
        quiet(node.user("bob"))
        said = node.trial("bob")
        check("FAILED" not in said and "allow publish up/+, QoS 0 or 1" in said, said)
        check("FAILED  password: it is wrong" in (wrong := node.trial("bob", "x")), wrong)
        node.reload(recipe("emqx", database, **keys, sql_ca_file=Authority(node.place).file))
        check("FAILED  database: " in node.trial("bob"), "a server of another authority")
        told = said + wrong + "".join(node.log) + ctl(node.data, "journal")
        for secret in (BOB[1], PASSWORD, "wrong-word", "sesame"):
            check(secret not in told, f"{secret} is told")


@on(ALL_KINDS)
def too_many_rows_fail_only_their_client(database):
    add_bob(database)
    insert(database, "mqtt_user", "username, password_hash, salt", ("many", *BOB[1:]))
    insert(database, "mqtt_acl", "username, permission, action, topic",
           *(("many", "allow", "all", f"t/{i}") for i in range(10_001)))
    with Site(recipe("emqx", database, sql_connections=1)) as node:
        check("FAILED  sql_rights: it returns more than" in node.trial("many"), "the limit")
        node.knock("many")
        node.wait_for_log("more than 10,000 rows")
        quiet(node.user("bob"))


def outlasts(database, trouble):
    add_bob(database)
    operator = user("operator", rules='publish = ["#"]')
    with Site(recipe("emqx", database, sql_refresh_s=1, sql_timeout_ms=500, sql_connections=2)
              + operator) as node:
        bob = node.user("bob")
        subscribes(bob, "down/bob/#", 0)
        with trouble():
            node.is_kept_out("bob")
            until(lambda: "database_fails" in node.problems(), "the problem", 30)
            sends(node.user("operator"), "down/bob/a", 0)
            gets(bob, "down/bob/a")
            sends(bob, "up/secret", NOT_AUTHORIZED)
        quiet(node.user("bob"))
        until(lambda: "database_fails" not in node.problems(), "the end of the problem", 60)
        database.sql("DELETE FROM mqtt_user")
        bob.expect_end(NOT_AUTHORIZED)


@on(ALL_KINDS)
@slow
def a_locked_table_admits_nobody_and_closes_nobody(database):
    @contextlib.contextmanager
    def locked():
        with database.lock("mqtt_user"):
            yield
            if not isinstance(database, Sqlite):
                until(lambda: database.connections() <= 4, "the server gives up, too")
    outlasts(database, locked)


@on(SERVER_KINDS)
@slow
def a_killed_server_admits_nobody_and_closes_nobody(database):
    @contextlib.contextmanager
    def killed():
        database.kill()
        try:
            yield
        finally:
            database.start()
    outlasts(database, killed)


@on(SERVER_KINDS)
@slow
def a_frozen_server_admits_nobody_and_closes_nobody(database):
    @contextlib.contextmanager
    def frozen():
        database.signal(signal.SIGSTOP)
        try:
            yield
        finally:
            database.signal(signal.SIGCONT)
    outlasts(database, frozen)


@on(SERVER_KINDS)
@slow
def a_storm_outlasts_a_kill(database):
    """`./dev bench logins` does this with 10,000 devices."""
    add_devices(database, 1000)
    with Site(recipe("emqx", database, sql_connections=2)) as node:
        answers, _ = storm(node.port, database, 1000, 1)
        check(answers[0] == 1000 and database.connections() <= 2, answers)


@on(ALL_KINDS)
def a_namesake_gets_no_rights(database):
    insert(database, "test_user", "id, username, password_hash, is_admin",
           (1, "admin", GO_AUTH, True), (2, "Admin ", GO_AUTH, False))
    insert(database, "test_acl", "test_user_id, topic, rw", (1, "#", 2))
    with Site(recipe("mosquitto-go-auth", database) + user("acme/admin")) as node:
        sends(node.user("admin", password="Tulip-42"), "a", NOBODY_LISTENS)
        sends(node.user("Admin ", password="Tulip-42"), "a", NOT_AUTHORIZED)
        sends(node.user("acme/admin"), "a", NOT_AUTHORIZED)


@slow
@OWN
def test_a_failing_cast_is_no_wrong_password():
    database = fresh(Postgresql)
    add_bob(database)
    query = ("SELECT permission, action, topic, topic::int AS n FROM mqtt_acl "
             "WHERE username = ${username}")
    with Site(recipe("emqx", database, sql_rights=query)) as node:
        node.is_kept_out("bob")
        node.wait_for_log('the user "bob": sql_rights: a value does not fit')
        database.sql("UPDATE mqtt_acl SET topic = '1'")
        quiet(node.user("bob"))


@OWN
def test_a_server_without_autocommit_shows_changes():
    database = fresh(Mariadb)
    add_bob(database)
    database.sql("SET GLOBAL autocommit = 0")
    try:
        with Site(recipe("emqx", database, sql_connections=1)) as node:
            node.user("bob")
            database.sql("DELETE FROM mqtt_user; COMMIT")
            node.refused(BAD_PASSWORD, "bob")
    finally:
        database.sql("SET GLOBAL autocommit = 1")


@OWN
def test_clients_of_one_user_share_its_rules():
    """Without that, they would take 140 MB."""
    database = fresh(Sqlite)
    add_bob(database)
    insert(database, "mqtt_acl", "username, permission, action, topic",
           *(("bob", "allow", "all", f"t/{i}") for i in range(2000)))
    with Site(recipe("emqx", database, sql_connections=1)) as node:
        for _ in range(100):
            sends(node.user("bob"), "t/7", NOBODY_LISTENS)


@OWN
def test_a_file_of_sqlite_can_be_replaced():
    for replace in (os.replace, shutil.copyfile):
        database = fresh(Sqlite)
        add_bob(database)
        with Site(recipe("emqx", database, sql_connections=1)) as node, Sqlite() as other:
            node.user("bob")
            other.clear()
            insert(other, "mqtt_user", "username, password_hash, salt", ("ann", *BOB[1:]))
            other.sql("INSERT INTO mqtt_acl VALUES (1, 'ann', 'allow', 'all', 'a', NULL, NULL)")
            replace(other.file, database.file)
            node.refused(BAD_PASSWORD, "bob")
            quiet(node.user("ann"))


@OWN
def test_a_file_in_wal_mode_gets_no_files_of_the_node():
    """They would lock out an application that runs as another user."""
    with Sqlite("odd%20name") as database:
        database.clear()
        database.sql("PRAGMA journal_mode = WAL")
        add_bob(database)
        with Site(recipe("emqx", database)) as node:
            node.user("bob")
            equal(os.listdir(database.name), ["fleet.db"], "the files")
            with contextlib.closing(sqlite3.connect(database.file)) as application:
                application.executescript("DELETE FROM mqtt_user")  # only the log has that
                node.refused(BAD_PASSWORD, "bob")


@OWN
def test_a_node_of_another_user_follows_the_journal_mode():
    """As under systemd: it may read the application's files, and create none beside them."""
    if os.geteuid() != 0:
        raise Skip("only root can start a node as another user")
    as_nobody = (have("setpriv"), "--reuid=65534", "--regid=65534", "--clear-groups")
    with Sqlite() as database, folder() as place:
        database.clear()
        add_bob(database)
        program = shutil.copy(Node.program, place)
        os.chown(place, 65534, 65534)
        os.chmod(database.name, 0o755)
        config = "[[listener]]\nport = 0\n" + recipe("emqx", database)
        with Configured(config, place=place, program=program, wrapper=as_nobody) as node:
            def answer(name):
                one = node.socket()
                one.send(connect("", 5, user_name=name, password="sesame"))
                return one.next().reason
            name = "bob"
            for mode in ("WAL", "DELETE", "WAL", "TRUNCATE"):
                with contextlib.closing(sqlite3.connect(database.file)) as application:
                    application.executescript(f"PRAGMA journal_mode = {mode};"
                                              "UPDATE mqtt_user SET username = username || '2'")
                    equal((answer(name), answer(name + "2")), (BAD_PASSWORD, 0), f"{mode}, open")
                name += "2"
                equal(answer(name), 0, f"{mode}, closed")


@OWN
def test_a_database_of_sqlite_in_memory_is_an_error():
    with Site(recipe("emqx", fresh(Sqlite), sql_url="sqlite://:memory:")) as node:
        node.wait_for_log(":memory:: it is not a file")


if __name__ == "__main__":
    with SERVERS:
        sys.exit(main(globals()))
