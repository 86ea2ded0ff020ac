"""The image and the Compose files, without a container engine: the first part of `./dev pods`.

Usage: python3 -m tests.deploy.image_test PROGRAM
"""
import json
import os
import shutil
import signal
import sys

from tools.testbed import PATIENCE, ROOT, Server, check, elapse, equal, until

from .container import Container, Image
from .machine import attempt, isolated, read, run
from .network import GATEWAY, Network

MAX_BYTES = 60e6
DATA = "/var/lib/skald"


def volume(image, name):
    """As an engine makes it: a copy of the image's folder."""
    path = f"{image.folder}/volume-{name}"
    if not os.path.exists(path):
        run("cp", "-a", image.root + DATA, path)
    return path


def is_healthy(image, container):
    check(container.alive(), container.log)
    return container.attempt(*image.config["Healthcheck"]["Test"][1:]).returncode == 0


def wait_until_healthy(image, *containers):
    until(lambda: all(is_healthy(image, one) for one in containers) or elapse(0.3), "health", 60)


def stop(container):
    container.signal(signal.SIGTERM)
    equal(container.process.wait(45), 0, "the exit code")


def stock_client(program, address, password, *words):
    login = ["-u", "alice", "-P", password] if password else []
    return attempt(program, "-h", address, *login, "-t", "a", "-q", "1", *words)


def retain(address, password):
    return stock_client("mosquitto_pub", address, password, "-r", "-m", "kept").returncode == 0


def is_retained(address, password):
    return stock_client("mosquitto_sub", address, password, "-C", "1", "-W", "5").stdout == "kept\n"


def without_configuration(image, network):
    host = network.host()

    def start(name, *words, mounts=()):
        command = [*image.config["Entrypoint"], *image.config["Cmd"], *words]
        started = Container(image, name, host, command,
                            mounts=[(volume(image, name), DATA, False), *mounts])
        wait_until_healthy(image, started)
        return started
    equal(list(image.config["Volumes"]), [DATA], "the volumes")
    node = start("alone")
    status = read(f"/proc/{node.pid()}/status")
    check("Uid:\t10001" in status and "CapEff:\t0000000000000000" in status, status)
    check(b"Read-only" in node.attempt("touch", "/tmp/a").stderr, "the root can be written")
    check("user add" in node.log, f"the log does not say how to let clients in: {node.log}")
    check(host.refuses_anonymous_clients(), "an anonymous client is let in")
    password = node.add_user("alice")
    check(retain(host.address, password), "the user is refused")
    with open(f"{image.folder}/backup", "wb") as file:
        file.write(node.run("skald", "ctl", "backup", "-"))
    stop(node)
    node = start("alone")
    check(is_retained(host.address, password), "the volume has not kept the message")
    stop(node)
    node = start("restored", "--restore", "/backup", mounts=[(file.name, "/backup", True)])
    check(is_retained(host.address, password), "the backup has not kept the message")
    stop(node)


class Project:
    """Starts the services of a Compose file, as `docker compose config` understands it."""

    def __init__(self, image, network, name):
        self.image, self.network, self.hosts = image, network, {}
        self.services = json.loads(run(
            "docker-compose", "-f", f"{ROOT}/tools/deploy/compose/{name}/compose.yaml", "config",
            "--format", "json"))["services"]
        network.resolve = lambda name: [self.hosts[name].address] if name in self.hosts else []

    def up(self, name):
        """A new container, at a new address."""
        service, config = self.services[name], self.image.config
        for other in service.get("depends_on", []):
            first = self.up(other)
            equal(first.process.wait(PATIENCE), 0, first.log)
        self.hosts[name] = self.network.host()
        mounts = [(one["source"] if one["type"] == "bind" else volume(self.image, one["source"]),
                   one["target"], one.get("read_only")) for one in service["volumes"]]
        command = [*(service.get("entrypoint") or config["Entrypoint"]),
                   *(service.get("command") or config["Cmd"])]
        return Container(self.image, name, self.hosts[name], command,
                         service.get("environment", {}), mounts)

    def haproxy(self):
        """This machine's program stands in for its image."""
        host = self.network.host()
        Server(["nsenter", f"--net={host.namespace}", "unshare", "--mount", "sh", "-ec",
                'mount --bind "$1" /etc/resolv.conf; exec "$0" -db -f "$2"',
                shutil.which("haproxy"), host.resolver,
                self.services["haproxy"]["volumes"][0]["source"]],
               log_file=f"{self.image.folder}/logs/haproxy.log")
        return host.address


def compose_one(image, network):
    project = Project(image, network, "one")
    node = project.up("skald")
    wait_until_healthy(image, node)
    check(project.hosts["skald"].refuses_anonymous_clients(), "an anonymous client is let in")
    check(retain(project.hosts["skald"].address, node.add_user("alice")), "the user is refused")
    stop(node)


def compose_three(image, network):
    project = Project(image, network, "three")
    proxy, lonely = project.haproxy(), project.up("node1")
    until(lambda: "waiting for" in lonely.log, "the node waits for the others")
    check(not is_healthy(image, lonely), "a node without its cluster is healthy")
    stop(lonely)
    nodes = {name: project.up(name) for name in ("node1", "node2", "node3")}
    wait_until_healthy(image, *nodes.values())
    until(lambda: "not authorised" in stock_client("mosquitto_pub", proxy, None, "-n").stderr
          or elapse(0.3), "a node refuses an anonymous client of HAProxy", 60)
    password = nodes["node1"].add_user("alice")
    check(retain(proxy, password), "the user is refused")
    until(lambda: any(f"connected from {GATEWAY}:" in node.log for node in nodes.values()),
          "a node logs the client's own address")
    for name in nodes:
        stop(nodes[name])
        nodes[name] = project.up(name)
        wait_until_healthy(image, nodes[name])
    until(lambda: is_retained(proxy, password) or elapse(0.3), "HAProxy finds the new nodes", 60)


def test(folder):
    image, network = Image(sys.argv[1], folder), Network(folder)
    size = os.path.getsize(image.archive)
    check(size < MAX_BYTES, f"the archive has {size} bytes")
    print(f"ok skopeo and umoci accept the archive of {size / 1e6:.1f} MB")
    for case in (without_configuration, compose_one, compose_three):
        case(image, network)
        print("ok", case.__name__)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    isolated(test)
