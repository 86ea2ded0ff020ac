"""Stands in for `docker` and `docker compose`, as far as docs/guides/containers.md uses them.

It rejects all other arguments. The real Compose only reads the files.
"""
import json
import os
import shutil
import signal

from tests.docs.terminal import Terminal
from tools.testbed import PATIENCE, Server, WireError, check, elapse, equal, until

from .container import Container
from .machine import run

DATA = "/var/lib/skald"
IMAGE = "localhost/skald"


class Engine:
    def __init__(self, image, network):
        self.image, self.network = image, network
        self.terminal = Terminal(image.sources(), "docker", self.docker)
        self.project, self.proxy = None, None
        self.containers, self.hosts = {}, {}  # by the name of the container or service
        network.resolve = lambda name: [self.hosts[name].address] if name in self.hosts else []

    def docker(self, words):
        match words:
            case ["exec", name, *command] | ["compose", "exec", "-T", name, *command] | [
                    "compose", "exec", name, *command]:
                self.wait_until_healthy(name)  # a test types faster than a reader
                return self.containers[name].inside(*command)
            case ["run", "-d", "--name", name, "--read-only", "-p", ports, "-v", volume, image]:
                check(f"{ports.split(':')[1]}/tcp" in self.image.config["ExposedPorts"], ports)
                self.start(name, {"image": image}, volume)
            case ["volume", "rm", name]:
                shutil.rmtree(self._folder_of(name))
            case ["compose", *rest]:
                self.read_project(self.terminal.folder)
                self._compose(rest, self.project["services"])
            case _:
                raise WireError(f"no stand-in for docker {words}")
        return None

    def _compose(self, words, services):
        match words:
            case ["up", "-d"]:
                awaited = {name for one in services.values() for name in one.get("depends_on", [])}
                for name in sorted(services.keys() - awaited - self.hosts.keys()):
                    self.up(name)
            case ["up", "-d", "--no-deps", "--wait", name]:  # as if the image were new
                self.remove(name)
                self.start(name, services[name])
                self.wait_until_healthy(name)
            case ["run", "--rm", "-v", volume, name, *command]:
                self._run_dependencies(name)
                once, text = f"{name}-run", self.terminal.quoted("Press Ctrl-C after")
                container = self.start(once, services[name] | {"command": command}, volume)
                until(lambda: text in container.log or not container.alive(), text, 60)
                self.remove(once, signal.SIGINT)
            case ["cp", source, target]:
                name, path = source.split(":")
                run("cp", "-a", f"/proc/{self.containers[name].pid()}/root{path}", target,
                    cwd=self.terminal.folder)
            case ["rm", "-sf", name]:
                self.remove(name)
            case ["down", "-v"]:
                for name in list(self.hosts):
                    self.remove(name)
                for volume in self.project["volumes"].values():
                    shutil.rmtree(self._folder_of(volume["name"]))
            case _:
                raise WireError(f"no stand-in for docker compose {words}")

    def read_project(self, folder):
        self.project = json.loads(run("docker-compose", "config", "--format", "json", cwd=folder))

    def _folder_of(self, volume):
        return f"{self.image.folder}/volume-{volume}"

    def _mount(self, source, target, read_only=False):
        """A new volume is a copy of the image's folder."""
        if not os.path.isabs(source):
            source = self._folder_of(source)
            if not os.path.exists(source):
                run("cp", "-a", self.image.root + target, source)
        return source, target, read_only

    def start(self, name, service, *volumes):
        """A new container, at a new address. `volumes` are values of the option -v."""
        equal(service["image"], IMAGE, "the image")
        mounts = [self._mount(*one.split(":")) for one in volumes]
        for one in service.get("volumes", []):
            source = self.project["volumes"].get(one["source"], {"name": one["source"]})["name"]
            mounts.append(self._mount(source, one["target"], one.get("read_only")))
        command = [*(service.get("entrypoint") or self.image.config["Entrypoint"]),
                   *(service.get("command") or self.image.config["Cmd"])]
        self.hosts[name] = self.network.host()
        self.containers[name] = Container(self.image, name, self.hosts[name], command,
                                          service.get("environment", {}), mounts)
        return self.containers[name]

    def _run_dependencies(self, name):
        for other in self.project["services"][name].get("depends_on", []):
            self.up(other)
            self.containers[other].process.wait(PATIENCE)
            self.remove(other)

    def up(self, name):
        service = self.project["services"][name]
        self._run_dependencies(name)
        if name != "haproxy":
            self.start(name, service)
            return
        host = self.hosts[name] = self.network.host()
        self.proxy = Server(  # this machine's program stands in for its image
            ["nsenter", f"--net={host.namespace}", "unshare", "--mount", "sh", "-ec",
             'mount --bind "$1" /etc/resolv.conf; exec "$0" -db -f "$2"',
             shutil.which("haproxy"), host.resolver, service["volumes"][0]["source"]],
            log_file=f"{self.image.folder}/logs/haproxy.log")

    def remove(self, name, by=signal.SIGTERM):
        if name == "haproxy":
            self.proxy.kill()
        else:
            container = self.containers.pop(name)
            container.signal(by)
            equal(container.process.wait(45), 0, f"{container.log}\nthe exit code of {name}")
        del self.hosts[name]

    def is_healthy(self, name):
        container = self.containers[name]
        check(container.alive(), container.log)
        return container.attempt(*self.image.config["Healthcheck"]["Test"][1:]).returncode == 0

    def wait_until_healthy(self, *names):
        until(lambda: all(map(self.is_healthy, names)) or elapse(0.3), f"health of {names}", 60)
