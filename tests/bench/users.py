"""The cost of stored users on three nodes: python3 -m tests.bench users [PART...]

changes  1,000 users log in on another node right after their creation; a deletion and a ban
bulk     the time to import 200,000 users with hashes, and their memory
storm    the CPU time of 15,000 devices that connect at once: anonymous, and with generated secrets
"""
import base64
import os
import statistics
import subprocess
import time

from tests.bench.across import until_idle
from tests.bench.brokers import raise_file_limit
from tests.bench.options import option
from tests.wire.auth.stored_users import add, call, reason
from tools.testbed import Client, Cluster, Node, ctl, elapse, equal, until
from tools.testbed.packets import connect


def changes(cluster):
    token = add(cluster.data(0), "bench", "--role", "operate", noun="token")
    secrets, good, begun = [], 0, time.monotonic()
    for number in range(1000):
        answer = call(cluster, number % 3, token, "user-add", name=f"u{number}")[1]
        secrets.append(answer["secrets"][0]["secret"])
        good += reason(cluster.nodes[(number + 1) % 3], f"u{number}", secrets[-1]) == 0
    print(f"{good} of 1000 logged in on another node, in {time.monotonic() - begun:.1f} s")
    for number, words in enumerate(("user delete", "ban user")):
        clients = [node.client(user_name=f"u{number}", password=secrets[number])
                   for node in cluster.nodes]
        begun = time.monotonic()
        ctl(cluster.data(0), *words.split(), f"u{number}")
        equal([client.next().type for client in clients], [14] * 3, "DISCONNECT")
        print(f"{words}: out of all nodes after {time.monotonic() - begun:.2f} s")


def write(cluster, lines):
    path = os.path.join(cluster.folder.name, "users")
    with open(path, "w", encoding="ascii") as file:
        file.writelines(line + "\n" for line in lines)
    return path


def bulk(cluster, count=200_000):
    def noise(size):
        return base64.b64encode(os.urandom(size)).decode()

    def show(when):
        elapse(8)  # the stores flush when they are quiet
        print(f"bytes a user on each node, {when}:",
              *((node.memory() - old) // count for node, old in zip(cluster.nodes, before)))
    path = write(cluster, (f"device-{number * 7919 % count:07}:$7$101${noise(12)}${noise(64)}"
                           for number in range(count)))
    before, begun = [node.memory() for node in cluster.nodes], time.monotonic()
    subprocess.run([Node.program, "ctl", "--data", cluster.data(0), "user", "import", path],
                   check=True)
    print(f"{count} users in {time.monotonic() - begun:.1f} s")
    show("after the import")
    cluster.stop()
    cluster.start_all()
    show("after a restart")


def storm(cluster, count=15_000):
    ctl(cluster.data(0), "role", "set", "device", "allow all fleet/%u/#")
    path = write(cluster, (f"device-{number:07}" for number in range(count)))
    lines = ctl(cluster.data(0), "user", "import", path, "--generate", "--roles", "device").split()
    took = {False: [], True: []}
    for named in (False, True) * 4:
        before, clients = sum(node.cpu_seconds() for node in cluster.nodes), []
        for name, secret in (line.split(":") for line in lines):
            clients.append(Client(cluster.nodes[len(clients) % 3].port))
            clients[-1].send(connect(name, user_name=name, password=secret) if named
                             else connect(name.upper()))
        equal({client.next().reason for client in clients}, {0}, "CONNACKs")
        took[named].append(round(sum(node.cpu_seconds() for node in cluster.nodes) - before, 2))
        for client in clients:
            client.reset()
        until(lambda: all(node.descriptors() < 500 for node in cluster.nodes), "all are gone")
        until_idle(cluster.nodes)
    ratio = statistics.median(took[True]) / statistics.median(took[False])
    print(f"CPU seconds: anonymous {took[False]}, with secrets {took[True]}: {ratio:.2f} times")


OPTIONS = [option("parts", [], nargs="*", metavar="PART")]


def main(options):
    raise_file_limit()
    for part in (changes, bulk, storm):
        if options.parts and part.__name__ not in options.parts:
            continue
        with Cluster(admin=True, start=False) as cluster:
            cluster.start_all(env={"mqtt.allow_anonymous": "true"})
            cluster.wait_until_ready()
            for index in range(3):
                ctl(cluster.data(index), "log", "warning")
            part(cluster)
