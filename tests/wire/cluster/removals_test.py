"""Removals that begin on different nodes at once are judged one after the other."""
import threading
from concurrent import futures

from tests.wire.admin.api_site import Site
from tests.wire.harness import brokers, main, slow
from tools.testbed import check, until


@slow
@brokers(None)
def test_three_nodes_cannot_all_remove_each_other():
    with Site(3) as site, futures.ThreadPoolExecutor(3) as pool:
        for store in ("dist", "inbox", "retain"):  # so that removed nodes go on answering
            site.ctl("balancer", f"{store}.replica_cnt", "off")
        token, together = site.tokens["operate"], threading.Barrier(3)
        ids = [api.answer("GET", "status", token)[1]["self"] for api in site.apis]

        def remove(index):
            together.wait()
            return site.apis[index - 1].call("POST", "remove", token, node=ids[index])[0] == 200

        def leaving(api):
            nodes = api.answer("GET", "status", token)[1]["nodes"]
            return {one["id"] for one in nodes if one["leaves"]}

        removed = {node for node, done in zip(ids, pool.map(remove, range(3))) if done}
        check(len(removed) in (1, 2), f"{len(removed)} removals are accepted")
        until(lambda: all(leaving(api) == removed for api in site.apis), "only those leave")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
