"""Requests by which one tenant could hold up all others.

Each function prepares one on a single node, and returns a function that makes it and checks the
answer. `./dev bench many` measures how long a bystander waits meanwhile.
"""
import concurrent.futures
import os

from tests.wire.messages import acked
from tests.wire.tenants.estate import tenant_name
from tools.testbed import check, equal
from tools.testbed.packets import PUBLISH, puback, publish, subscribe

TENANT = tenant_name(0)


def long_name(number):
    return f"{number:04}" + "x" * 60_000


def long_topics(site, login):
    writer = site.node.client(**login)
    for number in range(200):
        acked(writer, long_name(number), "x", retain=True)
    token = site.add("token", "own", "--tenant", TENANT, "--role", "read")

    def ask(_):
        status, page = site.api.answer("GET", "retained", token, limit=200)
        equal((status, page.get("more")), (200, True))
        topics = [one["topic"] for one in page["messages"]]
        check(topics and topics == [*map(long_name, range(len(topics)))], "the first topics")

    def ask_often():
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(ask, range(16)))
    return ask_often


def many_replays(site, login):
    site.command_all("stream-add", [{"tenant": TENANT, "name": "past", "filter": "past/#"}])
    client = site.node.client(**login)
    for _ in range(4):
        acked(client, "past/a", os.urandom(1_000_000))

    def replay():
        client.send(subscribe(1, *((f"$replay/past/{n + 1}h/past/a", 1) for n in range(64))))
        for _ in range(1 + 4 * 64):
            if (packet := client.next()).type == PUBLISH:
                client.send(puback(packet.packet_id))
    return replay


def many_groups(site, login, size=65_000):
    member = site.node.client("member", 4, clean=False, **login)
    for first in range(0, 2000, 10):
        member.ask(subscribe(1, *((f"$share/g{first + n}/wide", 1) for n in range(10)), version=4))
    member.close()
    writer = site.node.client(**login)

    def publish_two():
        writer.send(*(publish("wide", os.urandom(size), 1, n) for n in (1, 2)))
        equal([writer.next(60).reason for _ in range(2)], [0, 0], "PUBACK")
    return publish_two
