"""A cluster from `skald init` lives for twelve years, and its operator uses only `skald` commands.

The nodes keep running while faketime moves the wall clock of all programs. The devices are
mosquitto_pub, with copies of their files that change only when the operator delivers new ones.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess

from tests.wire.clocks import wrong_clock
from tests.wire.harness import OWN, folder, have, main, memory, sanitized, slow
from tools.testbed import (LONG, READY, Node, Skip, check, equal, free_ports, output, run, until,
                           write_file)

YEAR = 365
NOTICE = 30 - 1 / 24  # days; an end is a problem by then
CLIENTS = "certificates/clients"
DEVICES = "certificates of devices"  # the subject of their problem


class Plant:
    def __init__(self, place):
        self.place, self.nodes, self.ports = pathlib.Path(place), {}, {}
        self.valid, self.refused = [], []  # folders with the files of a device
        self.clock = {**wrong_clock("+0d"), "FAKETIME_TIMESTAMP_FILE": f"{place}/clock",
                      "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                      "NO_FAKE_STAT": "1"}
        del self.clock["FAKETIME"]
        self.day, self.logins = 0, 0
        self.set_clock(0)

    def set_clock(self, day):
        self.day = day
        write_file(self.place / "clock.new", f"+{round(day * 86400)}")
        os.replace(self.place / "clock.new", self.place / "clock")

    def tell(self, text):
        print(f"year {self.day / YEAR:5.2f}  {text}", flush=True)

    def skald(self, line):
        return output(*line.split(), cwd=self.place, env=self.clock)

    def ctl(self, name, *words):
        return run("ctl", "--data", f"{self.place}/{name}/data", *words)

    def port(self, written):
        if written not in self.ports:
            self.ports[written] = free_ports(1)[0]
        return self.ports[written]

    def start(self, *names):
        """The nodes run on free ports, but otherwise as `init` has set them up."""
        for name in names:
            file = self.place / f"{name}.toml"
            file.write_text(re.sub(r"(?<=port = |\.0\.0\.1:)\d+",
                                   lambda port: str(self.port(int(port[0]))),
                                   (self.place / name / "skald.toml").read_text()))
            self.nodes[name] = Node(1, arguments=("--config", str(file)), wait=False,
                                    environment={**os.environ, **self.clock})
        self.wait_until_ready()

    def wait_until_ready(self):
        for name in self.nodes:
            until(lambda name=name: self.ctl(name, "health")[0] == 0, f"{name} is ready", LONG)

    def operate(self, line):
        """Runs a command, and checks the devices once all nodes have reloaded."""
        self.tell(f"skald {line}")
        self.skald(line)
        for name in self.nodes:  # they would do so by themselves, but not tell us when
            code, out, error = self.ctl(name, "reload")
            equal(code, 0, f"reload of {name}: {out}{error}")
        self.check_devices()

    def deliver(self, name, *files, to=None):
        """Copies files to a device. Returns its folder."""
        home = self.place / "field" / (to or name)
        home.mkdir(parents=True, exist_ok=True)
        (home / "user").write_text(name)
        for file in files:
            shutil.copy(self.place / CLIENTS / file.replace("own", name), home / file)
        return home

    def install(self, name, to=None):
        return self.deliver(name, "own.pem", "own.key", "authority.pem", to=to)

    def publish(self, device, number):
        user = (device / "user").read_text()
        return subprocess.run(
            [have("mosquitto_pub"), "-h", "127.0.0.1", "-p", str(self.port(8883 + number)), "-V",
             "5", "--cafile", "authority.pem", "--cert", "own.pem", "--key", "own.key", "-i", user,
             "-q", "1", "-t", f"devices/{user}/power", "-m", "1"], cwd=device, check=False,
            env={**os.environ, **self.clock}, capture_output=True, text=True, timeout=READY)

    def check_devices(self):
        """Each device tries each node, once."""
        for number, name in enumerate(self.nodes):
            for device in self.valid:
                done = self.publish(device, number)
                equal((done.returncode, done.stderr), (0, ""), f"{device.name} at {name}")
                self.logins += 1
            for device in self.refused:
                check(self.publish(device, number).returncode, f"{name} admits {device.name}")

    def ends(self):
        """The subjects of the problems about certificates."""
        problems = json.loads(self.ctl("node1", "--json", "problems")[1])["problems"]
        kinds = {one["kind"] for one in problems}
        equal(kinds & {"certificate_expired", "reload_failed"}, set(), f"{problems}")
        return {one["subject"].removeprefix(f"{self.place}/")
                for one in problems if one["kind"] == "certificate_expires"}

    def go_to(self, day):
        self.set_clock(day)
        self.check_devices()

    def expect(self, *ending):
        """Exactly these ends are problems. One that is solved stays listed for half a minute."""
        try:
            until(lambda: self.ends() == set(ending), "the problems about ends", LONG)
        finally:
            self.tell(f"problems: {', '.join(sorted(self.ends())) or 'none'}")

    def approach(self, end, *ending):
        self.go_to(end - NOTICE - 1)
        self.expect()
        self.go_to(end - NOTICE)
        self.expect(*ending)

    def renew(self, *devices):
        self.operate(f"cert --device --renew {' '.join(devices)}")
        for name in devices:
            self.deliver(name, "own.pem")
        self.check_devices()


def live(plant):
    plant.skald("init node1 node2 node3")
    plant.start("node1", "node2", "node3")
    equal(plant.ctl("node1", "apply", "--yes", f"{plant.place}/set-up.toml")[0], 0, "apply")
    for name in plant.nodes:
        until(lambda name=name: "devices/" in plant.ctl(name, "role", "list")[1], "the role")
    plant.skald(f"cert --device meter --days {6 * YEAR}")
    plant.skald("cert --device pump camera")
    plant.valid = [plant.install(name) for name in ("meter", "pump", "camera")]
    forgotten = plant.install("meter", to="meter that was never renewed")
    plant.tell("skald init node1 node2 node3; meter for 6 years, pump and camera for 10")
    plant.go_to(0)

    plant.approach(6 * YEAR, DEVICES)
    plant.renew("meter")
    plant.go_to(6 * YEAR + 1)
    check(plant.publish(forgotten, 0).returncode, "the nodes know that six years have passed")

    plant.go_to(7 * YEAR)
    plant.operate("init --add node4")
    plant.start("node4")
    plant.check_devices()

    plant.approach(10 * YEAR, DEVICES,
                   *(f"node{n}/{file}.pem" for n in (1, 2, 3) for file in ("node", "server")))
    plant.operate("cert --renew")
    plant.operate("cert --listener --renew")
    plant.renew("pump", "camera")
    plant.go_to(10 * YEAR + 1)

    for step in ("add", "switch", "retire"):
        plant.operate(f"cert --authority {step}")
    plant.wait_until_ready()

    plant.go_to(11 * YEAR)
    plant.operate("cert --device --authority add")
    plant.operate("cert --device --authority switch")
    plant.skald("cert --device valve")
    plant.valid += [plant.install("valve"), plant.install("camera", to="camera, updated")]
    plant.install("meter")
    plant.go_to(11 * YEAR + 30)
    plant.tell("the camera is stolen, with a certificate of each authority")
    plant.refused = [one for one in plant.valid if "camera" in one.name]
    plant.valid = [one for one in plant.valid if one not in plant.refused]
    plant.operate(f"cert --device --revoke {CLIENTS}/camera.pem")
    plant.deliver("pump", "own.pem")
    plant.tell("the pump gets its certificate, but trusts only the first authority")
    plant.operate("cert --device --authority retire")

    plant.go_to(12 * YEAR + 3)
    plant.expect()
    for node in plant.nodes.values():
        node.stop()
    plant.start(*plant.nodes)
    plant.check_devices()
    plant.tell(f"all nodes restart; {plant.logins} logins of valid devices, none refused")


@slow
@OWN
@memory(400)
def test_twelve_years():
    if sanitized():
        raise Skip("faketime and ASan both want to be the first library")
    with folder() as place:
        plant = Plant(place)
        try:
            live(plant)
        finally:
            for node in plant.nodes.values():
                node.kill()


if __name__ == "__main__":
    raise SystemExit(main(globals()))
