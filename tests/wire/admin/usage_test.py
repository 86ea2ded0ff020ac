"""The budgets in `usage`, `status` and the metrics. Holders are in tests/scripts/operators."""
import itertools
import sys

from tests.wire.admin.api_site import Site
from tests.wire.auth.guarded import user
from tests.wire.harness import main, memory, on_one_and_three, slow
from tests.wire.messages import leave
from tools.testbed import ask, check, equal, until
from tools.testbed.packets import SESSION_EXPIRY, prop, publish

BUDGET = 4 << 20


class Unequal(Site):
    """The first node has the least memory. Operators ask the last."""

    def __init__(self, count):
        super().__init__(count, "public_metrics = true\n" + user("big/u") + user("small/u"))

    def start(self, index):
        return super().start(index, env={"node.queue_memory_bytes": BUDGET << index})

    def login(self, tenant, name="", **options):
        return self.node.client(name, user_name=f"{tenant}/u", password="sesame", **options)

    def abandon(self, tenant, name):
        one = self.login(tenant, name, properties=prop(SESSION_EXPIRY, 3600)).subscribe((name, 1))
        leave(one)
        one.close()

    def share(self, tenant, budget="stored_memory"):
        return next((one for one in self.ask("usage")["tenants"]
                     if (one["tenant"], one["budget"]) == (tenant, budget)), {})

    def bottlenecks(self, index=-1):
        return [(one["node"], one["full_tenants"])
                for one in ask(self.data(index), "status")["room"]
                if one["budget"] == "stored_memory"]

    def has_metric(self, line):
        return line in self.apis[0].metrics_page().splitlines()


@slow
@on_one_and_three
@memory(64)
def test_a_tenant_grows_until_it_is_full(count):
    with Unequal(count) as site:
        site.abandon("small", "away")
        writer, topics = site.login("big"), map(str, itertools.count())

        def retains(size):
            resident = prop(0x09, b"x" * size)  # a large payload would take no memory
            return writer.ask(publish(next(topics), b"x", 1, 1, retain=True,
                                      properties=resident)).reason < 0x80
        until(lambda: retains(5000) and site.share("big").get("full_in_s"), "a forecast")
        equal(site.bottlenecks(), [("node1", [])], "before it is full")
        check(not all(retains(30_000) for _ in range(200)), "a refusal")
        until(lambda: site.share("big")["full"], "the tenant is full")
        big, first = site.share("big"), ask(site.data(0), "status")["self"]
        equal((big["node"], round(big["share"] / BUDGET, 2)), (first, 0.8), "its node and share")
        check(not site.share("small")["full"], "the other tenant has room")
        equal(site.share("big", "connections")["held"], 1, "connections")
        equal(sorted(one["budget"] for one in ask(site.data(-1), "usage")["budgets"]),
              sorted(["connections", "delivery_memory", "disk", "stored_memory",
                      "transit_memory"] * count))
        check(any(row[:3] + row[-1:] == ["stored_memory", "big", "node1", "now"]
                  for row in map(str.split, site.ctl("usage").splitlines())), site.ctl("usage"))

        until(lambda: site.bottlenecks() == [("node1", ["big"])], "the status")
        status = site.ctl("status")
        check("clients   served" in status and "full tenants: big" in status, status)
        for line in ('skald_budget_full{budget="stored_memory",tenant="big"} 1',
                     'skald_budget_full{budget="stored_memory",tenant="small"} 0',
                     'skald_budget_full_in_seconds{budget="stored_memory"} 0',
                     "skald_limits_room 1"):
            until(lambda: site.has_metric(line), line)
        if count > 1:
            site.ctl("drain", "node1")
            until(lambda: site.bottlenecks() == site.bottlenecks(0) == [("node2", [])], "the drain")
            check(not site.share("big")["full"], "a drained node does not count")
            until(lambda: site.has_metric("skald_limits_room 0"), "the metric of the drain")


if __name__ == "__main__":
    sys.exit(main(globals()))
