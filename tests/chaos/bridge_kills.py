"""What a bridge loses or doubles while both brokers die in turn.

    ./dev chaos bridge [--other mosquitto|skald|COMMAND...] [--messages N] [--qos 1|2]

Publishes N messages at each broker for the other one. All clients are honest
(tools/chaoslib/client.py), so with QoS 2 each message must arrive once. Skald dies by SIGKILL.
Mosquitto writes its sessions to the disk when it ends, so it is told to end; with SIGKILL it would
lose what it has acknowledged.
Exit code 0: somebody died, nothing was lost, and at QoS 2 nothing came twice.
"""
import argparse
import asyncio
import collections
import functools
import os
import shutil
import signal
import sys
import tempfile
import time

from tools.chaoslib.client import Connection, Store
from tools.chaoslib.history import History
from tools.testbed import Node, Server, free_ports, until

WINDOW = 100
OLD_WINDOW = 20  # that Mosquitto takes from a client that it cannot tell
START_SECONDS = 90
SILENCE_SECONDS = 15
QUIET_SECONDS = 1  # in which what comes twice would have come


class Broker:
    """`launch` starts it as a Server. Its waits leave the clients running."""

    def __init__(self, name, folder, launch, port, gently=False):
        self.name, self.launch, self.port, self.gently = name, launch, port, gently
        self.log_file, self.server = os.path.join(folder, name + ".log"), None
        self.deaths = 0

    async def start(self):
        self.server = self.launch(port=self.port, log_file=self.log_file)
        await asyncio.to_thread(self.server.wait_until_it_listens, START_SECONDS)

    async def says(self, text):
        """Waits for it in the log."""
        await asyncio.to_thread(self.server.wait_for_log, text, START_SECONDS)

    async def die(self):
        self.server.process.send_signal(signal.SIGTERM if self.gently else signal.SIGKILL)
        await asyncio.to_thread(until, lambda: not self.server.alive(), f"{self.name} ends",
                                START_SECONDS)
        self.deaths += 1


class Exact(Connection):
    """Tells deliveries of QoS 2 that the client has had under the same packet id."""

    repeated = False

    def _publish(self, packet):
        self.repeated = packet.qos == 2 and packet.packet_id in self.store.unreleased
        super()._publish(packet)


class Client:
    """Connects again whenever its connection ends."""

    def __init__(self, history, port, name, version):
        self.history, self.port = history, port
        self.store = Store(name, expiry=3600, version=version)
        self.connection = None
        self.done = False

    def prepare(self, connection):
        """For callbacks."""

    async def go_on(self):
        """A new connection is there."""

    def make(self):
        self.connection = Exact(self.history, self.store, False)
        self.prepare(self.connection)
        return self.connection

    async def run(self):
        loop = asyncio.get_running_loop()
        while not self.done:
            try:
                await loop.create_connection(self.make, "127.0.0.1", self.port)
                await asyncio.wait_for(asyncio.shield(self.connection.accepted), 10)
                self.connection.flush()
                await self.go_on()
                while not self.connection.closed.done() and not self.done:
                    await asyncio.wait([self.connection.closed], timeout=0.2)
                    self.connection.ping()
            except (OSError, asyncio.TimeoutError):
                await asyncio.sleep(0.1)
        if self.connection:
            self.connection.abort()


class Publisher(Client):
    def __init__(self, history, port, name, version, topic, qos, count):
        super().__init__(history, port, name, version)
        self.topic, self.qos, self.left = topic, qos, count
        self.sent = set()

    def prepare(self, connection):
        connection.on_acked = lambda _out, _reason: self.more()

    async def go_on(self):
        self.more()

    def more(self):
        window = min(self.connection.window, WINDOW if self.store.version == 5 else OLD_WINDOW)
        while self.left and len(self.store.outgoing) < window and self.connection.open:
            self.sent.add(self.connection.publish(self.topic, self.qos))
            self.left -= 1
        self.connection.flush()
        self.done = not self.left and not self.store.outgoing


class Subscriber(Client):
    def __init__(self, history, port, name, version, topic, qos):
        super().__init__(history, port, name, version)
        self.topic, self.qos = topic, qos
        self.got = collections.Counter()
        self.heard = time.monotonic()
        self.ready = asyncio.Event()

    def prepare(self, connection):
        def delivered(message, _topic, _retain):
            if not connection.repeated:
                self.got[message] += 1
                self.heard = time.monotonic()
        connection.on_delivered = delivered

    async def go_on(self):
        if not self.ready.is_set():
            _, answer = self.connection.subscribe(self.topic, self.qos)
            await asyncio.wait_for(answer, 10)
            self.ready.set()


def skald(program, folder, name, port, bridge=""):
    path = os.path.join(folder, name + ".toml")
    with open(path, "w", encoding="utf-8") as file:
        file.write(f'[node]\nname = "{name}"\nloops = 1\ndata_dir = "{folder}/{name}"\n'
                   f"[[listener]]\nport = {port}\n{bridge}")
    return functools.partial(Node, arguments=("--config", path), program=program,
                             as_configured=True, wait=False)


def mosquitto(folder, port):
    path = os.path.join(folder, "mosquitto.conf")
    with open(path, "w", encoding="utf-8") as file:
        file.write(f"user root\nlistener {port} 127.0.0.1\nallow_anonymous true\npersistence true\n"
                   f"persistence_location {folder}/\nmax_queued_messages 0\nlog_type all\n")
    search = os.environ.get("PATH", "") + ":/usr/sbin"
    return functools.partial(Server, [shutil.which("mosquitto", path=search), "-c", path])


async def kill_in_turn(brokers, every, publishers, deadline):
    """Until all is published, or the time is over."""
    turn = 0
    while not all(one.done for one in publishers):
        await asyncio.sleep(every or 0.1)
        over = time.monotonic() > deadline
        if over:
            for one in publishers:
                one.left = 0
                one.more()
        if over or not every:
            continue
        broker = brokers[turn % len(brokers)]
        turn += 1
        await broker.die()
        await broker.start()


def judge(way, publisher, subscriber, qos):
    lost = publisher.sent - set(subscriber.got)
    doubled = sum(count - 1 for count in subscriber.got.values())
    strange = set(subscriber.got) - publisher.sent
    print(f"{way}: {len(publisher.sent)} published, {len(lost)} lost, {doubled} doubled, "
          f"{len(strange)} strange", *sorted(lost)[:10], flush=True)
    return bool(lost or strange or (qos == 2 and doubled))


async def campaign(options, folder):
    near, far = free_ports(2)
    bridge = (f'[[bridge]]\nname = "far"\naddresses = ["127.0.0.1:{far}"]\nretry_max_s = 1\n'
              f'protocol = "{options.protocol}"\nmax_inflight = 20\n'
              f'topics = ["out/# out {options.qos}", "in/# in {options.qos}"]\n')
    one = Broker("near", folder, skald(options.skald, folder, "near", near, bridge), near)
    gently = options.other != "skald"
    if options.other == "mosquitto":
        launch = mosquitto(folder, far)
    elif options.other == "skald":
        launch = skald(options.skald, folder, "far", far)
    else:
        launch = functools.partial(Server, options.other.format(port=far).split())
    two = Broker("far", folder, launch, far, gently)
    brokers = [two] if options.control else [one, two]
    for broker in brokers:
        await broker.start()
    history = History(os.devnull)
    version = own = 4 if options.protocol == "3.1.1" else 5
    if options.control:
        near = far
    else:
        own = 5
    receivers = [Subscriber(history, far, "far-sub", version, "out/#", options.qos),
                 Subscriber(history, near, "near-sub", own, "in/#", options.qos)]
    tasks = [asyncio.create_task(each.run()) for each in receivers]
    for each in receivers:
        await each.ready.wait()
    if not options.control:
        await one.says("Bridge far: connected")  # and has subscribed
    senders = [Publisher(history, near, "near-pub", own, "out/x", options.qos, options.messages),
               Publisher(history, far, "far-pub", version, "in/x", options.qos, options.messages)]
    tasks += [asyncio.create_task(each.run()) for each in senders]
    started = time.monotonic()
    victims = [one for one in brokers if options.kill in (one.name, "both")]
    await kill_in_turn(victims, options.every, senders, started + options.seconds)
    while any(time.monotonic() - receiver.heard <
              (SILENCE_SECONDS if len(receiver.got) < len(sender.sent) else QUIET_SECONDS)
              for sender, receiver in zip(senders, receivers)):
        await asyncio.sleep(0.1)
    print(f"{time.monotonic() - started:.0f} s; near died {one.deaths} times, far {two.deaths}")
    for each in receivers:
        each.done = True
    await asyncio.gather(*tasks)
    failed = [judge("near to far", senders[0], receivers[0], options.qos),
              judge("far to near", senders[1], receivers[1], options.qos)]
    if options.every and not any(broker.deaths for broker in victims):
        print("nothing was killed: publish more")
        failed.append(True)
    for broker in brokers:
        broker.gently = True
        await broker.die()
    return any(failed)


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("skald")
    parser.add_argument("--other", default="mosquitto",
                        help="mosquitto, skald, or a command with {port} for the port")
    parser.add_argument("--messages", type=int, default=2000)
    parser.add_argument("--qos", type=int, default=2)
    parser.add_argument("--protocol", default="newest", help="of the bridge")
    parser.add_argument("--every", type=float, default=2, help="seconds between kills; 0: none")
    parser.add_argument("--seconds", type=float, default=250, help="then nothing more is published")
    parser.add_argument("--kill", choices=("both", "near", "far"), default="both")
    parser.add_argument("--control", action="store_true",
                        help="no bridge: all clients use the other broker, to see what it promises")
    parser.add_argument("--keep", help="a folder for the data and logs, which stay")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="skald-bridge-") as made:
        folder = options.keep or made
        os.makedirs(folder, exist_ok=True)
        os.chmod(folder, 0o755)
        sys.exit(asyncio.run(campaign(options, folder)))


if __name__ == "__main__":
    main()
