"""Real targets for sinks, each in a folder and a process of its own, with the user skald."""
import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile

from tests.wire.certificates import Authority
from tests.wire.harness import Skip
from tools.testbed import ROOT, Server, check, free_ports, until
from tools.testbed.processes import freeze

HERE = os.path.dirname(os.path.abspath(__file__))
PASSWORD = "open-sesame"
LARGE = b"x" * 1_500_000


def output(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=600,
                          **options)
    check(done.returncode == 0, f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


class Target:
    """`keys`: those of a [[sink]] for it. `bad`: payloads that it never takes, by a word of the
    reason. `faults`: keys that are wrong for all messages, likewise. rows() has (id, topic,
    payload) of each copy, in the order of arrival for each topic."""

    def __init__(self):
        self.place = self.make_place()
        self.port, self.server = free_ports(1)[0], None
        self.authority = Authority(self.place)
        self.certificate, self.key = self.authority.sign("target")

    def make_place(self):
        return tempfile.mkdtemp(prefix="skald-target-")

    def start(self):
        self.server = Server(self.command(), self.port, f"{self.place}/log", cwd=self.place)
        self.server.wait_until_it_listens(120)

    def signal(self, number):
        """To the server and its children."""
        children = subprocess.run(["pgrep", "-P", str(self.server.pid)], capture_output=True,
                                  check=False).stdout.split()
        for pid in (self.server.pid, *map(int, children)):
            with contextlib.suppress(ProcessLookupError):
                if number == signal.SIGSTOP:
                    freeze(pid)
                else:
                    os.kill(pid, number)

    def kill(self):
        self.signal(signal.SIGKILL)
        self.server.ended()

    def __enter__(self):
        self.start()
        self.clear()
        return self

    def __exit__(self, kind, error, trace):
        if self.server.alive():
            self.kill()
        shutil.rmtree(self.place, ignore_errors=True)


class Http(Target):
    bad = {"400": b"status-400", "422": b"status-422", "413": LARGE}

    def __init__(self, tls=False):
        super().__init__()
        self.tls, self.file = tls, f"{self.place}/requests"
        url = f"http{'s' * tls}://127.0.0.1:{self.port}"
        self.keys = {"type": "http", "url": f"{url}/in"}
        self.faults = {"401": {"password": "not-the-one"}, "404": {"url": f"{url}/other"}}

    def command(self):
        return [sys.executable, f"{HERE}/web_server.py", str(self.port), self.file,
                *(self.certificate, self.key, self.authority.file) * self.tls]

    def clear(self):
        with open(self.file, "wb"):
            pass

    def requests(self):
        """(headers, body) of each. A line that is not whole was not answered."""
        found = []
        with open(self.file, "rb") as file:
            for line in file:
                with contextlib.suppress(ValueError):
                    headers, body = json.loads(line)
                    found.append((headers, body.encode("latin1")))
        return found

    def rows(self):
        return [(one["id"], one["topic"], one["payload"])
                for _, body in self.requests() for one in json.loads(body)]


class Postgresql(Target):
    bad = {"check constraint": b"forbidden", "invalid input": b'{"n": "x"}', "index row": LARGE}
    faults = {"password authentication failed": {"password": "not-the-one"},
              "does not exist": {"table": "missing", "create_table": False},
              "needs a default": {"table": "wider"},
              "no partition": {"table": "parted"},
              "syntax error": {"statement": "INSERT mqtt_messages"}}

    def __init__(self):
        programs = sorted(glob.glob("/usr/lib/postgresql/*/bin/initdb"))
        if not programs:
            raise Skip("postgresql is not installed")
        super().__init__()
        self.bin, self.wrapper = os.path.dirname(programs[-1]), []
        self.keys = {"type": "postgresql", "url": f"postgresql://127.0.0.1:{self.port}/skald"}
        if os.getuid() == 0:  # it refuses to run as root
            self.wrapper = ["setpriv", "--reuid", "nobody", "--pdeathsig", "KILL"]
            output("chown", "-R", "nobody", self.place)
        output(*self.program("initdb"), "-N", "-U", "postgres", "-E", "UTF8",
               "--no-locale", "--auth-host=scram-sha-256", "data", cwd=self.place)
        self.environment = {**os.environ, "PGHOST": self.place, "PGPORT": str(self.port),
                            "PGUSER": "postgres", "PGCLIENTENCODING": "UTF8"}

    def program(self, name):
        return [*self.wrapper, f"{self.bin}/{name}"]

    def command(self):
        return [*self.program("postgres"), "-D", "data", "-p", str(self.port), "-k",
                self.place, "-h", "127.0.0.1", "--ssl=on", f"--ssl_cert_file={self.certificate}",
                f"--ssl_key_file={self.key}", "--dynamic_shared_memory_type=mmap"]

    def start(self):
        super().start()
        until(lambda: subprocess.call([f"{self.bin}/pg_isready", "-q"], env=self.environment) == 0,
              "PostgreSQL is ready", 120)

    def sql(self, text, user="skald"):
        return output(f"{self.bin}/psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-U", user, input=text,
                      env=self.environment).splitlines()

    def clear(self):
        """The table of docs/guides/sinks.md, which also keeps the order, and refuses `bad`."""
        with open(f"{ROOT}/docs/guides/sinks.md", encoding="utf-8") as file:
            table = "CREATE TABLE" + file.read().split("CREATE TABLE")[1].split("```")[0]
        self.sql("DROP DATABASE IF EXISTS skald WITH (FORCE); DROP USER IF EXISTS skald;"
                 f"CREATE USER skald PASSWORD '{PASSWORD}'; CREATE DATABASE skald OWNER skald",
                 "postgres")
        self.sql(table + """
            CREATE TABLE wider (LIKE mqtt_messages INCLUDING ALL, site text NOT NULL);
            CREATE TABLE parted (LIKE mqtt_messages INCLUDING ALL) PARTITION BY HASH (id);
            ALTER TABLE mqtt_messages ADD arrival bigserial,
                ADD CONSTRAINT polite CHECK (payload <> 'forbidden'),
                ADD n int GENERATED ALWAYS AS ((payload_json->>'n')::int) STORED;
            CREATE INDEX ON mqtt_messages (payload) WHERE length(payload) > 10000""")

    def rows(self):
        return [tuple(line.split("|")) for line in self.sql(
            "SELECT id, topic, encode(payload, 'escape') FROM mqtt_messages ORDER BY arrival")]

    def __exit__(self, kind, error, trace):
        self.server.process.send_signal(signal.SIGQUIT)  # it frees its shared memory
        self.server.ended()
        super().__exit__(kind, error, trace)


class Kafka(Target):
    """Apache Kafka from Maven Central. `tls_port` has SASL over TLS, `open_port` neither."""

    bad = {"too large": LARGE}
    faults = {"Invalid username or password": {"password": "not-the-one"},
              "Unknown topic": {"topic": "missing"},
              "cannot change acks": {"properties": ["acks: 0"]}}

    def __init__(self):
        import confluent_kafka.admin  # only ./dev sinks installs it
        super().__init__()
        self.library, self.topics = confluent_kafka, 0
        jars = f"{ROOT}/build-clients/kafka"
        if not os.path.exists(jars):
            output("mvn", "-q", "-B", "-f", f"{HERE}/pom.xml", f"-DoutputDirectory={jars}",
                   "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies")
        self.java = ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp",
                     f"{jars}/*"]
        self.tls_port, self.open_port, controller = free_ports(3)
        self.client = {"bootstrap.servers": f"127.0.0.1:{self.open_port}", "log_level": 0}
        self.keys = {"type": "kafka", "url": f"kafka://127.0.0.1:{self.port}"}
        ports = {"SASL_PLAINTEXT": self.port, "SASL_SSL": self.tls_port,
                 "PLAINTEXT": self.open_port, "CONTROLLER": controller}
        settings = {
            "process.roles": "broker,controller", "node.id": 1, "log.dirs": "data",
            "controller.quorum.voters": f"1@127.0.0.1:{controller}",
            "controller.listener.names": "CONTROLLER", "auto.create.topics.enable": "false",
            "listeners": ",".join(f"{name}://127.0.0.1:{port}" for name, port in ports.items()),
            "listener.security.protocol.map": ",".join(
                f"{name}:{name.replace('CONTROLLER', 'PLAINTEXT')}" for name in ports),
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256", "ssl.keystore.type": "PEM",
            "ssl.keystore.location": "both.pem"}
        for name in ("listener.name.sasl_plaintext", "listener.name.sasl_ssl"):
            module = "org.apache.kafka.common.security"
            settings[f"{name}.plain.sasl.jaas.config"] = (
                f'{module}.plain.PlainLoginModule required user_skald="{PASSWORD}";')
            settings[f"{name}.scram-sha-256.sasl.jaas.config"] = (
                f"{module}.scram.ScramLoginModule required;")
        with open(f"{self.place}/both.pem", "w", encoding="ascii") as file:
            file.write(output("cat", self.key, self.certificate))
        with open(f"{self.place}/properties", "w", encoding="ascii") as file:
            file.writelines(f"{name}={value}\n" for name, value in settings.items())
        output(*self.java, "kafka.tools.StorageTool", "format", "-t", "A" * 21 + "g", "-c",
               "properties", "-S", f"SCRAM-SHA-256=[name=skald,password={PASSWORD}]",
               cwd=self.place)

    def command(self):
        return [*self.java, "kafka.Kafka", "properties"]

    def clear(self, **settings):
        self.topics += 1
        self.keys["topic"] = name = f"mqtt-{self.topics}"
        admin = self.library.admin.AdminClient(self.client)
        admin.create_topics([self.library.admin.NewTopic(name, 3, 1, config=settings)],
                            operation_timeout=30)[name].result()

    def records(self):
        reader = self.library.Consumer({**self.client, "group.id": "none",
                                        "enable.auto.commit": False, "enable.partition.eof": True})
        reader.assign([self.library.TopicPartition(self.keys["topic"], n, 0) for n in range(3)])
        ended = set()
        while len(ended) < 3:
            record = reader.poll(60)
            check(record is not None, "Kafka sends no records")
            if not record.error():
                yield record
            elif record.error().name() == "_PARTITION_EOF":
                ended.add(record.partition())
        reader.close()

    def rows(self):
        return [(dict(one.headers())["id"], one.key().decode(), one.value().decode())
                for one in self.records()]
