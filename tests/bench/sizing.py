"""`./dev bench sizing`: memory, disk and CPU of one node for each thing that it holds
(docs/reference/sizing.md). Memory and disk are measured when the node has flushed. It takes about
three minutes."""
import os
import tempfile

from tests.bench import brokers
from tests.bench.inboxes import used_mb
from tools.testbed import Node, elapse, equal, fleet
from tools.testbed.packets import disconnect, puback, publish, subscribe

COUNT = 200_000
AT_ONCE = 200


def publish_all(node, topic_of, **options):
    client = node.client()
    for first in range(0, COUNT, AT_ONCE):
        client.send(*(publish(topic_of(first + i), os.urandom(100), 1, i + 1, **options)
                      for i in range(AT_ONCE)))
        for _ in range(AT_ONCE):
            equal(client.next().data[0], puback(1)[0], "PUBACK")
    return COUNT


def connections(node):
    return len([node.subscriber(f"own/{number}") for number in range(10_000)])


def sessions(node):
    fleet.enrol([node.port], range(COUNT // 4))
    return COUNT // 4


def routes(node):
    for number in range(COUNT // AT_ONCE):
        client = node.client(fleet.name_of(number), 4, clean=False)
        client.ask(subscribe(1, *((f"more/{number}/{i}", 1) for i in range(AT_ONCE)), version=4))
        client.send(disconnect(4))
    return COUNT


def queued_messages(node):
    return publish_all(node, lambda number: f"more/{number // AT_ONCE}/0")


def retained_messages(node):
    return publish_all(node, lambda number: f"state/{fleet.name_of(number)}", retain=True)


OPTIONS = []


def main(_):
    brokers.raise_file_limit()
    print(f"{'for each of the':20}{'memory B':>10}{'disk B':>10}{'CPU us':>10}")
    with tempfile.TemporaryDirectory() as data, Node(1, {"node.data_dir": data}) as node:
        def used():
            return node.memory(), used_mb(data + "/stores")[0] * 2**20, node.cpu_seconds() * 1e6

        for add in (connections, sessions, routes, queued_messages, retained_messages):
            before = used()
            count = add(node)
            elapse(12)
            print(f"{add.__name__:20}", *(f"{(now - then) / count:9.0f}"
                                          for now, then in zip(used(), before)), flush=True)
