"""The image and the Compose files, without a container engine: the first part of `./dev pods`.

Usage: python3 -m tests.tools.deploy.image_test PROGRAM
"""
import os
import sys

from tests.docs.elsewhere import IMAGE_TEST
from tools.testbed import check, elapse, equal, until

from .container import Image, password_in
from .engine import DATA, IMAGE, Engine
from .machine import attempt, isolated, read
from .network import GATEWAY, Network

MAX_BYTES = 60e6
NODES = ["node1", "node2", "node3"]


def stock_client(program, address, password, *words, user="alice"):
    login = ["-u", user, "-P", password] if password else []
    return attempt(program, "-h", address, *login, "-t", "a", "-q", "1", *words)


def retain(address, password):
    return stock_client("mosquitto_pub", address, password, "-r", "-m", "kept").returncode == 0


def is_retained(address, password):
    return stock_client("mosquitto_sub", address, password, "-C", "1", "-W", "5").stdout == "kept\n"


def wait_for_retained(engine, name, password):
    until(lambda: is_retained(engine.hosts[name].address, password) or elapse(0.3),
          f"{name} has the retained message", 60)


def check_needs_role(node, address):
    password = node.add_user("roleless")
    said = stock_client("mosquitto_pub", address, password, "-V", "5", "-n", user="roleless").stderr
    check("Not authorized" in said, f"a user without a role may publish: {said}")


def without_configuration(engine):
    equal(list(engine.image.config["Volumes"]), [DATA], "the volumes")
    password = password_in(engine.terminal.follow("docker run")[-1])
    node, host = engine.containers["skald"], engine.hosts["skald"]
    status = read(f"/proc/{node.pid()}/status")
    check("Uid:\t10001" in status and "CapEff:\t0000000000000000" in status, status)
    check(b"Read-only" in node.attempt("touch", "/tmp/a").stderr, "the root can be written")
    check("user add" in node.log, f"the log does not say how to let clients in: {node.log}")
    check(host.refuses_anonymous_clients(), "an anonymous client is let in")
    check(retain(host.address, password), "the user is refused")
    check_needs_role(node, host.address)
    engine.remove("skald")
    engine.start("again", {"image": IMAGE}, f"skald:{DATA}")
    wait_for_retained(engine, "again", password)
    engine.remove("again")


def upgrade_and_restore(engine, name, entrance, password):
    """Clients connect to the service `entrance`, and operators to the node `name`."""
    for service, about in engine.project["services"].items():
        check(about.get("logging", {}).get("options", {}).keys() >= {"max-size", "max-file"},
              f"the log of {service} has no limit")
    check_needs_role(engine.containers[name], engine.hosts[entrance].address)
    engine.terminal.follow("--no-deps")
    wait_for_retained(engine, entrance, password)
    engine.terminal.follow("docker compose exec -T")
    backup = f"{engine.terminal.folder}/skald.backup"
    equal(os.stat(backup).st_mode & 0o77, 0, "the permissions of others for the backup")
    scheduled = engine.containers[name].scheduled_backup()
    engine.terminal.follow("docker compose cp")
    os.rename(f"{engine.terminal.folder}/backups/{scheduled}", backup)
    os.chown(backup, 10001, -1)  # the page asks for this in words
    engine.terminal.follow("docker compose down -v")
    engine.wait_until_healthy(*engine.containers)
    wait_for_retained(engine, entrance, password)


def compose_one(engine):
    password = password_in(engine.terminal.follow("compose/one")[-1])
    check(engine.hosts["skald"].refuses_anonymous_clients(), "an anonymous client is let in")
    check(retain(engine.hosts["skald"].address, password), "the user is refused")
    upgrade_and_restore(engine, "skald", "skald", password)
    engine.remove("skald")


def compose_three(engine):
    terminal = engine.terminal
    terminal.folder = engine.image.sources()
    terminal.placeholders = {"/one$": "/three", r"(docker compose .*? )skald\b": r"\1node1"}
    engine.read_project(f"{terminal.folder}/tools/deploy/compose/three")
    engine.up("node1")
    until(lambda: "waiting for" in engine.containers["node1"].log, "the node waits for the others")
    check(not engine.is_healthy("node1"), "a node without its cluster is healthy")
    engine.remove("node1")
    password = password_in(terminal.follow("compose/one")[-1])
    engine.wait_until_healthy(*NODES)
    proxy = engine.hosts["haproxy"].address
    until(lambda: "not authorised" in stock_client("mosquitto_pub", proxy, None, "-n").stderr
          or elapse(0.3), "a node refuses an anonymous client of HAProxy", 60)
    check(retain(proxy, password), "the user is refused")
    until(lambda: any(f"connected from {GATEWAY}:" in engine.containers[one].log for one in NODES),
          "a node logs the client's own address")
    before = engine.containers["node2"].ctl("status")
    terminal.follow("docker volume rm")
    engine.wait_until_healthy(*NODES)
    after = engine.containers["node2"].ctl("status")
    check(after["self"] != before["self"], "the node has kept its volume")
    equal(after["cluster"], before["cluster"], "its cluster")
    until(lambda: engine.containers["node2"].ctl("status")["may_fail"] or elapse(0.3),
          "the cluster is whole", 60)
    # HAProxy has to find all three at new addresses. The page upgrades node1.
    terminal.enter("docker compose up -d --no-deps --wait node3")
    upgrade_and_restore(engine, "node1", "haproxy", password)


def test(folder):
    image = Image(sys.argv[1], folder)
    engine = Engine(image, Network(folder))
    size = os.path.getsize(image.archive)
    check(size < MAX_BYTES, f"the archive has {size} bytes")
    print(f"ok skopeo and umoci accept the archive of {size / 1e6:.1f} MB")
    for case in (without_configuration, compose_one, compose_three):
        case(engine)
        print("ok", case.__name__)
    engine.terminal.check_all_followed(IMAGE_TEST)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    isolated(test)
