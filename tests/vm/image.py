"""The image and the Compose files under Podman, with the commands of docs/guides/containers.md."""
import contextlib

from tests.tools.deploy.container import password_in
from tools.testbed import Client, WireError, check, equal
from tools.testbed import packets as mqtt

from .machine import Machine
from .service import wait

# The guide asks the users of Podman for these changes.
PODMAN = {"docker compose": "DOCKER_HOST=unix:///run/podman/podman.sock /mnt/docker-compose",
          "docker ": "podman "}
# A test types faster than a reader, so it has to wait for the node.
PATIENT = {"(.*) user add alice": r"until \1 health; do sleep 3; done; \g<0>"}
# The guest has no registry, so Debian's HAProxy stands in for its image.
HAPROXY = """tar -ch /usr/sbin/haproxy $(ldd /usr/sbin/haproxy | grep -o '/[^ ]*') |
    podman import -c 'CMD ["/usr/sbin/haproxy", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]' \
      -c 'STOPSIGNAL SIGUSR1' - docker.io/library/haproxy:lts"""


def ask(machine, password, packet=b"", answer=mqtt.CONNACK):
    """Connects to the published port as soon as a node serves, and returns the answer."""
    def attempt():
        with contextlib.suppress(WireError), contextlib.closing(Client(machine.port)) as client:
            got = client.ask(mqtt.connect(user_name=password and "alice", password=password))
            client.send(packet)
            while got.type != answer:
                got = client.next()
            return got
        return None
    return wait(attempt, f"a packet of type {answer}")


def retain(machine, printed):
    password = password_in(printed)
    ask(machine, password, mqtt.publish("a", "kept", 1, 1, retain=True), mqtt.PUBACK)
    equal(ask(machine, None).reason, 0x87, "CONNACK for an anonymous client")
    return password


def check_retained(machine, password):
    equal(ask(machine, password, mqtt.subscribe(1, "a"), mqtt.PUBLISH).payload, b"kept")


def one_container(machine):
    machine.follow("podman pull")
    password = retain(machine, machine.follow("docker run", placeholders=PODMAN | PATIENT))
    status = machine.run("podman exec skald cat /proc/1/status")
    check("Uid:\t10001" in status and "Seccomp:\t2" in status, status)
    machine.run("podman stop skald")
    equal(machine.run("podman wait skald"), "0", "the exit code")
    machine.run("""podman rm skald; podman run -d --name skald -m 512m -e SKALD_ADMIN__PORT=9883 \
        -p 1883:1883 -v skald:/var/lib/skald localhost/skald""")
    check_retained(machine, password)
    metrics = machine.run("podman exec skald curl -s 127.0.0.1:9883/metrics")
    check(f"skald_queue_memory_limit_bytes {128 << 20}" in metrics, "the limit of memory is unseen")
    machine.run("podman rm -f skald")


def compose(machine, project, service):
    folder = f"/srv/tools/deploy/compose/{project}"
    changes = {"/one$": f"/{project}", r"(docker compose .*? )skald\b": rf"\1{service}", **PODMAN}
    password = retain(machine, machine.follow("compose/one", "/srv", changes | PATIENT))

    def container():
        return machine.run(f"podman ps -qf label=com.docker.compose.service={service}")
    before = container()
    machine.run(f"podman commit -c LABEL=newer={project} $(podman create localhost/skald) "
                "localhost/skald")
    machine.follow("--no-deps", folder, changes)
    check(container() != before, "the upgrade has kept the container")
    equal(machine.run(f"podman inspect -f '{{{{.State.Health.Status}}}}' {container()}"), "healthy",
          "the node after --wait")
    check_retained(machine, password)
    machine.follow("docker compose exec -T", folder, changes)
    machine.run(f"chown 10001 {folder}/skald.backup")  # the guide asks for this in words
    machine.follow("docker compose down -v", folder, changes)
    check_retained(machine, password)
    if project == "three":
        def is_whole():
            return machine.attempt("podman exec skald-cluster-node2-1 skald ctl may-stop node2")[0]
        wait(is_whole, "all nodes have the data")
        machine.follow("docker volume rm", folder, changes)
        wait(is_whole, "the new node has the data")
        check_retained(machine, password)
    machine.run(f"cd {folder}; {PODMAN['docker compose']} down")


def test(_):
    with Machine("image") as machine:
        run_cases(machine)


def run_cases(machine):
    machine.boot()
    print(machine.run("podman --version"))
    one_container(machine)
    print("ok one container")
    machine.follow("podman.socket")
    machine.run(HAPROXY)
    # One emulated CPU needs longer timeouts, and fewer health checks.
    machine.run(r"""cp -r /mnt/tools /srv; cd /srv/tools/deploy/compose
        sed -i '/^\[cluster/a time_scale = 10' three/config/skald.toml
        sed -Ei 's/(interval|timeout): .*/\1: 90s/' */compose.yaml""")
    for project, service in (("one", "skald"), ("three", "node1")):
        compose(machine, project, service)
        print(f"ok compose/{project}")
