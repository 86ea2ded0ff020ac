"""Queues of offline sessions: filled, drained in order with none lost, and the disk's space back.

    python3 -m tests.bench inboxes [--sessions 100] [--messages 10000] [--bytes 100]

Prints the fill rate, the drain rate by tenths of each queue (the last within 20 % of the first, or
it fails), what the data directory takes before, full and a minute after, and how long a start with
full queues takes. The clients are Python: rates are theirs when the node is faster.
"""
import json
import multiprocessing
import os
import signal
import struct
import sys
import tempfile
import time

from tests.bench.options import option
from tools.testbed import Client, Node, check, equal
from tools.testbed.packets import (PINGREQ, PINGRESP, PUBACK, Packet, connect, disconnect, puback,
                                   publish, suback, subscribe)

PATIENCE_S = 600  # for a start or a stop, with millions of messages


class Timed:
    """A node that is started again and again on one data directory."""

    def __init__(self, program, folder, settings):
        self.program, self.settings = program, {**settings, "node.data_dir": folder}
        self.node = self.port = None

    def start(self):
        """Seconds until it listens."""
        begun = time.monotonic()
        self.node = Node(loops=None, env=self.settings, program=self.program, wait=False)
        self.node.wait_until_it_serves(PATIENCE_S)
        self.port = self.node.port
        return time.monotonic() - begun

    def end(self, how=signal.SIGTERM):
        """Seconds until it has ended. Prints its log, but for the lines about connections."""
        begun = time.monotonic()
        self.node.process.send_signal(how)
        code = self.node.ended(PATIENCE_S)
        took = time.monotonic() - begun
        for line in self.node.log:
            if " info New " not in line and " info Client " not in line:
                print("  | " + line, end="", flush=True)
        check(how != signal.SIGTERM or code == 0, f"exit code {code}")
        return took

    def memory_mb(self):
        return self.node.memory() / (1 << 20)

    def cpu(self):
        return self.node.cpu_seconds()


def used_mb(folder):
    total, parts = 0, {}
    for place, _, names in os.walk(folder):
        for name in set(names) - {"BALLAST"}:  # it is free space
            try:
                size = os.stat(os.path.join(place, name)).st_blocks * 512
            except OSError:
                continue
            total += size
            part = os.path.relpath(place, folder)
            parts[part] = parts.get(part, 0) + size
    return total / 1e6, {k: round(v / 1e6, 1) for k, v in parts.items() if v > 1e5}


def dial(port, name, clean):
    """A client of MQTT 3.1.1 that was let in; its CONNACK is in `connack`."""
    client = Client(port, 4)
    client.connack = client.ask(connect(name, 4, clean))
    equal(client.connack.reason, 0, "CONNACK")
    return client


def leave(client):
    client.send(disconnect(4))
    client.close()


def publish_all(port, name, topics, window, acked, retain=False):
    """`topics`: (topic, payload) in order, QoS 1; acked.value counts."""
    client = dial(port, name, True)
    sent = got = 0
    while got < len(topics):
        more = topics[sent:got + window]
        client.send(*(publish(topic, payload, 1, number % 65535 + 1, 4, retain)
                      for number, (topic, payload) in enumerate(more, sent)))
        sent += len(more)
        acks = client.receive_all(PATIENCE_S)
        check(all(ack[0] >> 4 == PUBACK for ack in acks), "PUBACK")
        got += len(acks)
        acked.value += len(acks)
    client.close()


def filler(arguments, port, worker, workers, acked):
    topics = [(f"q/{i}", struct.pack(">I", m).ljust(arguments.bytes, b"x"))
              for m in range(arguments.messages)
              for i in range(worker, arguments.sessions, workers)]
    publish_all(port, f"fill{worker}", topics, 500, acked)


def take_queue(port, name, messages):
    """Connects and takes `messages`: when each tenth was there, in seconds since CONNECT."""
    begun = time.monotonic()
    client = dial(port, name, False)
    check(client.connack.present, f"{name}: the session is gone")
    tenths, wanted = [], 0
    while wanted < messages:
        acks = []
        for data in client.receive_all(PATIENCE_S):
            packet = Packet(data, 4)
            if data[0] & 0xF6 != 0x32 or struct.unpack_from(">I", packet.payload)[0] != wanted:
                sys.exit(f"{name}: {data[:32].hex()} is not message {wanted}")
            wanted += 1
            if wanted * 10 % messages == 0:
                tenths.append(time.monotonic() - begun)
            acks.append(puback(packet.packet_id))
        client.send(*acks)
    client.exchange(PINGREQ, PINGRESP)  # answered behind the acks; nothing more was sent
    leave(client)
    return tenths


def drainer(arguments, port, worker, workers, results):
    sums = [0.0] * 10
    for i in range(worker, arguments.sessions, workers):
        before = 0.0
        for tenth, at in enumerate(take_queue(port, f"sub{i}", arguments.messages)):
            sums[tenth] += at - before
            before = at
    results.put(sums)


def in_parallel(target, arguments, port, extra):
    workers = [multiprocessing.Process(target=target,
                                       args=(arguments, port, w, arguments.workers, extra[w]))
               for w in range(arguments.workers)]
    for worker in workers:
        worker.start()
    return workers


def joined(workers):
    for worker in workers:
        worker.join()
        if worker.exitcode:
            sys.exit("a client failed")


OPTIONS = [
    option("--sessions", 100),
    option("--messages", 10000),
    option("--bytes", 100),
    option("--workers", 2),
    option("--folder"),
]


def main(options):
    with tempfile.TemporaryDirectory(dir=options.folder, prefix="skald-queues-") as folder:
        node = Timed(options.skald, folder + "/data",
                     {"mqtt.max_queued_messages": options.messages,
                      "mqtt.max_queued_bytes": 1 << 30})
        print(f"start, empty: {node.start():.2f} s, {node.memory_mb():.0f} MB")
        for i in range(options.sessions):
            client = dial(node.port, f"sub{i}", False)
            client.exchange(subscribe(1, (f"q/{i}", 1), version=4), suback(1, 1, version=4))
            leave(client)
        before, _ = used_mb(folder)
        total = options.sessions * options.messages
        counts = [multiprocessing.Value("q", 0) for _ in range(options.workers)]
        begun, cpu, tenths = time.monotonic(), node.cpu(), []
        peak = 0.0
        workers = in_parallel(filler, options, node.port, counts)
        while any(w.is_alive() for w in workers):
            time.sleep(0.02)
            if sum(c.value for c in counts) >= total * (len(tenths) + 1) / 10:
                tenths.append(time.monotonic() - begun)
                peak = max(peak, used_mb(folder)[0])
        joined(workers)
        took = time.monotonic() - begun
        rates = [total / 10 / (b - a) for a, b in zip([0] + tenths, tenths)]
        full, parts = used_mb(folder)
        print(f"fill: {total / took:.0f}/s, tenths {[round(r) for r in rates]}, "
              f"{(node.cpu() - cpu) / total * 1e6:.1f} us CPU a message, "
              f"{node.memory_mb():.0f} MB resident, disk {before:.0f} -> {full:.0f} MB "
              f"(at most {peak:.0f}) {json.dumps(parts)}")
        print(f"stop: {node.end():.2f} s; start, full: {node.start():.2f} s, "
              f"{node.memory_mb():.0f} MB")
        results = multiprocessing.Queue()
        begun, cpu = time.monotonic(), node.cpu()
        workers = in_parallel(drainer, options, node.port, [results] * options.workers)
        sums = [0.0] * 10
        for _ in workers:
            sums = [a + b for a, b in zip(sums, results.get())]
        joined(workers)
        took = time.monotonic() - begun
        rates = [total / 10 / one * options.workers for one in sums]
        print(f"drain: {total / took:.0f}/s, tenths of a queue {[round(r) for r in rates]}, "
              f"{(node.cpu() - cpu) / total * 1e6:.1f} us CPU a message, "
              f"{node.memory_mb():.0f} MB, disk {used_mb(folder)[0]:.0f} MB")
        for seconds in (10, 20, 30, 60):
            time.sleep(seconds - (time.monotonic() - begun - took))
            print(f"  after {seconds} s: disk {used_mb(folder)[0]:.1f} MB {used_mb(folder)[1]}")
            if used_mb(folder)[0] < before + 10:
                break
        print(f"stop: {node.end():.2f} s; start, drained: {node.start():.2f} s, "
              f"{node.memory_mb():.0f} MB")
        node.end()
        bad = rates[9] < 0.8 * rates[0] or used_mb(folder)[0] > before + 20
        print("FAILED" if bad else "passed")
        return 1 if bad else 0
