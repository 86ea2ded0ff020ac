"""What a million retained messages, or routes of persistent sessions, cost: memory, disk, a start.

    python3 -m tests.bench start [--retained 1000000] [--routes 1000000] [--bytes 32]

Everything goes in through clients, QoS 1. Prints one line for each step.
"""
import multiprocessing
import signal
import sys
import tempfile
import time

from tests.bench.inboxes import Timed, dial, leave, publish_all, used_mb
from tests.bench.options import option
from tools.testbed.packets import suback, subscribe

PER_SESSION, PER_SUBSCRIBE = 10_000, 500


def put_retained(port, worker, workers, count, size):
    acked = multiprocessing.Value("q", 0)
    topics = [(f"site/{i % 1000}/device/{i}", b"x" * size)
              for i in range(worker, count, workers)]
    publish_all(port, f"put{worker}", topics, 500, acked, retain=True)


def put_routes(port, worker, workers, sessions):
    for i in range(worker, sessions, workers):
        client = dial(port, f"sub{i}", False)
        for number, first in enumerate(range(0, PER_SESSION, PER_SUBSCRIBE), 1):
            filters = [(f"site/{i}/+/{n}", 1) for n in range(first, first + PER_SUBSCRIBE)]
            client.exchange(subscribe(number, *filters, version=4),
                            suback(number, *[1] * PER_SUBSCRIBE, version=4))
        leave(client)


def measure(program, what, count, put, *arguments):
    with tempfile.TemporaryDirectory(prefix="skald-start-") as folder:
        settings = {"mqtt.max_retained_messages": 2 * count}
        node = Timed(program, folder + "/data", settings)
        node.start()
        empty, begun, cpu = node.memory_mb(), time.monotonic(), node.cpu()
        workers = [multiprocessing.Process(target=put, args=(node.port, w, 2, *arguments))
                   for w in range(2)]
        for worker in workers:
            worker.start()
        for worker in workers:
            worker.join()
            if worker.exitcode:
                sys.exit("a client failed")
        took = time.monotonic() - begun
        print(f"{count} {what}: {count / took:.0f}/s, "
              f"{(node.cpu() - cpu) / count * 1e6:.1f} us CPU each, {node.memory_mb():.0f} MB "
              f"({empty:.0f} empty), disk {used_mb(folder)[0]:.0f} MB")
        time.sleep(12)  # measured: what is left when the background work is done
        print(f"  quiet: {node.memory_mb():.0f} MB, disk {used_mb(folder)[0]:.0f} MB")
        node.end(signal.SIGKILL)
        print(f"  start after kill -9: {node.start():.2f} s, {node.memory_mb():.0f} MB")
        print(f"  stop: {node.end():.2f} s")
        took = node.start()
        memory = node.memory_mb()
        print(f"  start after a stop: {took:.2f} s ({took / count * 1e6:.2f} us each), "
              f"{memory:.0f} MB ({(memory - empty) * 1048576 / count:.0f} bytes each)")
        node.end()


OPTIONS = [option("--retained", 1_000_000), option("--routes", 1_000_000), option("--bytes", 32)]


def main(options):
    if options.retained:
        measure(options.skald, "retained messages", options.retained, put_retained,
                options.retained, options.bytes)
    if options.routes:
        sessions = options.routes // PER_SESSION
        measure(options.skald, "routes", sessions * PER_SESSION, put_routes, sessions)
