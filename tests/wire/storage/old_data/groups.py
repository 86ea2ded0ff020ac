"""Groups of a `skald` from before there were queues, and their check in upgrade_test.py.

`python3 -m tests.wire.storage.old_data.groups SKALD FOLDER` writes FOLDER/groups.tar.xz, with a
backup and a data directory. The node is stopped in between and killed at the end, so the first half
of the groups is in its databases and the second half only in its log.
"""
import os
import sys
import tarfile

from tests.wire.admin.ctl_test import ctl
from tests.wire.cluster.cross_node_delivery_test import acked
from tests.wire.harness import folder
from tests.wire.storage.old_data.make import NEVER, leave, only_data
from tools.testbed import Node, equal, until
from tools.testbed.packets import (PUBLISH, prop, puback, pubcomp, publish, pubrec, suback,
                                   subscribe, unsuback, unsubscribe)

HALVES = ("first", "second")
MEMBERS = ("away", "connected")  # each in a group of its own
PLAIN = ("$queue/a", "$queue/+/b", "$queue/c/d", "$queue/")  # plain filters at that time
NO_SUBSCRIBERS = 0x10


def session(node, name, *filters):
    client = node.client(name, clean=False, properties=prop(0x11, NEVER))
    for one in filters:
        client.exchange(subscribe(1, (one, 2)), suback(1, 2))
    return client


def take(client, count):
    """The payloads of so many messages, each acknowledged to its end."""
    got, unreleased = [], set()
    while len(got) < count or unreleased:
        packet = client.next()
        if packet.type != PUBLISH:
            unreleased.remove(packet.packet_id)
            client.send(pubcomp(packet.packet_id))
            continue
        got.append(packet.payload.decode())
        client.send((puback if packet.qos == 1 else pubrec)(packet.packet_id))
        if packet.qos == 2:
            unreleased.add(packet.packet_id)
    return got


def fill(node, half):
    for name in (*MEMBERS, "unsubscribed", "ended"):
        leave(session(node, f"{half} {name}", f"$share/{name}/{half}"))
    session(node, f"{half} connected")
    session(node, f"{half} unsubscribed").exchange(unsubscribe(1, f"$share/unsubscribed/{half}"),
                                                   unsuback(1, 0))
    leave(node.client(f"{half} ended"))
    node.subscriber((f"$share/transient/{half}", 1))
    leave(session(node, f"{half} plain", *PLAIN))
    for qos in (1, 2):
        acked(node.client(), half, f"old {qos}", qos)


def publish_new(node):
    """Before any member has returned."""
    for topic in (*HALVES, "$queue/a"):
        acked(node.client(), topic, "new", 2)


def all_is_there(node):
    """After publish_new(). When all members have left, no group is left."""
    for half in HALVES:
        for name in MEMBERS:
            client = session(node, f"{half} {name}")
            equal(take(client, 3), ["old 1", "old 2", "new"], client.name)
            client.exchange(unsubscribe(1, f"$share/{name}/{half}"), unsuback(1, 0))
        equal(take(session(node, f"{half} plain"), 1), ["new"], "a plain filter")
    session(node, "first plain").exchange(unsubscribe(1, *PLAIN), unsuback(1, 0, 0, 0, 0))
    publisher = node.client("second plain")  # ends that session
    for topic in (*HALVES, "$queue/a", "$queue/c/d", "d"):
        until(lambda topic=topic: publisher.ask(publish(topic, "", 1, 1)).reason == NO_SUBSCRIBERS,
              f"no route is left for {topic}")


def main():
    Node.program, target = os.path.abspath(sys.argv[1]), sys.argv[2]
    with folder() as place:
        data = os.path.join(place, "data")
        with Node(arguments=("--port", "0", "--data", data)) as node:
            fill(node, HALVES[0])
        node = Node(arguments=("--port", "0", "--data", data))
        fill(node, HALVES[1])
        ctl(data, "backup", os.path.join(place, "backup"))
        node.kill()
        with tarfile.open(os.path.join(target, "groups.tar.xz"), "w:xz") as archive:
            for name in ("data", "backup"):
                archive.add(os.path.join(place, name), name, filter=only_data)


if __name__ == "__main__":
    main()
