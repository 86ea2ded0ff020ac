"""Each dropped message is in the sums that operators see, once (docs/reference/metrics.md)."""
import collections
import os
import re

from tests.wire.admin.api_site import Site
from tests.wire.harness import OWN, main, slow
from tests.wire.messages import leave, publish_many
from tools.testbed import ROOT, ask, equal, until
from tools.testbed.packets import prop, publish

MESSAGE_EXPIRY = 0x02
JOBS = "[[queue]]\nname = 'jobs'\nfilter = 'jobs'\nmax_age_s = 1\n"
SMALL = "[[queue]]\nname = 'small'\nfilter = 'small/#'\nmax_bytes = 2000\n"
SYS = "sys_interval_s = 1\n"


def by_reason(site):
    """skald_messages_dropped_total, summed over all nodes."""
    sums = collections.Counter()
    for api in site.apis:
        for reason, count in re.findall(r'\nskald_messages_dropped_total{.*reason="(\w+)"} (\S+)',
                                        api.metrics_page()):
            sums[reason] += int(count)
    return sums


def in_stats(site):
    """The sum of `ctl stats`, which the page shows, too."""
    return sum(node["dropped"] for node in ask(site.data(0), "stats")["nodes"])


def in_sys(site):
    total = 0
    for node in site.nodes:
        reader = node.subscriber("$SYS/broker/publish/messages/dropped")
        total += int(reader.next().payload)
        reader.close()
    return total


def until_counted(site, **reasons):
    total = sum(reasons.values())

    def sums():
        return {"stats": in_stats(site), "$SYS": in_sys(site), "metrics": dict(+by_reason(site))}
    wanted = {"stats": total, "$SYS": total, "metrics": reasons}
    try:
        until(lambda: sums() == wanted, "the sums")
    finally:
        equal(sums(), wanted)


def away(site, topic):
    leave(site.node.subscriber((topic, 1), version=4, name="away", clean=False))


def expire_ten_in_a_queue_and_three_in_a_session(site):
    away(site, "state")
    writer = site.node.client()
    equal(publish_many(writer, "jobs", [b"job"] * 10), [0] * 10)
    for number in (1, 2, 3):
        writer.send(publish("state", "old", 1, number, properties=prop(MESSAGE_EXPIRY, 1)))
        equal(writer.next().packet_id, number)
    until(lambda: ask(site.data(0), "queues")["queues"][0]["dropped"]["expired"] == 10, "expiry")
    until_counted(site, expired=13)


@OWN
def test_messages_that_expire_in_a_queue_are_in_all_sums():
    with Site(1, SYS + JOBS) as site:
        expire_ten_in_a_queue_and_three_in_a_session(site)
        equal(re.findall(r'kind="EXPIRED"} (\S+)', site.api.metrics_page()),
              ["13"], "events")


@slow
@OWN
def test_a_bridge_counts_a_drop_of_qos_0_once_and_no_dead_letter():
    with Site(1, SMALL) as far, Site(1, SYS + SMALL + f"""[[bridge]]
name = "far"
addresses = ["127.0.0.1:{far.node.port}"]
topics = ["# out 1 up/ small/", "# in 1 small/ down/", "# out 1 bare/"]
""") as near:
        for sender, prefix in ((near, "up"), (far, "down")):
            writer = sender.node.client()
            until(lambda: publish_many(writer, f"{prefix}/large", [bytes(3000)]) == [0], "a route")
        until(lambda: len(near.ask("peek", name="dead:bridge:far")["messages"]) == 2, "letters")
        near.node.client().send(publish("bare/", "no topic is left", 0))
        until_counted(near, by_bridge=1)


@OWN
def test_every_reason_is_documented_with_its_ground():
    with open(os.path.join(ROOT, "docs/reference/principles.md"), encoding="utf-8") as file:
        rows = sorted(re.findall(r"^\| `(\w+)` \| (\w+) \|", file.read(), re.M))
    with open(os.path.join(ROOT, "mqtt/state/drops.h"), encoding="utf-8") as file:
        equal(rows, sorted(re.findall(r"^  X\((\w+), (\w+),", file.read(), re.M)))
    with Site(1) as site:
        site.node.client().close()
        reasons = until(lambda: list(by_reason(site)), "the metrics of the tenant")
    equal([reason for reason, _ in rows], sorted(reasons))


if __name__ == "__main__":
    raise SystemExit(main(globals()))
