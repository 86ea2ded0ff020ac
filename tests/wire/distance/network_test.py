"""The links of tools/testbed/network.py behave as they are set. Times have only lower bounds."""
import socket
import time
from concurrent import futures

from tests.wire.harness import OWN, main
from tools.testbed import PATIENCE, check, equal, until
from tools.testbed.network import Network


def transfer_s(network, size):
    """The time that TCP takes from host 0 to host 1, with its handshake."""
    def send():
        with network.hosts[0].entered(), socket.create_connection(address, PATIENCE) as sender:
            sender.sendall(bytes(size))

    with network.hosts[1].entered():
        listener = socket.create_server((network.hosts[1].address, 0))
    listener.settimeout(PATIENCE)
    address, began = listener.getsockname(), time.monotonic()
    with listener, futures.ThreadPoolExecutor() as threads:
        threads.submit(send)
        with listener.accept()[0] as receiver:
            receiver.settimeout(PATIENCE)
            equal(sum(map(len, iter(lambda: receiver.recv(1 << 20), b""))), size, "bytes")
    return time.monotonic() - began


def arrivals(network, count):
    """Sends so many IP packets of 1,000 bytes from host 0 to host 1, and says how many arrive."""
    def ended():
        now = link.counters()
        return now.packets + now.dropped == before.packets + before.dropped + count and now

    link = network.one_way(0, 1)
    before = link.counters()
    with network.hosts[0].entered(), socket.socket(type=socket.SOCK_DGRAM) as sender:
        for _ in range(count):
            sender.sendto(bytes(972), (network.hosts[1].address, 9))
    after = until(ended, "each packet has arrived or is dropped")
    equal(after.bytes - before.bytes, (after.packets - before.packets) * 1000, "counted bytes")
    return after.packets - before.packets


@OWN
def test_delay():
    with Network(2) as network:
        network.all().set(round_trip_ms=200)
        check(transfer_s(network, 1) >= 0.3, "a handshake and a byte take 1.5 round trips")


@OWN
def test_rate_and_queue():
    with Network(2) as network:
        network.all().set(rate_kbit=800)
        count = arrivals(network, 1000)
        check(25 <= count < 500, f"the queue holds 25 packets, and {count} of a burst arrived")
        check(transfer_s(network, 50_000) >= 0.5, "50 KB take half a second")


@OWN
def test_loss_and_outage():
    with Network(2) as network:
        network.all().set(loss=0.2)
        count = arrivals(network, 2000)
        check(1480 < count < 1720, f"{count} of 2,000 arrived")
        network.all().set(loss=0, down=True)
        equal(arrivals(network, 100), 0, "during the outage")
        network.all().set(down=False)
        equal(arrivals(network, 100), 100, "after it")


@OWN
def test_the_devices_are_not_in_the_machines_network():
    with Network(1) as network:
        check("net" not in dict(socket.if_nameindex()).values(), "outside")
        with network.hosts[0].entered():
            check("net" in dict(socket.if_nameindex()).values(), "inside")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
