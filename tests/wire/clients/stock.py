"""Clients that others have written: those of apt, and those that `./dev clients` builds."""
import importlib.util
import json
import os
import re
import shutil
import subprocess
import threading

from tests.wire.harness import Skip, have, import_from
from tools.testbed import PATIENCE, ROOT, check, equal, read_file, until

if not importlib.util.find_spec("paho"):  # another Python than that of apt runs this
    import_from("/usr/lib/python3/dist-packages", "paho")
try:
    import paho.mqtt.client as paho
    from paho.mqtt import __version__ as paho_version
except ImportError:
    paho = None

BUILT = os.path.join(ROOT, "build-clients")
SOURCES = os.path.join(ROOT, "tests", "wire", "clients", "workers")


class Subscriber:
    """mosquitto_sub of a test; lines of its output as they come."""

    def __init__(self, broker, *arguments):
        program = have("mosquitto_sub")
        self.lines, self.grants = [], []
        self.process = subprocess.Popen(
            ["stdbuf", "-oL", program, "-h", "127.0.0.1", "-p", str(broker.port), "-d", *arguments],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            if line.startswith("Subscribed "):
                self.grants.append(line.rsplit(": ", 1)[1].strip())
            elif not line.startswith(("Client ", "Subscribed", " QoS")):
                self.lines.append(line.rstrip("\n"))

    def subscribed(self):
        until(lambda: self.grants or self.process.poll() is not None, "SUBACK for mosquitto_sub")
        check(self.grants, f"mosquitto_sub has ended: {self.lines}")
        return self

    def wait_for(self, count):
        until(lambda: len(self.lines) >= count, f"{count} messages: {self.lines}")
        return self.lines

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.terminate()
        try:
            self.process.wait(2)
        except subprocess.TimeoutExpired:  # mosquitto_sub does not always end
            self.process.kill()
            self.process.wait()
        self.reader.join(PATIENCE)


class Paho:
    """A paho client on its own thread, with what its callbacks said."""

    def __init__(self, broker, name="", version=4, clean=True, setup=None, transport="tcp"):
        if paho is None:
            raise Skip("python3-paho-mqtt is not installed")
        options = {} if version == 5 else {"clean_session": clean}
        if hasattr(paho, "CallbackAPIVersion"):  # paho 2, as on Debian 13: the callbacks of paho 1
            options["callback_api_version"] = paho.CallbackAPIVersion.VERSION1
        self.client = paho.Client(client_id=name, protocol=version, transport=transport, **options)
        self.connects, self.messages, self.acked, self.granted, self.ends = [], [], [], [], []
        self.client.on_connect = lambda c, u, *told: self.connects.append(told)
        self.client.on_message = lambda c, u, message: self.messages.append(message)
        self.client.on_publish = lambda c, u, mid: self.acked.append(mid)
        self.client.on_subscribe = lambda c, u, mid, granted, *p: self.granted.append(granted)
        self.client.on_disconnect = lambda c, u, code, *p: self.ends.append(code)
        if setup:
            setup(self.client)
        self.client.reconnect_delay_set(1, 1)
        self.client.connect("127.0.0.1", broker.port, keepalive=30)
        self.client.loop_start()
        until(lambda: self.connects, "paho is connected")

    def subscribe(self, *arguments, **options):
        before = len(self.granted)
        self.client.subscribe(*arguments, **options)
        until(lambda: len(self.granted) > before, "paho's SUBACK")
        return self.granted[-1]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.client.disconnect()
        self.client.loop_stop()


def stream_is_whole(name, version, got):
    """What all of these clients send themselves: 300 small messages and a large one."""
    small = [m for m in got if m["topic"] == f"{name}/{version}"]
    for qos in range(3):
        mine = [int(m["text"]) for m in small if m["qos"] == qos]
        equal(mine, list(range(qos, 300, 3)), f"QoS {qos} in order")
    equal([(m["size"], m["qos"]) for m in got if m["topic"] == f"{name}/more"], [(200_000, 1)])


def built_client(name, version, file, port, transport="tcp", authority=None):
    command = [os.path.join(BUILT, file)]
    if not os.path.exists(command[0]):
        raise Skip(f"{file} is not there: ./dev clients builds it")
    if file.endswith(".class"):
        folder = os.path.join(BUILT, "java")
        command = ["java", "-cp", f"{folder}:{folder}/*", file[5:-6]]
    trusted = [authority] if authority else []
    done = subprocess.run([*command, transport, str(port), *trusted], capture_output=True,
                          text=True, timeout=PATIENCE * 3, check=False)
    equal(done.returncode, 0, done.stderr[-500:])
    stream_is_whole(name, version, json.loads(done.stdout))


def built_versions():
    """(client, version) of those that `./dev clients` builds, from the files that pin them."""
    folder = os.path.dirname(os.path.abspath(__file__))
    for file, pattern in (
            ("go/go.mod", r"(paho[.]mqtt[.]golang) v(\S+)"),
            ("rust/Cargo.lock", r'name = "(rumqttc)"\nversion = "(.+)"'),
            ("java/pom.xml", r"<artifactId>(.+client)</artifactId>\s+<version>(.+)<")):
        yield from re.findall(pattern, read_file(os.path.join(folder, file)))


def versions():
    """For the record: what the clients of apt call themselves, and the versions of those built."""
    if shutil.which("mosquitto_sub"):
        said = subprocess.run(["mosquitto_sub", "--help"], capture_output=True, text=True,
                              check=False).stdout.splitlines()
        print("client: " + next((line for line in said if "version" in line), "mosquitto_sub"))
    if paho:
        print(f"client: paho for Python {paho_version}")
    package = "/usr/share/nodejs/mqtt/package.json"
    if os.path.exists(package):
        with open(package, encoding="utf-8") as file:
            print(f"client: node-mqtt {json.load(file)['version']}")
    for client, version in built_versions() if os.path.isdir(BUILT) else ():
        print(f"client: {client} {version}")


def installed(*path):
    path = os.path.join(*path)
    if not os.path.exists(path):
        how = "./dev clients" if path.startswith(BUILT) else "apt"
        raise Skip(f"{path} is not there: {how} installs it")
    return path


def modules_of_apt():
    return os.path.dirname(installed("/usr/share/nodejs/mqtt"))


def modules_of_npm():
    return installed(BUILT, "workers", "node_modules")
