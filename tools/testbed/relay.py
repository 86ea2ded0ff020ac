"""A TCP relay between two processes, whose two directions can be delayed, held and cut.

    with Relay(to_port) as relay:
        relay.forth.delay_s = 0.2      # from the connecting side: each byte comes so much later
        relay.forth.loss = 0.1         # a tenth of what is sent comes only when it is sent again
        relay.back.held = True         # nothing comes through, as with a cut cable; nothing is lost
        relay.cut()                    # closes all connections; new ones are taken, unless
        relay.closed = True            # ... they are refused

Give nodes the relay's port as a seed, and an address that leads nowhere as their own, or they learn
each other's real ports. A thread of its own runs the relay; its fields may be set from any thread.
"""
import collections
import concurrent.futures
import random
import selectors
import socket
import threading
import time

STEP_S = 0.002
RESEND_S = 0.2  # TCP waits for so long before it repeats what was lost; the rest waits behind it
STRANGER_S = 2  # to find out which process has made a connection
MAX_ADMITTING = 8
CHUNK = 65536
MAX_WAITING = 1 << 20  # bytes of one direction; then its sender is not read


class Direction:
    """Of all connections of a relay."""

    def __init__(self):
        self.delay_s = 0.0
        self.loss = 0.0
        self.bytes_per_s = 0  # of each connection; 0: no limit
        self.held = False


class Pipe:
    """One direction of one connection."""

    def __init__(self, source, target, direction):
        self.source, self.target, self.direction = source, target, direction
        self.waiting = collections.deque()  # (when it came, bytes)
        self.size = 0
        self.ended = False

    def step(self, now):
        """Moves what may be moved; False when the connection has ended."""
        if self.direction.held:
            return True
        if self.size < MAX_WAITING and not self.ended:
            try:
                data = self.source.recv(CHUNK)
                self.ended = not data
                lost = random.random() < self.direction.loss
                came = now + RESEND_S * lost
                if rate := self.direction.bytes_per_s:
                    came = max(came, self.waiting[-1][0] if self.waiting else 0) + len(data) / rate
                self.waiting.append((came, data))
                self.size += len(data)
            except BlockingIOError:
                pass
        while self.waiting and now - self.waiting[0][0] >= self.direction.delay_s:
            came, data = self.waiting.popleft()
            if not data:
                return False
            try:
                sent = self.target.send(data)
            except BlockingIOError:
                sent = 0
            self.size -= sent
            if sent < len(data):
                self.waiting.appendleft((came, data[sent:]))
                break
        return True


class Relay:
    """`directions`: called with the port that a connection comes from; says which two Directions it
    has, or None as long as that is not known. By default all connections share two. It runs on
    another thread, because a slow answer would otherwise delay the connections that exist."""

    def __init__(self, to_port, port=0, host="127.0.0.1", directions=None):
        self.forth, self.back = Direction(), Direction()
        self.directions = directions or (lambda port: (self.forth, self.back))
        self.closed = False
        self.to_port = to_port
        self.pairs = []
        self.strangers = []  # futures of admit()
        self.admitting = concurrent.futures.ThreadPoolExecutor(MAX_ADMITTING)
        self.cuts = 0
        self.ending = False
        self.listener = socket.create_server((host, port))
        self.listener.setblocking(False)
        self.port = self.listener.getsockname()[1]
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.ending = True
        self.thread.join()
        self.listener.close()

    def cut(self):
        """Returns when all connections are closed."""
        self.cuts += 1
        deadline = time.monotonic() + 10
        while self.cuts and time.monotonic() < deadline:
            time.sleep(STEP_S)

    def run(self):
        while not self.ending:
            self.accept()
            if self.cuts:
                concurrent.futures.wait(self.strangers)
                self.take_admitted()
                self.keep([])
                self.cuts = 0
            now = time.monotonic()
            self.keep([pair for pair in self.pairs if self.lives(pair, now)])
            self.wait()
        self.admitting.shutdown()
        self.take_admitted()
        self.keep([])

    def wait(self):
        """For bytes, unless some wait here for their time."""
        pipes = [pipe for pair in self.pairs for pipe in pair]
        if self.strangers or any(pipe.waiting or pipe.direction.held for pipe in pipes):
            time.sleep(STEP_S)
            return
        with selectors.DefaultSelector() as selector:
            for readable in [self.listener, *(pipe.source for pipe in pipes)]:
                selector.register(readable, selectors.EVENT_READ)
            selector.select(STEP_S * 10)

    def accept(self):
        try:
            client, source = self.listener.accept()
            self.strangers.append(
                self.admitting.submit(self.admit, client, source[1], time.monotonic()))
        except BlockingIOError:
            pass
        self.take_admitted()

    def take_admitted(self):
        for stranger in [one for one in self.strangers if one.done()]:
            self.strangers.remove(stranger)
            if pair := stranger.result():
                self.pairs.append(pair)

    def admit(self, client, port, since):
        """Returns the two pipes of the connection, or None if it is refused."""
        try:
            while True:
                if self.closed or self.ending or time.monotonic() - since > STRANGER_S:
                    raise ConnectionRefusedError
                if directions := self.directions(port):
                    break
                time.sleep(STEP_S * 5)
            server = socket.create_connection(("127.0.0.1", self.to_port), timeout=5)
        except OSError:
            client.close()
            return None
        for end in (client, server):
            end.setblocking(False)
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        forth, back = directions
        return Pipe(client, server, forth), Pipe(server, client, back)

    @staticmethod
    def lives(pair, now):
        try:
            return all([pipe.step(now) for pipe in pair])
        except OSError:
            return False

    def keep(self, pairs):
        for pair in self.pairs:
            if pair not in pairs:
                pair[0].source.close()
                pair[0].target.close()
        self.pairs = pairs
