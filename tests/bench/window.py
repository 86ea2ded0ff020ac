"""How long a new subscription is missed: one client subscribes, another publishes so many
microseconds after the SUBSCRIBE was written, without waiting for SUBACK.

Starts Skald with two loops; the two clients are on different ones. By hand:
python3 -m tests.bench.window [--skald BINARY] [--data] [--after 0,100,1000] [--trials 2000]
"""
import argparse
import os
import select
import socket
import struct
import subprocess
import tempfile
import time

from tests.bench import brokers
from tools.testbed import ROOT


def text(value):
    raw = value.encode()
    return struct.pack(">H", len(raw)) + raw


def packet(first, body):
    assert len(body) < 128
    return bytes([first, len(body)]) + body


class Client:
    def __init__(self, port, name):
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(packet(0x10, text("MQTT") + b"\x04\x02\x00\x00" + text(name)))
        self.rest, self.subacks = b"", 0
        self.read_until(0x20)

    def read_until(self, kind, last=None):
        """Reads packets until one of a kind has come, with the body `last` if that is given. Gives
        how many PUBLISHes came before it."""
        published = 0
        while True:
            while len(self.rest) >= 2 and len(self.rest) >= 2 + self.rest[1]:
                first, body = self.rest[0], self.rest[2:2 + self.rest[1]]
                self.rest = self.rest[2 + self.rest[1]:]
                self.subacks += first & 0xF0 == 0x90
                if first & 0xF0 == kind and last in (None, body):
                    return published
                published += first & 0xF0 == 0x30
            self.rest += self.socket.recv(65536)


    def has_answer(self):
        """Something has come."""
        return bool(self.rest or select.select([self.socket], [], [], 0)[0])


def missed(port, after_us, trials, prefix):
    """How many messages a subscriber did not get, and how many of them were sent after its SUBACK
    had come: the others say how long its SUBSCRIBE waited for a free core."""
    subscriber, publisher = Client(port, prefix + "s"), Client(port, prefix + "p")
    # What one client publishes comes in its order: after this message the one before it will not
    # come any more.
    end = text(prefix + "/end") + b"x"
    subscriber.socket.sendall(packet(0x82, struct.pack(">H", 1) + text(prefix + "/end") + b"\x00"))
    subscriber.read_until(0x90)
    lost = late = 0
    for i in range(trials):
        topic = f"{prefix}/{i}"
        subscribe = packet(0x82, struct.pack(">H", 1) + text(topic) + b"\x00")
        publish = packet(0x30, text(topic) + b"x")
        subscriber.socket.sendall(subscribe)
        until = time.perf_counter_ns() + after_us * 1000
        while time.perf_counter_ns() < until:
            pass
        has_suback = subscriber.has_answer()
        publisher.socket.sendall(publish + packet(0x30, end))
        if subscriber.read_until(0x30, end) == 0:
            lost += 1
            late += has_suback
        if subscriber.subacks < i + 2:  # one was for `end`
            subscriber.read_until(0x90)
    subscriber.socket.close()
    publisher.socket.close()
    return lost, late


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--skald", default=os.path.join(ROOT, "build", "skald"))
    parser.add_argument("--data", action="store_true", help="with a data directory")
    parser.add_argument("--after", default="0,100,1000", help="microseconds, with commas")
    parser.add_argument("--trials", type=int, default=2000)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="skald-window-") as folder:
        port = brokers.free_port()
        command = [options.skald, "node", "--config", os.path.join(brokers.HERE, "skald.toml"),
                   "--port", str(port)]
        if options.data:
            command += ["--data", os.path.join(folder, "data")]
        process = subprocess.Popen(command, env={**os.environ, "SKALD_NODE__LOOPS": "2"})
        try:
            brokers.wait_until_it_listens(process, port)
            for after_us in map(int, options.after.split(",")):
                lost, late = missed(port, after_us, options.trials, f"w{after_us}")
                share = 100 * lost / options.trials
                print(f"{after_us:5} us after SUBSCRIBE: {share:.2f} % missed, {late} messages "
                      "after SUBACK", flush=True)
        finally:
            brokers.stop(process)


if __name__ == "__main__":
    main()
