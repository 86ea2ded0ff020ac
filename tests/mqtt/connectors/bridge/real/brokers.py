"""The brokers that a bridge is tried with: how each one is installed, set up and run.
`./dev bench peers` makes clusters of two of them."""
import json
import os
import secrets
import shutil
import signal
import subprocess

from tools.testbed import Server, check, free_ports

HERE = os.path.dirname(os.path.abspath(__file__))
START_S = 240


def install(*command, **variables):
    if not shutil.which(command[0]):
        raise SystemExit(f"{command[0]} is needed to install a broker")
    subprocess.run(command, check=True, env=os.environ | variables, stdout=subprocess.DEVNULL)


def conda(home, *packages):
    install("micromamba", "create", "-y", "-q", "-p", home, "-c", "conda-forge", *packages)


class Program:
    """Runs in the folder `place`, where its log is, too."""

    def __init__(self, place):
        self.place, self.port = place, free_ports(1)[0]
        self.variables, self.command, self.server = {}, [], None
        os.makedirs(place)

    def write(self, name, text):
        with open(os.path.join(self.place, name), "w", encoding="utf-8") as file:
            file.write(text)
        return file.name

    def launch(self, **options):
        return Server(self.command, **options)

    def start(self):
        self.server = self.launch(port=self.port, log_file=os.path.join(self.place, "log"),
                                  environment=os.environ | self.variables, cwd=self.place,
                                  own_session=True)
        self.server.wait_until_it_listens(START_S)

    def stop(self):
        """In order: most brokers write their sessions to the disk only then."""
        check(self.server.stop(START_S) != -signal.SIGKILL, f"no end within {START_S} s")

    def kill(self):
        if self.server:
            self.server.kill()

    def close(self):
        self.kill()


class Other(Program):
    """`home`: where it is installed."""

    title = ""
    protocols = ("5", "3.1.1")
    refused = None  # (topic, payload) of a message that it does not take
    more_topics = []  # lines of the bridge
    advice = "nothing"

    @classmethod
    def installed(cls, folder):
        """Its home in `folder`. The first call installs it there."""
        home = os.path.abspath(os.path.join(folder, cls.title.replace(" ", "-")))
        if not os.path.exists(f"{home}/installed"):
            cls.install(home)
            os.mkdir(f"{home}/installed")
        return home


class Mosquitto(Other):
    title = "Mosquitto 2.0.20"
    refused = ("out/large", "x" * 2000)
    advice = "`persistence true` there"

    @staticmethod
    def install(home):
        conda(home, "mosquitto=2.0.20")

    def __init__(self, home, place):
        super().__init__(place)
        self.command = [f"{home}/sbin/mosquitto", "-c", self.write(
            "mosquitto.conf", f"user root\nlistener {self.port} 127.0.0.1\nallow_anonymous true\n"
            "persistence true\nmessage_size_limit 1000\n")]


class Epmd(Program):
    """Where Erlang's nodes find each other. Without one, Erlang starts one and leaves it running.
    Its folder is their home, so that they share a cookie."""

    def __init__(self, home, place):
        super().__init__(place)
        os.chmod(self.write(".erlang.cookie", secrets.token_hex()), 0o400)
        self.command = [f"{home}/bin/epmd", "-address", "127.0.0.1", "-port", str(self.port)]
        self.start()


class RabbitNode(Other):
    """`settings`: more lines of rabbitmq.conf."""

    title = "RabbitMQ 4.2.5"

    @staticmethod
    def install(home):
        conda(home, "rabbitmq-server=4.2.5", "erlang=27.3.4")

    def __init__(self, home, place, name, epmd, settings):
        super().__init__(place)
        self.command = [f"{home}/lib/rabbitmq/sbin/rabbitmq-server"]
        erlang = ("+sbwt none +sbwtdcpu none +sbwtdio none -start_epmd false "
                  "-kernel inet_dist_use_interface {127,0,0,1}")
        self.variables = {
            "PATH": f"{home}/bin:{os.environ['PATH']}", "HOME": epmd.place,
            "ERL_EPMD_PORT": str(epmd.port), "RABBITMQ_NODENAME": name,
            "RABBITMQ_DIST_PORT": str(free_ports(1)[0]),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": erlang, "RABBITMQ_CTL_ERL_ARGS": erlang,
            "RUNNING_UNDER_SYSTEMD": "true",  # the script becomes the broker, with the same pid
            "RABBITMQ_MNESIA_BASE": f"{place}/data", "RABBITMQ_LOG_BASE": place,
            "RABBITMQ_ENABLED_PLUGINS_FILE": self.write("plugins", "[rabbitmq_mqtt].\n"),
            "RABBITMQ_CONFIG_FILE": self.write(
                "rabbitmq.conf",
                f"listeners.tcp = none\nmqtt.listeners.tcp.1 = 127.0.0.1:{self.port}\n{settings}")}


class RabbitMq(RabbitNode):
    refused = ("out/secret", "x")
    more_topics = ["secret/# in 1"]
    advice = "`mqtt.max_session_expiry_interval_seconds` there: its default is one day"

    def __init__(self, home, place):
        self.epmd = Epmd(home, f"{place}-epmd")
        super().__init__(home, place, "far@localhost", self.epmd,
                         f"load_definitions = {place}/definitions.json\n")
        guest, allowed = {"user": "guest", "vhost": "/"}, "^(?!.*secret)"
        self.write("definitions.json", json.dumps({
            "vhosts": [{"name": "/"}],
            "users": [{"name": "guest", "password": "guest", "tags": []}],
            "permissions": [guest | {"configure": ".*", "read": ".*", "write": ".*"}],
            "topic_permissions": [
                guest | {"exchange": "amq.topic", "read": allowed, "write": allowed}]}))

    def close(self):
        self.kill()
        self.epmd.kill()


class Nats(Other):
    """`settings`, `jetstream`, `mqtt`: more for its file, and for these two blocks of it."""

    title = "nats-server 2.15.3"
    protocols = ("newest",)
    refused = ("out/two words", "x")
    advice = "JetStream there; no spaces in topics"

    @staticmethod
    def install(home):
        install("go", "install", "github.com/nats-io/nats-server/v2@v2.15.3", GOBIN=home)

    def __init__(self, home, place, name="far", settings="", jetstream="", mqtt=""):
        super().__init__(place)
        self.command = [f"{home}/nats-server", "-c", self.write(
            "nats.conf", f'server_name: {name}\nlisten: "127.0.0.1:{free_ports(1)[0]}"\n'
            f'jetstream {{ store_dir: "{place}/data"\n{jetstream} }}\n'
            f'mqtt {{ listen: "127.0.0.1:{self.port}"\n{mqtt} }}\n{settings}')]


class Artemis(Other):
    title = "ActiveMQ Artemis 2.58.0"
    advice = "`session_expiry_s` of at most 24 days, the default"

    @staticmethod
    def install(home):
        install("mvn", "-q", "-B", "-f", f"{HERE}/pom.xml", "dependency:copy-dependencies",
                f"-DoutputDirectory={home}")
        install("javac", "-cp", f"{home}/*", "-d", home, f"{HERE}/Artemis.java")

    def __init__(self, home, place):
        super().__init__(place)
        self.command = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", f"{home}:{home}/*",
                        "Artemis", str(self.port)]


OTHERS = {"mosquitto": Mosquitto, "rabbitmq": RabbitMq, "nats": Nats, "artemis": Artemis}
