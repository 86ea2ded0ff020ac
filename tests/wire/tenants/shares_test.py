"""Tenants share the memory and disk of stored state: `red` is greedy, and `blue` is modest."""
import os
import sys

from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, main, memory, on_one_and_three, slow
from tests.wire.messages import KEPT, gets, leave, publish_many, subscribe_all
from tests.wire.sessions.backlog import Site, disk_bytes
from tools.testbed import check, elapse, equal
from tools.testbed.packets import QUOTA, prop, puback, publish

TEN = [b"%d" % number for number in range(10)]


def resident(size):
    """For a retained message that takes memory, which a large payload does not."""
    return {"retain": True, "properties": prop(0x09, b"x" * size) if size > 1 else b""}


class Tenants(Site):
    def __init__(self, count, budget=0, settings=""):
        super().__init__(count, {"node.queue_memory_bytes": budget},
                         settings + user("red/u") + user("blue/u"))

    def login(self, tenant, name="", node=0, **options):
        return self.nodes[node].client(name, user_name=f"{tenant}/u", password="sesame", **options)

    def keep(self, tenant, name, *filters):
        """The connection of a persistent session."""
        client = self.login(tenant, name, -1, clean=False, properties=KEPT)
        if filters:
            subscribe_all(client, *[(one, 1) for one in filters], codes=[1] * len(filters))
        return client

    def blue_has_room(self):
        leave(self.keep("blue", "reader", "b"))
        equal(publish_many(self.login("blue"), "b", TEN), [0] * 10, "blue's acks")
        reader = self.keep("blue", "reader")
        gets(reader, *TEN)
        leave(reader, 0)

    def fill_with_retained(self):
        writer, number = self.login("red"), 0
        for size in (20_000, 1000, 1):
            while publish_many(writer, f"r/{number}", [b"x"], **resident(size)) != [QUOTA]:
                number += 1
                check(number < 1000, "red is never refused")


@OWN
def test_a_full_tenant_is_logged_and_leaves_room_to_another():
    with Tenants(1, 1 << 20) as site:
        site.fill_with_retained()
        site.blue_has_room()
        site.nodes[0].wait_for_log("red has used up its share")
        site.wait_until_ready()


@slow
@on_one_and_three
@memory(400)
def test_retained_messages_for_sessions_count(count):
    limit = "[tenant.red]\nTotalPersistentSessionSpaceBytes = 1_000_000\n"
    with Tenants(count, settings=limit) as site:
        payload = os.urandom(200_000)
        publish_many(site.login("red"), "/".join("a" * 7), [payload], retain=True)
        filters = ["/".join("+" if number >> bit & 1 else "a" for bit in range(7))
                   for number in range(128)]
        before = disk_bytes(site.data(0))
        readers = [site.keep("red", f"reader{number}", *filters) for number in range(3)]
        elapse(1)  # they do not acknowledge
        grown = disk_bytes(site.data(0)) - before
        check(grown < 10 << 20, f"the directory has grown by {grown} bytes")
        for number in (1, 2):
            site.login("red", f"reader{number}")  # a clean start ends the session
        gets(readers[0], *[payload] * 128)


@on_one_and_three
def test_a_publisher_hears_if_every_receiver_has_dropped_its_message(count):
    with Site(count, {"mqtt.max_queued_messages": 2}) as site:
        site.away("reader", "a")
        writer = site.nodes[0].client()
        equal(publish_many(writer, "a", TEN[:3]), [0, 0, QUOTA])
        site.nodes[0].client(version=4).exchange(publish("a", b"x", 1, 1, 4), puback(1))
        site.away("other", "a")
        equal(publish_many(writer, "a", TEN[:3]), [0, 0, QUOTA])


if __name__ == "__main__":
    sys.exit(main(globals()))
