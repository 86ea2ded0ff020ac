"""Real clients read a replay, and their connection breaks in the middle. `./dev clients` installs
those that apt lacks. A reader prints `got PAYLOAD` for each message that its library routes to it.
"""
import json
import os

from tests.docs.page import blocks
from tests.wire.clients.stock import BUILT, SOURCES, installed, modules_of_apt, modules_of_npm
from tests.wire.harness import OWN, from_registries, have, main, slow
from tests.wire.messages import numbers, store
from tests.wire.tenants.helpers import Lasting
from tools.testbed import LONG, Server, check, ctl, equal, until

FILTER = "$replay/readings/24h/sensors/kitchen/#"
STREAM = "[[stream]]\nname = 'readings'\nfilter = 'sensors/#'\nreplay_rate = 400\n"


def example(language):
    return next(one.text for one in blocks("docs/guides/streams.md") if one.language == language)


def reads_on(command, modules=""):
    """command(port) starts a reader with the client id `chart`."""
    def got():
        return [line.split()[-1].encode() for line in reader.logged(r"^got .*\d\n")]

    with Lasting(STREAM) as broker:
        writer = broker.client()
        store(writer, "sensors/kitchen/t", numbers(1500))
        store(writer, "sensors/hall/t", [b"9999"])
        with Server(command(str(broker.port)), log_file=broker.path("printed"), cwd=broker.place,
                    environment={**os.environ, "NODE_PATH": modules}) as reader:
            until(lambda: len(got()) > 300, "the replay has begun", LONG)
            ctl(broker.data, "disconnect", "chart")
            before = len(got())
            store(writer, "sensors/kitchen/t", numbers(100, 1500))
            until(lambda: b"1599" in got(), "the replay goes on", LONG)
            equal(list(dict.fromkeys(got())), numbers(1600))
            check(len(got()) < 1600 + 300, "it began again")
            print(f"1600 came in order, {len(got()) - 1600} twice; the break came after {before}")


def paho(python):
    reads_on(lambda port: [python, "-u", "-c", example("python").replace("1883", port)])


def mqtt_js(modules):
    reads_on(lambda port: [have("node"), "-e", example("js").replace("1883", port)], modules)


@slow
@OWN
def test_paho_of_apt():
    installed("/usr/lib/python3/dist-packages/paho")
    paho("/usr/bin/python3")


@OWN
@from_registries
def test_paho_of_pypi():
    paho(installed(BUILT, "python", "bin", "python"))


@slow
@OWN
def test_mqtt_js_of_apt():
    mqtt_js(modules_of_apt())


@OWN
@from_registries
def test_mqtt_js_of_npm():
    mqtt_js(modules_of_npm())


@OWN
@from_registries
def test_node_red():
    session = json.dumps({"clientid": "chart", "cleansession": False, "sessionExpiry": 3600})
    reads_on(lambda port: [have("node"), os.path.join(SOURCES, "node_red.js"), port, "60", FILTER,
                           session], modules_of_npm())


if __name__ == "__main__":
    raise SystemExit(main(globals()))
