"""Many tenants, and tenants that ask for much. `./dev bench many` has the times."""
import concurrent.futures
import json
import sys

from tests.wire.admin.problem_scenes import attempt
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import acked
from tests.wire.tenants import large_requests
from tests.wire.tenants.estate import Estate, tenant_name
from tests.wire.tenants.large_requests import TENANT, long_name
from tools.testbed import check, equal, until
from tools.testbed.packets import connect


@slow
@OWN
@memory(100)
def test_the_last_of_1100_tenants_is_limited_listed_and_metered():
    count, last = 1100, tenant_name(1099)

    def used():
        return next(one["used"] for one in site.ask("limits", tenant=last)["limits"]
                    if one["name"] == "TotalConnections")
    with Estate(3) as site:
        logins = site.add_users(count, count)
        site.command_all("limit", ({"tenant": tenant_name(n), "name": "TotalConnections",
                                    "value": "1"} for n in range(count)))
        devices = site.connect_devices(logins, [site.node])
        until(lambda: used() == 1, "the last node counts the first one's client")
        equal(attempt(site.nodes[2], connect(**logins[-1])), None, "the answer to one more")
        until(lambda: {one["budget"] for one in site.ask("usage", tenant=last)["tenants"]}
              == {"disk", "stored_memory", "connections"}, "its shares are shown")
        devices[-1].close()
        until(lambda: used() == 0, "it has left")
        reader = site.nodes[2].subscriber("$SYS/broker/retained messages/count", **logins[-1])
        until(lambda: reader.next().payload == b"1", "its own $SYS")

        first = site.ask("meters", limit=1000)
        rest = site.ask("meters", limit=1000, after=first["tenants"][-1]["tenant"])
        equal((first["more"], rest["more"]), (True, False))
        received = {one["tenant"]: sum(node["received"] for node in one["nodes"])
                    for one in first["tenants"] + rest["tenants"]}
        equal({received[tenant_name(n)] for n in range(count)}, {1}, "messages of each")


@OWN
@memory(100)
def test_pages_of_long_names_end_early_and_skip_nothing():
    with Estate(1) as site:
        login, = site.add_users(1, 1)
        large_requests.long_topics(site, login)()
        names = [long_name(n) if n % 2 else f"{n:04}" for n in range(160)]
        for name in names:
            site.node.client(name, 4, clean=False, **login)
        equal(site.ask("clients", limit=1000)["more"], True)
        listed, page = [], {"more": True}
        while page["more"]:
            page = json.loads(site.ctl("--json", "clients", "0", "--tenant", TENANT,
                                       *(("--after", listed[-1]) if listed else ())))
            listed += [one["name"]["id"] for one in page["clients"]]
        check(listed == names, f"{len(listed)} clients are listed")


@slow
@OWN
@memory(400)
def test_another_tenant_takes_turns_with_large_requests():
    for prepare, *size in ([large_requests.many_replays], [large_requests.many_groups, 30_000]):
        with Estate(1) as site, concurrent.futures.ThreadPoolExecutor() as pool:
            request = prepare(site, *site.add_users(1, 1), *size)
            site.node.subscriber(("a", 1), version=4, name="away", clean=False).close()
            writer, turns, work = site.node.client(), 0, pool.submit(request)
            while not work.done() and turns < 10:
                acked(writer, "a", "x")
                turns += 1
            work.result()
            equal(turns, 10, f"commits during {prepare.__name__}")


if __name__ == "__main__":
    sys.exit(main(globals()))
