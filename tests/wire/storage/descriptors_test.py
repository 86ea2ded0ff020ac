"""Clients and databases share the limit of open files."""
import os
import pathlib

from tests.wire.harness import OWN, main, memory, slow
from tools.testbed import Configured, WireError, check, equal, until
from tools.testbed.packets import connect, puback, publish, suback, subscribe

LISTENER = "[[listener]]\nport = 0\n"


def fill_up(node):
    """Connects clients until one is turned away, and returns the others."""
    inside = []
    while True:
        client = node.socket(4)
        try:
            client.send(connect(f"c{len(inside)}", 4))
            if not client.receive():
                return inside
        except (OSError, WireError):
            return inside
        inside.append(client)


@OWN
def test_sinks_and_services_take_their_part_from_the_clients():
    with Configured(LISTENER, data=True, admin=True, descriptors=1024) as node:
        equal(node.samples("skald_connections_limit")[0], 824)
        node.write(LISTENER + '[auth]\nhttp_url = "http://127.0.0.1:1/"\nhttp_requests = 100\n'
                   '[[sink]]\nname = "s"\ntype = "http"\nurl = "http://127.0.0.1:1/"\n'
                   'filter = "a"\n')
        node.hang_up()
        until(lambda: node.samples("skald_connections_limit") == [712], "a lower limit")


@OWN
def test_the_log_tells_why_a_full_node_closes_a_connection():
    with Configured(LISTENER, descriptors=256) as node:
        equal(len(fill_up(node)), 32)
        node.wait_for_log("may not connect .* limit of open files")


@slow
@OWN
@memory(512)
def test_200_tables_beside_800_connections():
    # With this reserve, a table has about 1 MiB. Larger values would go into blob files.
    config = f"[node]\ndisk_reserve_bytes = {48 << 20}\n{LISTENER}"
    with Configured(config, data=True, descriptors=1024) as node:
        writer = node.socket(4)
        writer.ask(connect("writer", 4))
        crowd = fill_up(node)
        check(len(crowd) >= 800, f"{len(crowd)} connections")
        batch, sent = 200, 0
        while len(list(pathlib.Path(node.data).rglob("*.ldb"))) < 220:
            writer.send(*(publish(f"t/{sent + i:07}", os.urandom(850), 1, i + 1, 4, retain=True)
                          for i in range(batch)))
            for i in range(batch):
                if writer.receive() != puback(i + 1):
                    raise WireError(f"no PUBACK: {node.logged('Too many open files')[:1]}")
            sent += batch
        for client, number in zip(crowd, range(0, sent, sent // len(crowd))):
            client.exchange(subscribe(1, (f"t/{number:07}", 0), version=4), suback(1, 0, version=4))
            equal(client.next().topic, f"t/{number:07}")
        equal(node.logged("Too many open files"), [])


if __name__ == "__main__":
    raise SystemExit(main(globals()))
