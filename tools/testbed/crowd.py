"""Many impatient devices. Each connects with a will, subscribes, publishes a retained message,
leaves and comes again. One that has not got through within 2 s gives up, and tries again at once.

    python3 -m tools.testbed.crowd CLIENTS SECONDS [tls] [HOST:]PORT...  prints how many got through
"""
import collections
import resource
import select
import socket
import ssl
import struct
import sys
import time

from .packets import connect, disconnect, publish, subscribe

PATIENCE_S = 2
NO_LINGER = struct.pack("ii", 1, 0)  # so that no port is left in TIME_WAIT


def script(number):
    """What a device says; each answer brings the next."""
    name = f"crowd/{number}"
    return [connect(f"crowd{number}", 4, will=(name + "/will", "gone", 1, False, b"")),
            subscribe(1, (name + "/a", 1), (name + "/b/#", 1), version=4),
            publish(name + "/state", "on", 1, 2, 4, retain=True), disconnect(4)]


class Device:
    def __init__(self, number, endpoint):
        host, _, port = endpoint.rpartition(":")
        self.script, self.address = script(number), (host or "127.0.0.1", int(port))
        self.socket, self.step, self.since, self.is_secured = None, 0, 0.0, False


class Crowd:
    def __init__(self, clients, ports, tls=False):
        self.devices = [Device(number, ports[number % len(ports)]) for number in range(clients)]
        self.served = self.gave_up = 0
        self._tls = tls and ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        if tls:
            self._tls.check_hostname, self._tls.verify_mode = False, ssl.CERT_NONE
        self._poll, self._by_descriptor = select.epoll(), {}
        self._tries = collections.deque()  # (since, device), the oldest first

    def run(self, seconds):
        end, fresh = time.monotonic() + seconds, list(self.devices)
        # With long rounds, devices would run out of patience by waiting for this program.
        per_round = 20 if self._tls else 100
        while (now := time.monotonic()) < end:
            for _ in range(min(len(fresh), per_round)):
                self._begin(fresh.pop())
            for _ in range(per_round):
                if not self._tries or self._tries[0][0] > now - PATIENCE_S:
                    break
                since, device = self._tries.popleft()
                if device.since == since:
                    self.gave_up += 1
                    self._begin(device)
            for descriptor, _ in self._poll.poll(0.002):
                if device := self._by_descriptor.get(descriptor):
                    self._go_on(device)
        for device in self.devices:
            self._close(device)

    def _close(self, device):
        if device.socket:
            del self._by_descriptor[device.socket.fileno()]
            device.socket.close()
            device.socket = None

    def _begin(self, device):
        self._close(device)
        device.socket = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        device.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, NO_LINGER)
        device.socket.connect_ex(device.address)
        device.step, device.since, device.is_secured = 0, time.monotonic(), not self._tls
        self._by_descriptor[device.socket.fileno()] = device
        self._poll.register(device.socket, select.EPOLLOUT)
        self._tries.append((device.since, device))

    def _go_on(self, device):
        try:
            if device.step == 0:
                self._poll.modify(device.socket, select.EPOLLIN)
                if not device.is_secured:
                    self._shake_hands(device)
            else:
                answer = device.socket.recv(64)
                if not answer or (device.step == 1 and answer[3]):
                    raise ConnectionError
            device.socket.send(device.script[device.step])
        except (ssl.SSLWantReadError, BlockingIOError):
            return
        except OSError:
            self._close(device)  # until its patience is over
            return
        device.step += 1
        if device.step == len(device.script):
            self.served += 1
            self._begin(device)

    def _shake_hands(self, device):
        if not isinstance(device.socket, ssl.SSLSocket):
            device.socket.getpeername()  # raises if it is not connected
            device.socket = self._tls.wrap_socket(device.socket, do_handshake_on_connect=False)
        device.socket.do_handshake()
        device.is_secured = True


def main(clients, seconds, *ports):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    crowd = Crowd(int(clients), [port for port in ports if port != "tls"], "tls" in ports)
    crowd.run(float(seconds))
    print(crowd.served, crowd.gave_up)


if __name__ == "__main__":
    main(*sys.argv[1:])
