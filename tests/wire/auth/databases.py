"""Real databases with the tables of other brokers, and the recipes of docs/guides/databases.md."""
import contextlib
import functools
import getpass
import json
import os
import shutil
import sqlite3
import subprocess
import tempfile
import tomllib

from tests.docs.page import blocks
from tests.mqtt.connectors.sink.real import targets
from tests.mqtt.connectors.sink.real.targets import PASSWORD, output
from tests.wire.harness import Skip
from tools.testbed import until

SERVERS = contextlib.ExitStack()
# As in the brokers' manuals. The words in braces differ between the databases.
TABLES = """
CREATE TABLE mqtt_user (id {serial}, username varchar(100) UNIQUE, password_hash varchar(100),
    salt varchar(35), is_superuser boolean DEFAULT false);
CREATE TABLE mqtt_acl (id {serial}, username varchar(100) NOT NULL, permission varchar(5) NOT NULL,
    action varchar(9) NOT NULL, topic varchar(100) NOT NULL, qos varchar(5), retain smallint);
CREATE INDEX mqtt_acl_username ON mqtt_acl (username);
CREATE TABLE test_user (id {serial}, username varchar(100) NOT NULL,
    password_hash varchar(200) NOT NULL, is_admin boolean NOT NULL);
CREATE TABLE test_acl (id {serial}, test_user_id bigint NOT NULL, topic varchar(200) NOT NULL,
    rw int NOT NULL);
CREATE TABLE vmq_auth_acl (mountpoint varchar(10) NOT NULL, client_id varchar(128) NOT NULL,
    username varchar(128) NOT NULL, password varchar(128), publish_acl {json},
    subscribe_acl {json}, PRIMARY KEY (mountpoint, client_id, username));
"""


class Postgresql(targets.Postgresql):
    def url(self, password=PASSWORD):
        return f"postgresql://skald:{password}@127.0.0.1:{self.port}/skald"

    def clear(self):
        super().clear()
        self.sql(TABLES.format(serial="serial PRIMARY KEY", json="json") +
                 "CREATE EXTENSION pgcrypto; CREATE EXTENSION citext")

    def lock(self, table):
        """A process that holds the table until its input ends."""
        return holding([f"{self.bin}/psql", "-XAtq", "-U", "skald"],
                       f"BEGIN; LOCK {table}; SELECT 1;", env=self.environment)

    def connections(self):
        return int(self.sql("SELECT count(*) FROM pg_stat_activity "
                            "WHERE application_name = 'skald'")[0])


class Mariadb(targets.Target):
    def __init__(self):
        self.daemon = shutil.which("mariadbd", path=os.environ["PATH"] + ":/usr/sbin")
        if not self.daemon or not shutil.which("mariadb"):
            raise Skip("MariaDB is not installed")
        super().__init__()
        self.options = ["--no-defaults", f"--datadir={self.place}/data",
                        f"--user={getpass.getuser()}", "--innodb-log-file-size=8M",
                        "--innodb-flush-log-at-trx-commit=2"]
        output("mariadb-install-db", *self.options, "--skip-test-db", "--force",
               "--auth-root-authentication-method=normal")
        self.client = ["mariadb", "--no-defaults", "-NBn", "-uroot", f"-S{self.place}/socket",
                       "--default-character-set=utf8mb4"]

    def url(self, password=PASSWORD):
        return f"mysql://skald:{password}@127.0.0.1:{self.port}/skald"

    def command(self):
        return [self.daemon, *self.options, f"--port={self.port}", "--bind-address=127.0.0.1",
                f"--socket={self.place}/socket", "--skip-name-resolve",
                f"--ssl-cert={self.certificate}", f"--ssl-key={self.key}"]

    def start(self):
        super().start()
        until(lambda: subprocess.run([*self.client, "-e", "SELECT 1"], capture_output=True,
                                     check=False).returncode == 0, "MariaDB is ready", 120)

    def sql(self, text, database=("skald",)):
        return output(*self.client, *database, input=text).splitlines()

    def clear(self):
        self.sql("DROP DATABASE IF EXISTS skald; CREATE DATABASE skald CHARACTER SET utf8mb4;"
                 f"CREATE OR REPLACE USER skald IDENTIFIED BY '{PASSWORD}';"
                 "GRANT SELECT ON skald.* TO skald", ())
        self.sql(TABLES.format(serial="int AUTO_INCREMENT PRIMARY KEY", json="text"))

    def lock(self, table):
        return holding([*self.client, "skald"], f"LOCK TABLES {table} WRITE; SELECT 1;")

    def connections(self):
        return int(self.sql("SELECT count(*) FROM information_schema.processlist "
                            "WHERE user = 'skald'")[0])


class Sqlite(tempfile.TemporaryDirectory):
    def __enter__(self):
        return self

    @property
    def file(self):
        return f"{self.name}/fleet.db"

    def url(self):
        return f"sqlite://{self.file}"

    def sql(self, text):
        with contextlib.closing(sqlite3.connect(self.file, timeout=30)) as link:
            link.executescript(text)

    def clear(self):
        with contextlib.suppress(FileNotFoundError):
            os.remove(self.file)
        self.sql(TABLES.format(serial="integer PRIMARY KEY", json="text"))

    def lock(self, _):
        link = sqlite3.connect(self.file, timeout=30)
        link.execute("BEGIN EXCLUSIVE")
        return contextlib.closing(link)


@contextlib.contextmanager
def holding(command, statements, **options):
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                          **options) as process:
        print(statements, file=process.stdin, flush=True)
        process.stdout.readline()
        yield


@functools.cache
def started(kind):
    return SERVERS.enter_context(kind())


def fresh(kind):
    """A server that all cases of a file share, with empty tables."""
    started(kind).clear()
    return started(kind)


def insert(database, table, columns, *rows):
    def literal(value):
        if isinstance(value, str):
            return "'" + value.replace("'", "''") + "'"
        return "NULL" if value is None else str(value)
    values = ", ".join("(" + ", ".join(map(literal, row)) + ")" for row in rows)
    database.sql(f"INSERT INTO {table} ({columns}) VALUES {values}")


def recipe(name, database, **changes):
    """The section `[auth]` of the guide for this database."""
    (block,) = (one for one in blocks("docs/guides/databases.md") if one.section.lower() == name)
    keys = {**tomllib.loads(block.text)["auth"], "sql_url": database.url(),
            "max_failures_address": 0, "max_failures_user": 0, **changes}
    return "[auth]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())
