"""Real stores for readings, set up as docs/guides/time-series.md says."""
import collections
import json
import os
import shutil
import tempfile
import tomllib
import urllib.parse
import urllib.request

from tests.docs.page import blocks
from tests.mqtt.connectors.sink.real.targets import HERE, PASSWORD, Postgresql, Target, output
from tests.wire.harness import Skip
from tools.testbed import ROOT, Server, free_ports
from tools.testbed.debian import Debian, why_not

GUIDE = "docs/guides/time-series.md"
INSTALLED = f"{ROOT}/build-clients"
Point = collections.namedtuple("Point", "tags field value time_ms exact_time")


def shown(section, language):
    return [one.text for one in blocks(GUIDE) if (one.section, one.language) == (section, language)]


class Store(Target):
    """A server with an HTTP port. `keys` are those of its section in the guide."""

    def __init__(self):
        super().__init__()
        (keys,) = tomllib.loads(shown(type(self).__name__.lower(), "toml")[0])["sink"]
        self.base = f"http://127.0.0.1:{self.port}"
        self.keys = {"user": None, "password": None, **keys, "name": "out", "filter": "in/#",
                     "url": f"{self.base}/{keys['url'].split('/', 3)[3]}"}

    def ask(self, path, body=None, **parameters):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                f"{self.base}{path}?{urllib.parse.urlencode(parameters)}", body, 120) as answer:
            return answer.read().decode()

    def clear(self):
        """Begins with a new folder, because deletions take effect late in some stores."""
        self.kill()
        shutil.rmtree(f"{self.place}/data", ignore_errors=True)
        self.start()


class LineStore(Store):
    """points(measurement) has a Point for each stored value."""


class Influxdb(LineStore):
    def __init__(self):
        super().__init__()
        self.keys.update(user="skald", password=PASSWORD)
        with open(f"{self.place}/conf", "w", encoding="ascii") as file:
            file.write(f'reporting-enabled = false\nbind-address = "127.0.0.1:{free_ports(1)[0]}"\n'
                       '[meta]\ndir = "data/meta"\n'
                       '[data]\ndir = "data/data"\nwal-dir = "data/wal"\n'
                       '[monitor]\nstore-enabled = false\n[http]\nauth-enabled = true\n'
                       f'log-enabled = false\nbind-address = "127.0.0.1:{self.port}"\n')

    def command(self):
        return ["influxd", "-config", "conf"]

    def query(self, text):
        return json.loads(self.ask("/query", b"", q=text, db="iot", epoch="ns", u="skald",
                                   p=PASSWORD))["results"][0].get("series", [])

    def clear(self):
        super().clear()
        self.query(f"CREATE USER skald WITH PASSWORD '{PASSWORD}' WITH ALL PRIVILEGES")
        self.query("CREATE DATABASE iot")

    def points(self, measurement):
        return [Point({k: v for k, v in series["tags"].items() if v}, field, value,
                      row[0] // 10**6, row[0])
                for series in self.query(f"SELECT * FROM {measurement} GROUP BY *")
                for row in series["values"]
                for field, value in zip(series["columns"][1:], row[1:]) if value is not None]


class VictoriaMetrics(LineStore):
    def command(self):
        return ["victoria-metrics", "-storageDataPath=data", "-retentionPeriod=100y",
                f"-httpListenAddr=127.0.0.1:{self.port}"]

    def points(self, measurement):
        self.ask("/internal/force_flush")
        found = []
        for line in self.ask("/api/v1/export", start=1,
                             **{"match[]": f'{{__name__=~"{measurement}_.*"}}'}).splitlines():
            series = json.loads(line)
            field = series["metric"].pop("__name__")[len(measurement) + 1:]
            found += [Point(series["metric"], field, value, time, time)
                      for value, time in zip(series["values"], series["timestamps"])]
        return found


class Questdb(LineStore):
    VERSION = "9.3.4"

    def __init__(self):
        super().__init__()
        self.jar = f"{INSTALLED}/questdb/questdb-{self.VERSION}.jar"
        if not os.path.exists(self.jar):
            output("mvn", "-q", "-B", "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy",
                   f"-Dartifact=org.questdb:questdb:{self.VERSION}",
                   f"-DoutputDirectory={os.path.dirname(self.jar)}", cwd=self.place)

    def command(self):
        os.makedirs(f"{self.place}/data", exist_ok=True)
        unused = ("HTTP_MIN", "PG", "LINE_TCP", "TELEMETRY")
        return ["env", f"QDB_HTTP_NET_BIND_TO=127.0.0.1:{self.port}", "QDB_SHARED_WORKER_COUNT=1",
                *(f"QDB_{name}_ENABLED=false" for name in unused), "java", "-Xmx512m",
                "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-p", self.jar, "-m",
                "io.questdb/io.questdb.ServerMain", "-d", "data"]

    def query(self, text):
        return json.loads(self.ask("/exec", query=text))

    def clear(self):
        super().clear()
        self.query(shown("questdb", "sql")[0])

    def points(self, measurement):
        table = self.query(f"SELECT timestamp::long AS us, * FROM {measurement}")
        found = []
        for row in table["dataset"]:
            cells = [(one["name"], one["type"], value) for one, value in zip(table["columns"], row)
                     if value is not None]
            tags = {name: value for name, kind, value in cells if kind == "SYMBOL"}
            found += [Point(tags, name, value, int(row[0]) // 1000, row[0])
                      for name, kind, value in cells if kind in ("DOUBLE", "VARCHAR")]
        return found


class Clickhouse(Store):
    """Its engine from PyPI, behind clickhouse_server.py."""

    def __init__(self):
        super().__init__()
        self.python = f"{INSTALLED}/clickhouse/bin/python"
        if not os.path.exists(self.python):
            output("/usr/bin/python3", "-m", "venv", f"{INSTALLED}/clickhouse")
        output(self.python, "-m", "pip", "install", "-q", "chdb-core==26.9.0")

    def command(self):
        return [self.python, f"{HERE}/clickhouse_server.py", str(self.port), "data"]

    def query(self, text):
        return [json.loads(line) for line in self.ask("/", b"", query=text).splitlines()]

    def clear(self):
        super().clear()
        self.query(shown("clickhouse", "sql")[0])


class Pgbouncer(Postgresql):
    """In transaction mode, before a database that does not wait for its disk."""

    def __init__(self):
        super().__init__()
        self.pooler, self.pooler_port = None, free_ports(1)[0]
        self.keys["url"] = f"postgresql://127.0.0.1:{self.pooler_port}/skald"
        for name, text in (
                ("users", f'"skald" "{PASSWORD}"\n'),
                ("pooler.ini", f"[databases]\nskald = host=127.0.0.1 port={self.port}\n"
                               "[pgbouncer]\n"
                               f"listen_addr = 127.0.0.1\nlisten_port = {self.pooler_port}\n"
                               "unix_socket_dir =\nauth_type = scram-sha-256\nauth_file = users\n"
                               "pool_mode = transaction\nserver_round_robin = 1\n")):
            with open(f"{self.place}/{name}", "w", encoding="ascii") as file:
                file.write(text)

    def start(self):
        super().start()
        program = shutil.which("pgbouncer") or "/usr/sbin/pgbouncer"
        self.pooler = Server([*self.wrapper, program, "pooler.ini"], self.pooler_port,
                             f"{self.place}/pooler.log", cwd=self.place)
        self.pooler.wait_until_it_listens()

    def kill(self):
        super().kill()
        self.pooler.kill()

    def clear(self):
        super().clear()
        self.sql("ALTER DATABASE skald SET synchronous_commit = off")

    def __exit__(self, kind, error, trace):
        self.pooler.kill()
        super().__exit__(kind, error, trace)


class Timescaledb(Postgresql):
    """Only Debian 13 has it, so the server runs in a folder with that Debian."""

    def __init__(self):
        if why := why_not():
            raise Skip(why)
        self.root = f"{INSTALLED}/trixie"
        if not os.path.exists(self.root):
            debian = Debian(self.root + "-new")
            shutil.rmtree(debian.path, ignore_errors=True)
            os.makedirs(debian.path)
            debian.create("trixie")
            debian.install("postgresql-17-timescaledb")
            os.rename(debian.path, self.root)
        super().__init__()

    def make_place(self):
        """It has the same path inside and outside."""
        place = tempfile.mkdtemp(prefix="skald-target-")
        os.rmdir(place)
        os.makedirs(self.root + place)
        os.symlink(self.root + place, place)
        return place + "/"

    def program(self, name):
        return [shutil.which("chroot") or "/usr/sbin/chroot", self.root, *self.wrapper, "env", "-C",
                self.place, f"/usr/lib/postgresql/17/bin/{name}"]

    def command(self):
        return [*super().command(), "--shared_preload_libraries=timescaledb"]

    def clear(self):
        self.sql("DROP DATABASE IF EXISTS skald WITH (FORCE); DROP USER IF EXISTS skald;"
                 f"CREATE USER skald PASSWORD '{PASSWORD}'; CREATE DATABASE skald OWNER skald;\n"
                 "\\connect skald\nCREATE EXTENSION timescaledb", "postgres")

    def __exit__(self, kind, error, trace):
        super().__exit__(kind, error, trace)
        shutil.rmtree(self.root + self.place, ignore_errors=True)
        os.unlink(self.place.rstrip("/"))
