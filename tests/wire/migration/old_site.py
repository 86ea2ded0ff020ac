"""An installation of Mosquitto, and the node that replaces it."""
import os
import socket
import subprocess
import time

from tests.wire.harness import have
from tools.testbed import (PATIENCE, Node, Server, check, equal, free_ports, read_file, skald,
                           write_file)

CONFIGURATIONS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "mosquitto")
USERS = {"alice": "sesame", "sensor7": "geheim"}
ACL = """# the dashboard sees all, devices write below their name
topic read public/#
user alice
topic readwrite #
pattern write devices/%u/#
pattern read commands/%u/#
"""


def run(*command, patience=PATIENCE):
    return subprocess.run(command, capture_output=True, text=True, timeout=patience, check=False)


class Site:
    """A folder with everything that a mosquitto.conf names."""

    def __init__(self, place):
        self.place, self.ports = place, free_ports(3)
        os.chmod(place, 0o755)
        for name, password in USERS.items():
            first = () if os.path.exists(self.path("passwords")) else ("-c",)
            done = run(have("mosquitto_passwd"), *first, "-b", self.path("passwords"), name,
                       password)
            equal(done.returncode, 0, done.stderr)
        self.write("acl", ACL)

    def path(self, name):
        return os.path.join(self.place, name)

    def write(self, name, text):
        write_file(self.path(name), text)

    def take(self, name, to="mosquitto.conf"):
        text = read_file(os.path.join(CONFIGURATIONS, name)).replace("%PLACE%", self.place)
        for i, port in enumerate(self.ports):
            text = text.replace(f"%PORT{i + 1}%", str(port))
        self.write(to, text)

    def convert(self, *arguments, file="mosquitto.conf"):
        """The table, or the errors, of a successful or failed `skald import`."""
        done = skald("import", self.path(file), "-o", self.path("skald.toml"),
                     "--data", self.path("data"), *arguments)
        return done.returncode, done.stderr

    # -- clients

    def pub(self, port, *arguments, topic="devices/x", message="21.5"):
        done = run(have("mosquitto_pub"), "-h", "localhost", "-p", str(port), "-q", "1", "-r",
                   "-t", topic, "-m", message, *arguments)
        return done.returncode == 0

    def sub(self, port, *arguments, topic="devices/x", wait=PATIENCE):
        return run(have("mosquitto_sub"), "-h", "localhost", "-p", str(port), "-C", "1",
                   "-W", str(wait), "-t", topic, *arguments, patience=PATIENCE * 2).stdout.strip()

    def passes(self, port, *arguments, topic="devices/x"):
        message = str(time.monotonic())
        check(self.pub(port, *arguments, topic=topic, message=message), f"cannot publish to {port}")
        equal(self.sub(port, *arguments, topic=topic), message, f"at port {port}")


class Mosquitto(Server):
    """The old broker with the same file."""

    def __init__(self, site, file="mosquitto.conf"):
        super().__init__([have("mosquitto"), "-c", site.path(file)],
                         log_file=site.path(file + ".log"))


def listening(port):
    with socket.socket() as one:
        return one.connect_ex(("127.0.0.1", port)) == 0


class Moved(Node):
    def __init__(self, site):
        super().__init__(arguments=("--config", site.path("skald.toml")), wait=False)
        self.wait_until_it_serves()
