"""`./dev bench many [SCENE...]`: what many of a thing cost. Exits with 1 if a gate is missed.

  tenants     3,000 tenants with a resting device each, on three nodes; beside --against
  load        10,000 devices send 1,000 messages a second, as 1, 1,000 and 10,000 tenants; failover
  resting     1, 1,000 and 10,000 queues, streams and readers on one node
  neighbours  how long a tenant waits while another asks for much

A bystander has a persistent session, and sends itself a message every 10 ms.
"""
import concurrent.futures
import random
import select
import time

from tests.bench.options import old_build
from tests.bench.queues import bystand
from tests.bench.streams import row
from tests.wire.tenants.estate import Estate
from tests.wire.tenants.large_requests import long_topics, many_groups, many_replays
from tools.testbed import elapse, equal
from tools.testbed.packets import PUBLISH, puback, publish

SECONDS = 10


def cpu_of(site, work):
    """Seconds of all nodes together."""
    before = sum(node.cpu_seconds() for node in site.nodes)
    work()
    return sum(node.cpu_seconds() for node in site.nodes) - before


def idle_percent(site):
    elapse(SECONDS / 2)
    return 100 * cpu_of(site, lambda: elapse(SECONDS)) / SECONDS / len(site.nodes)


def memory_kb(site):
    return sum(node.memory() for node in site.nodes) / len(site.nodes) / 1e3


def waits_during(node, work):
    """The sorted milliseconds of a bystander."""
    client = node.subscriber(("bystander", 1), version=4, name="bystander", clean=False)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waits = bystand(client, done := pool.submit(work))
    done.result()
    return waits


def resting_tenants(program, count, devices):
    with Estate(3, program=program) as site:
        empty = memory_kb(site)
        site.connect_devices(site.add_users(count, devices))
        idle, memory = idle_percent(site), (memory_kb(site) - empty) / devices
        busy = cpu_of(site, lambda: waits_during(site.node, lambda: elapse(SECONDS)))
        return idle, busy * 10 / SECONDS, memory


def tenants(options):
    count = int(3000 * options.scale)
    text = "idle %.1f %% of a core; %.2f ms for the bystander's message; %.1f KB for each device"
    yield "one tenant: " + text % resting_tenants(options.skald, 1, count), None
    new = resting_tenants(options.skald, count, count)
    yield f"{count} tenants: " + text % new, None
    if options.against:
        old = resting_tenants(options.against, count, count)
        gates = (("idle CPU", 0.15, 0.07), ("the bystander", 0.3, 0.2), ("memory", 0.4, 0.2))
        for (what, must, aim), now, before in zip(gates, new, old):
            yield row(what, now / before, must, aim, f"the old build: {before:.3g}")


def talk(devices):
    """Random devices send themselves messages, at random times."""
    by_socket, left = {one.socket.fileno(): one for one in devices}, 1000 * SECONDS
    with select.epoll() as poll:
        for socket in by_socket:
            poll.register(socket, select.EPOLLIN)
        unsent, due = left, time.monotonic()
        while left:
            while unsent and due <= time.monotonic():
                device = random.choice(devices)
                device.send(publish(device.name, bytes(100), 1, unsent, 4))
                unsent, due = unsent - 1, due + random.expovariate(1000)
            for socket, _ in poll.poll(0.001):
                device, has_more = by_socket[socket], True
                while has_more:
                    if (packet := device.next()).type == PUBLISH:
                        device.send(puback(packet.packet_id))
                        left -= 1
                    has_more = device.data


def load(options):
    count, costs = int(10_000 * options.scale), []
    for among in (1, count // 10, count):
        with Estate(3) as site:
            empty = memory_kb(site)
            devices = site.connect_devices(site.add_users(among, count))
            idle, memory = idle_percent(site), (memory_kb(site) - empty) / count
            costs.append(cpu_of(site, lambda: talk(devices)) / SECONDS)
            wait = waits_during(site.nodes[1], lambda: (site.kill(0), elapse(6)))[-1]
            site.node.forget_clients()
            yield (f"{among} tenants: idle {idle:.1f} %; {costs[-1]:.2f} ms for each message; "
                   f"{memory:.1f} KB for each device; failover in {wait:.0f} ms"), None
    yield row("CPU, beside one tenant", costs[-1] / costs[0], 1.5, 1.1, "of all nodes")


def add_named(operation):
    return lambda site, numbers: site.command_all(
        operation, ({"name": f"n{n}", "filter": f"n{n}/#"} for n in numbers))


def add_readers(site, numbers):
    site.command("stream-add", name="all", filter="all/#")
    for number in numbers:
        site.node.subscriber((f"$replay/all/earliest/all/{number}", 1))


def resting(options):
    for what, add in (("queues", add_named("declare")), ("streams", add_named("stream-add")),
                      ("readers", add_readers)):
        with Estate(1) as site:
            had = 0
            for count in (1, int(1000 * options.scale), int(10_000 * options.scale)):
                add(site, range(had, had := count))
                yield (f"{count} {what}: idle {idle_percent(site):.1f} % of a core; "
                       f"{memory_kb(site) / 1e3:.0f} MB"), None


def with_probes(site, request, waits):
    """Adds the milliseconds of each probe to `waits`."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        work = pool.submit(request)
        while concurrent.futures.wait([work], 0.01).not_done:
            began = time.monotonic()
            equal(site.api.raw("GET", "/livez")[0], 200)
            waits.append((time.monotonic() - began) * 1e3)
    work.result()


def neighbours(_):
    for prepare in (long_topics, many_replays, many_groups):
        with Estate(1) as site:
            request, probes = prepare(site, *site.add_users(1, 1)), [0]
            elapse(2)
            waits = waits_during(site.node, lambda: with_probes(site, request, probes))
            yield row(f"{prepare.__name__}: the longest wait, ms", max(waits + probes), 250, 50,
                      f"median {waits[len(waits) // 2]:.1f}; /livez at most {max(probes):.0f}")


SCENES = {scene.__name__: scene for scene in (tenants, load, resting, neighbours)}
OPTIONS = [old_build("for the ratios")]
