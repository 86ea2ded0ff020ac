"""Whatever the connected clients of tenant `a` do, tenant `b` keeps memory, connections and its
turn at the HTTP services."""
from concurrent.futures import ThreadPoolExecutor

from tests.wire.auth.guarded import user
from tests.wire.auth.service import Service
from tests.wire.harness import main, memory, on_one_and_three, slow
from tests.wire.messages import quiet, subscribe_all
from tools.testbed import Cluster, check, equal, until
from tools.testbed.packets import connect, prop, puback, publish

DESCRIPTORS, CONNECTIONS = 300, 32
ALLOW = {"result": "allow"}


class Site(Cluster):
    """Publishers connect to the last node, all other clients to the first."""

    def __init__(self, count, preamble="", env=None, **options):
        preamble += "".join(user(f"{tenant}/u") for tenant in "ab")
        super().__init__(count, preamble=preamble, settings=env, ready=True, **options)

    def knock(self, tenant, client="", at=0, **options):
        one = self.nodes[at].socket(5)
        one.send(connect(client, user_name=f"{tenant}/u", password="sesame", **options))
        return one

    def login(self, tenant, client="", **options):
        one = self.knock(tenant, client, **options)
        equal(one.next().reason, 0, f"CONNACK for {tenant}")
        return one

    def reader(self, tenant, topic, window=256):
        one = self.login(tenant, properties=prop(0x21, window))
        subscribe_all(one, (topic, 1), codes=[1])
        return one

    def publish(self, tenant, topics, size):
        writer = self.login(tenant, at=-1)
        for first in range(0, len(topics), 500):
            batch = topics[first:first + 500]
            for number, topic in enumerate(batch, 1):
                writer.send(publish(topic, b"x" * size, 1, number))
            equal({writer.next().reason for _ in batch}, {0}, "acks")

    def loses_nothing(self, tenant, size):
        reader = self.reader(tenant, "healthy", window=10)
        with ThreadPoolExecutor() as pool:
            sent = pool.submit(self.publish, tenant, ["healthy"] * 1000, size)
            for got in range(1000):
                check(reader.data or reader.readable(10), f"{tenant} got {got} of 1000 messages")
                reader.send(puback(reader.next().packet_id))
            sent.result()


@slow
@on_one_and_three
@memory(200)
def test_subscribers_that_stop_acknowledging_with_all_defaults(count):
    with Site(count) as site:
        for _ in range(120):
            site.reader("a", "t", window=1)
        site.publish("a", ["t"] * 1400, 40_000)
        site.loses_nothing("b", 40_000)


def gets_in(site, tenant, client=""):
    return site.knock(tenant, client).receive() is not None


@on_one_and_three
def test_a_tenant_opens_all_connections(count):
    with Site(count, descriptors=DESCRIPTORS, env={"mqtt.connect_timeout_ms": 600_000}) as site:
        inside = [site.login("a", f"c{n}") for n in range(26)]
        for _ in range(CONNECTIONS):
            site.knock("a")
        # First, because the next sockets displace those whose CONNECT the node has not read.
        site.nodes[0].wait_for_log("OUT_OF_TENANT_RESOURCE")
        for _ in range(CONNECTIONS):
            site.nodes[0].socket(5)  # never says a word
        until(lambda: gets_in(site, "b"), "a connection for b")
        until(lambda: gets_in(site, "a", "c0"), "a takeover")
        for one in inside[1:]:
            quiet(one)


@slow
@on_one_and_three
def test_a_tenant_keeps_the_services_busy(count):
    def login(question):
        return None if question["clientid"].startswith("hangs") else {"result": "ignore"}

    def rights(question):
        return None if question["topic"] == "hangs" else ALLOW

    with Service(login, rights) as service, \
            Site(count, service.config("http_timeout_ms = 30000\n")) as site:
        for number in range(40):
            site.login("a", f"c{number}").send(publish("hangs", "x", 1, 1))
        until(lambda: len(service.asked("/rights")) >= 26, "questions that hang")
        equal(site.login("b", "first").ask(publish("t", "x", 1, 1)).reason, 0x10, "PUBACK for b")
        for number in range(40):
            site.knock("a", f"hangs{number}")
        until(lambda: len(service.asked("/login")) >= 41 + 26, "logins that hang")
        site.login("b", "second")
        check(not site.nodes[0].logged("no answer"), "b has not waited for a timeout")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
