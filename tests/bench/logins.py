"""Devices whose logins and rights are in a database reconnect at once: ./dev bench logins

The database is killed meanwhile, and returns. Nobody may be refused, all must get in, and a
connected client of that database must wait less than 100 ms for each acknowledged message.
"""
import concurrent.futures
import multiprocessing
import resource
import time

from tests.bench.options import option
from tests.wire.auth.database_storm import add_devices, storm
from tests.wire.auth.databases import Mariadb, Postgresql, recipe
from tools.testbed import Client, Configured, elapse, equal
from tools.testbed.packets import connect, puback, publish

OPTIONS = [
    option("--devices", 10_000),
    option("--down", 8, "seconds for which the database stays away"),
]


def longest_wait(port, is_in, is_over):
    """In a process of its own, so that the devices do not delay it."""
    client, longest = Client(port, 4), 0
    client.send(connect("bystander", 4, user_name="d0", password="pass0"))
    equal(client.next().reason, 0)
    client.subscribe("d/d0/x")
    is_in.set()
    while not is_over.is_set():
        began = time.monotonic()
        client.send(publish("d/d0/x", "1", 1, 1, 4))
        equal({client.receive(), client.receive()}, {publish("d/d0/x", "1", version=4), puback(1)})
        longest = max(longest, time.monotonic() - began)
        elapse(0.005)
    return longest


def measure(database, options):
    add_devices(database, options.devices)
    config = "[[listener]]\nport = 0\n" + recipe("emqx", database, max_failures_address=10,
                                                 max_failures_user=20)
    with Configured(config, data=True) as node, multiprocessing.Manager() as shared, \
            concurrent.futures.ProcessPoolExecutor(1) as process:
        is_in, is_over = shared.Event(), shared.Event()
        wait = process.submit(longest_wait, node.port, is_in, is_over)
        is_in.wait(30)
        try:
            answers, took = storm(node.port, database, options.devices, options.down)
        finally:
            is_over.set()
        print(f"{type(database).__name__}: {answers[0]} are in, {answers['in without it']} of "
              f"them before the kill, the last {took:.1f} s after the return; "
              f"{sum(answers[code] for code in range(1, 6))} refused, {answers['closed']} closed; "
              f"{database.connections()} connections to it; {node.cpu_seconds():.1f} s of CPU; "
              f"the longest wait of a connected client: {wait.result() * 1000:.0f} ms", flush=True)
        return answers[0] == options.devices and wait.result() < 0.1


def main(options):
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    results = []
    for kind in (Postgresql, Mariadb):
        with kind() as database:
            results.append(measure(database, options))
    return int(not all(results))
